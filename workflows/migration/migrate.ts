/** The sequence of stages (M1.5), in the first epoch and in later epochs that users request (M6.4). */
import type { MigrationEndPhase, MigrationFailure } from '../../api/migration/stages.js';
import { runCleaningStage, failCleaning } from './cleaning.js';
import { startStageDeadline } from './deadline.js';
import { runDeployingStage, runInitializingStage, runRegisteringStage } from './moving.js';
import { namesExcept } from './ports.js';
import { runRollbackStage } from './rollbacking.js';
import type { MigrationRunContext } from './run.js';
import { describeRetryAdvice } from './shared-objects.js';
import { runValidatingStage } from './validating.js';

/**
 * Runs one epoch with native agents.
 *
 * @returns the phase in which it ends
 */
export async function runMigrationEpoch(run: MigrationRunContext): Promise<MigrationEndPhase> {
  const { ledger, input } = run;
  if (input.earlier !== undefined) {
    await resume(run);
    return input.earlier.phase;
  }
  if (!(await runValidatingStage(run))) return 'Failed';
  const clusters = ledger.clustersWith('Pending');
  const hasSucceeded =
    (await runInitializingStage(run, clusters)) &&
    (await runDeployingStage(run, clusters)) &&
    (await runRegisteringStage(run, clusters));
  // Not awaited, because clusters must be rolled back even while no bridge is writing status.
  void ledger.record();
  if (ledger.clustersWith('Pending').length > 0) await runRollbackStage(run);
  if (ledger.clustersWith('CleanupPending').length > 0) await runCleaningStage(run);
  return hasSucceeded ? 'Completed' : 'Failed';
}

async function resume(run: MigrationRunContext): Promise<void> {
  const { ledger, input } = run;
  const isRollback = input.voucher.value.operation === 'Rollback';
  ledger.setProgress(isRollback ? 'Rollbacking' : 'Cleaning', 'checking both hubs for remaining work');
  const failure = await rebuildLedger(run);
  if (failure !== undefined) {
    if (isRollback)
      ledger.fail({ ...failure, message: `${failure.message}; ${describeRetryAdvice(run, 'rollback')}` });
    else failCleaning(run, failure);
    return;
  }
  if (isRollback) await runRollbackStage(run);
  await runCleaningStage(run);
}

/** Rebuilds the run's state from the marks on both hubs. The earlier results contribute only cluster names. */
async function rebuildLedger({
  ports,
  ledger,
  created,
  dependents,
}: MigrationRunContext): Promise<MigrationFailure | undefined> {
  const clusters = ledger.clustersWith('Pending', 'RollbackPending', 'CleanupPending');
  const deadline = startStageDeadline(ports, ports.times.stageMs);
  const [source, target] = await Promise.all([
    deadline.call(ports.source.surveySource({ clusters })),
    deadline.call(ports.target.surveyTarget({ clusters })),
  ]);
  if (!source.ok) return source.failure;
  if (target.ok) {
    const marked = [...source.value.marked, ...target.value.marked];
    ledger.set(namesExcept(target.value.present, marked), 'Migrated');
    ledger.set(namesExcept(source.value.present, marked), 'RolledBack');
    ledger.set(namesExcept(clusters, source.value.present, target.value.present), 'Deleted');
    const known = ledger.clustersWith('CleanupPending');
    ledger.set(namesExcept(marked, known), 'RollbackPending');
    // A cluster that both hubs accept may be on either. The rollback determines which.
    ledger.set(namesExcept(target.value.arrived, source.value.accepting), 'CleanupPending');
  } else {
    ledger.set(namesExcept(source.value.marked, ledger.clustersWith('CleanupPending')), 'RollbackPending');
  }
  for (const resource of ['credential', 'access', 'copies'] as const) created.add(resource);
  for (const name of ledger.clustersWith('RollbackPending', 'CleanupPending')) dependents.add(name);
  return undefined;
}
