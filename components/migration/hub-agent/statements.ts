import { signingKeyOf } from '../../../api/migration/hub-key.js';
import {
  signStatement,
  verifyStatement,
  type SignedStatement,
  type StatementContents,
} from '../../../api/migration/signed-token.js';
import type { HubTaskContext } from './hub.js';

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
} as const satisfies Record<keyof StatementContents, string>;

/**
 * Signs a statement as this hub.
 *
 * @param at the time at which the statement was true, by the API server's clock
 */
export const signHubStatement = <K extends keyof StatementContents>(
  { identity, run, kube }: HubTaskContext,
  kind: K,
  content: StatementContents[K],
  at = kube.now(),
): SignedStatement<K> => signStatement(kind, content, { signer: identity.signer, run, now: at });

/**
 * Verifies a statement and returns its content.
 *
 * @throws MigrationRejectedError unless the expected party signed it for this run
 */
export function verifyTaskStatement<K extends keyof StatementContents>(
  context: HubTaskContext,
  kind: K,
  statement: SignedStatement<K>,
): StatementContents[K] {
  const { run } = context;
  const author: 'global' | 'source' | 'target' = AUTHORS[kind];
  const content = verifyStatement(kind, statement, {
    run,
    publicKeys: author === 'global' ? context.tokenKeys() : [signingKeyOf(run.keys[author])],
  });
  if (author === 'global' && context.kube.now() - statement.value.at > MAX_AGE_MS)
    throw new Error(`the statement "${kind}" is too old; if this persists, compare the clocks of the hubs`);
  return content;
}
