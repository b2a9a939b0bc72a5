/**
 * A signed token outlives its run. Once the run is over, the token must not authorize new claims or a new credential.
 */
import { MIGRATION } from '../../api/migration/names.js';
import type { Migration } from '../../api/migration/schema.js';
import { MigrationRejectedError } from '../../api/migration/signed-token.js';
import type { GlobalHubContext } from './global-hub.js';

type Phase = NonNullable<NonNullable<Migration['status']>['phase']>;

/**
 * Reads the run's migration and checks its phase. A migration without a status counts as Pending.
 *
 * @param options.or a second acceptable phase
 * @throws MigrationRejectedError if the migration was deleted or recreated, or is in another phase
 */
export async function requirePhase(
  { kube, run }: GlobalHubContext,
  phase: Phase,
  { or }: { or?: Phase } = {},
): Promise<Migration> {
  const migration = await kube.get<Migration>({ ...MIGRATION, namespace: run.namespace, name: run.name });
  if (migration?.metadata.uid !== run.uid || ![phase, or].includes(migration.status?.phase ?? 'Pending'))
    throw new MigrationRejectedError(`the migration no longer exists or is not ${phase}`);
  return migration;
}
