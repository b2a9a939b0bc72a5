import { signingKeyOf } from '../../../api/migration/hub-key.js';
import {
  makeStatement,
  readStatement,
  type Statement,
  type Statements,
} from '../../../api/migration/voucher.js';
import type { TaskContext } from './hub.js';

/**
 * A signed token outlives its run. A recent statement from the global hub is therefore also required to claim a
 * cluster, grant access to the target or flip a cluster.
 */
const MAX_AGE_MS = 15 * 60_000;

/** The only party that may sign each kind of statement. */
const AUTHORS = {
  selected: 'source',
  abandoned: 'global',
  credential: 'global',
  parcel: 'source',
  accepted: 'source',
  back: 'source',
  proven: 'target',
} as const satisfies Record<keyof Statements, string>;

/**
 * Signs a statement as this hub.
 *
 * @param at the time at which the statement was true, by the API server's clock
 */
export const state = <K extends keyof Statements>(
  { identity, run, kube }: TaskContext,
  kind: K,
  content: Statements[K],
  at = kube.now(),
): Statement<K> => makeStatement(kind, content, { signer: identity.signer, run, now: at });

/**
 * Verifies a statement and returns its content.
 *
 * @throws MigrationRejectedError unless the expected party signed it for this run
 */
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
    throw new Error(`the statement "${kind}" is too old; if this persists, compare the clocks of the hubs`);
  return content;
}
