import { MIGRATION } from '../../api/migration/names.js';
import { readMigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isMigrationEndPhase, clusterNamesWhere } from '../../api/migration/stages.js';
import type { MigrationControllerDeps } from './deps.js';
import { loadClusterResults } from './result-map.js';
import { currentMigrationEpoch, migrationObjectRef } from './state.js';
import { applyMigrationUpdate } from './write.js';

/**
 * Ends an epoch whose run cannot write its own final status. Nothing is rolled back until a user requests it (M6.5).
 */
export async function endInterruptedMigration(
  deps: MigrationControllerDeps,
  cached: Migration,
  cause: 'RunTerminated' | 'RunLost',
  detail: string,
): Promise<void> {
  const { namespace, name, uid } = migrationObjectRef(cached);
  // The run may have written its final status through another replica.
  const migration = await deps.kube.get<Migration>({ ...MIGRATION, namespace, name });
  const stage = migration?.status?.phase ?? 'Validating';
  if (
    migration?.metadata.uid !== uid ||
    currentMigrationEpoch(migration) !== currentMigrationEpoch(cached) ||
    isMigrationEndPhase(stage)
  )
    return;
  const phase = readMigrationRunRecord(migration)?.endsIn ?? 'Failed';
  const reason = stage === 'Validating' ? 'Cancelled' : 'Error';
  const message = `${cause}: ${detail}; nothing was undone on the hubs; run "drover migration ${phase === 'Failed' ? 'rollback' : 'clean'} ${name}"`;
  const pending = clusterNamesWhere(
    await loadClusterResults(deps.kube, migration),
    ({ result }) => result === 'Pending',
  );
  await applyMigrationUpdate(deps, migration, {
    phase,
    stages: { [stage]: { reason, message, cause } },
    warnings: [{ reason: `${stage}Failed`, message }],
    clusters: Object.fromEntries(
      pending.map((cluster) => [
        cluster,
        { result: 'RollbackPending', stage, reason, message: 'the run was ended externally' },
      ]),
    ),
  });
}
