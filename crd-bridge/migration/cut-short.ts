import { MIGRATION } from '../../api/migration/names.js';
import { recordOf } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isEndPhase, namesWhere } from '../../api/migration/stages.js';
import type { MigrationDeps } from './deps.js';
import { loadResults } from './result-map.js';
import { epochOf, objectRefOf } from './state.js';
import { applyUpdate } from './write.js';

/**
 * Ends an epoch whose run cannot write its own final status. Nothing is rolled back until a user requests it (M6.5).
 */
export async function cutShort(deps: MigrationDeps, cached: Migration, why: string): Promise<void> {
  const { namespace, name, uid } = objectRefOf(cached);
  // The run may have written its final status through another replica.
  const migration = await deps.kube.get<Migration>({ ...MIGRATION, namespace, name });
  const stage = migration?.status?.phase ?? 'Validating';
  if (migration?.metadata.uid !== uid || epochOf(migration) !== epochOf(cached) || isEndPhase(stage)) return;
  const phase = recordOf(migration)?.endsIn ?? 'Failed';
  const reason = stage === 'Validating' ? 'Cancelled' : 'Error';
  const message = `${why}; nothing was undone on the hubs; run "drover migration ${phase === 'Failed' ? 'rollback' : 'clean'} ${name}"`;
  const open = namesWhere(await loadResults(deps.kube, migration), ({ result }) => result === 'Pending');
  await applyUpdate(deps, migration, {
    phase,
    stages: { [stage]: { reason, message } },
    warnings: [{ reason: `${stage}Failed`, message }],
    clusters: Object.fromEntries(
      open.map((cluster) => [
        cluster,
        { result: 'RollbackPending', stage, reason, message: 'the run was ended externally' },
      ]),
    ),
  });
}
