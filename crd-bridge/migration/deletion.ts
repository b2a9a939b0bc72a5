/** Keeps a migration while it has work left on the hubs, because only its requests can finish that work (M6.3). */
import { ANNOTATIONS } from '../../api/core/group.js';
import { FAILURE_EVENT, warningEvent } from '../../api/core/warning.js';
import { MIGRATION } from '../../api/migration/names.js';
import { findOpenRepair } from '../../api/migration/requests.js';
import type { Migration } from '../../api/migration/schema.js';
import { clusterNamesWhere, formatFirstFive, hasPendingWork } from '../../api/migration/stages.js';
import type { KubeClient } from '../../kube/client.js';
import { isNamespaceTerminating } from '../../kube/namespace.js';
import { refOf } from '../core/object-ref.js';
import type { MigrationControllerDeps } from './deps.js';
import { loadClusterResults } from './result-map.js';
import { hasOwnFinalizer, isDeletionForced, isMigrationLive, migrationObjectRef } from './state.js';
import { withMigrationConditions } from './status.js';
import { nonMigrationFinalizers, recordMigrationWarning, writeMigrationStatus } from './write.js';

export async function describeWorkLeft(kube: KubeClient, migration: Migration): Promise<string> {
  const pending = clusterNamesWhere(await loadClusterResults(kube, migration), hasPendingWork);
  return `migration ${migration.metadata.name} has unfinished work ${pending.length === 0 ? 'on the hubs' : `for ${formatFirstFive(pending)}`}`;
}

/** Returns why an ended migration must not be deleted. Deleting its namespace must finish, so that is never refused. */
export async function findDeletionRefusal(
  kube: KubeClient,
  migration: Migration,
): Promise<string | undefined> {
  const { namespace, name } = migrationObjectRef(migration);
  const repair = findOpenRepair(migration);
  if (repair === undefined || isDeletionForced(migration) || (await isNamespaceTerminating(kube, namespace)))
    return undefined;
  return `${await describeWorkLeft(kube, migration)}, which could leave clusters on both hubs or on neither; run "drover migration ${repair} ${name} -n ${namespace}", or set annotation ${ANNOTATIONS.forceDelete}=true to recover them manually`;
}

/**
 * Reports why a terminating migration keeps its finalizer.
 *
 * @returns whether it keeps it
 */
export async function holdDeletion(deps: MigrationControllerDeps, migration: Migration): Promise<boolean> {
  const message = hasOwnFinalizer(migration) ? await findDeletionRefusal(deps.kube, migration) : undefined;
  if (message === undefined) return false;
  const notice = { reason: 'WorkPending', message };
  await writeMigrationStatus(deps, migration, (current, now) =>
    isMigrationLive(current)
      ? undefined
      : withMigrationConditions(current.status, [{ type: 'Progressing', status: 'False', ...notice }], now),
  );
  recordMigrationWarning(deps, migration, notice, FAILURE_EVENT);
  return true;
}

/** Removes the finalizer of a terminating migration, unless its run has just ended with work left. */
export async function releaseMigration(deps: MigrationControllerDeps, cached: Migration): Promise<void> {
  const { namespace, name, uid } = migrationObjectRef(cached);
  const migration = await deps.kube.get<Migration>({ ...MIGRATION, namespace, name });
  if (migration?.metadata.uid !== uid || (await holdDeletion(deps, migration))) return;
  if (hasOwnFinalizer(migration) && (isMigrationLive(migration) || findOpenRepair(migration) !== undefined)) {
    const message = `deleted in phase ${migration.status?.phase}${isMigrationLive(migration) ? ', and its run continues' : ''}: ${await describeWorkLeft(deps.kube, migration)}`;
    recordMigrationWarning(
      deps,
      migration,
      { reason: 'CompensationIncomplete', message },
      warningEvent('DeletedWithPendingWork'),
    );
  }
  await deps.writer.metadata(deps.migrations, refOf(migration), (current) => ({
    finalizers: nonMigrationFinalizers(current),
  }));
}
