import { signingKeyOf } from '../../../api/migration/hub-key.js';
import {
  makeStatement,
  readStatement,
  type Statement,
  type Statements,
} from '../../../api/migration/voucher.js';
import type { TaskContext } from './hub.js';

/** A voucher outlives its run. Without a young word of the global hub it claims nothing, opens no target and sends no cluster away. */
const MAX_AGE_MS = 15 * 60_000;

/** Who alone may state what. */
const AUTHORS = {
  selected: 'source',
  abandoned: 'global',
  credential: 'global',
  parcel: 'source',
  accepted: 'source',
  back: 'source',
  proven: 'target',
} as const satisfies Record<keyof Statements, string>;

/** Signs a statement of this hub. @param at when it was true, by the API server's clock */
export const state = <K extends keyof Statements>(
  { identity, run, kube }: TaskContext,
  kind: K,
  content: Statements[K],
  at = kube.now(),
): Statement<K> => makeStatement(kind, content, { signer: identity.signer, run, now: at });

/** What a statement says. @throws Refused unless its author has signed it for this run */
export function verified<K extends keyof Statements>(
  context: TaskContext,
  kind: K,
  statement: Statement<K>,
): Statements[K] {
  const { run } = context;
  const author: 'global' | 'source' | 'target' = AUTHORS[kind];
  const content = readStatement(kind, statement, {
    run,
    publicKeys: author === 'global' ? context.voucherKeys() : [signingKeyOf(run.keys[author])],
  });
  if (author === 'global' && context.kube.now() - statement.value.at > MAX_AGE_MS)
    throw new Error(`the statement "${kind}" is too old; if this lasts, compare the clocks of the hubs`);
  return content;
}
