import { signingKeyOf } from '../api/migration/hub-key.js';
import { makeStatement, readStatement, type Statement, type Statements } from '../api/migration/voucher.js';
import type { TaskContext } from './hub.js';

/** A voucher outlives its run. Without a young credential it can neither open a target nor send a cluster away. */
const MAX_CREDENTIAL_AGE_MS = 15 * 60_000;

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
  if (kind === 'credential' && context.kube.now() - statement.value.at > MAX_CREDENTIAL_AGE_MS)
    throw new Error(
      'the statement of the credential is too old; if this lasts, compare the clocks of the hubs',
    );
  const author: 'global' | 'source' | 'target' = AUTHORS[kind];
  return readStatement(kind, statement, {
    run,
    publicKeys: author === 'global' ? context.voucherKeys() : [signingKeyOf(run.keys[author])],
  });
}
