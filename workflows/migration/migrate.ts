/** The sequence of stages (M1.5), in the first epoch and in later epochs that users request (M6.4). */
import type { EndPhase, Failure } from '../../api/migration/stages.js';
import { clean, failCleaning } from './cleaning.js';
import { startDeadline } from './deadline.js';
import { deploy, initialize, register } from './moving.js';
import { without } from './ports.js';
import { rollBack } from './rollbacking.js';
import type { Run } from './run.js';
import { remedy } from './shared-objects.js';
import { validate } from './validating.js';

/**
 * Runs one epoch with native agents.
 *
 * @returns the phase in which it ends
 */
export async function migrate(run: Run): Promise<EndPhase> {
  const { ledger, input } = run;
  if (input.earlier !== undefined) {
    await resume(run);
    return input.earlier.phase;
  }
  if (!(await validate(run))) return 'Failed';
  const clusters = ledger.having('Pending');
  const hasSucceeded =
    (await initialize(run, clusters)) && (await deploy(run, clusters)) && (await register(run, clusters));
  // Not awaited, because clusters must be rolled back even while no bridge is writing status.
  void ledger.record();
  if (ledger.having('Pending').length > 0) await rollBack(run);
  if (ledger.having('CleanupPending').length > 0) await clean(run);
  return hasSucceeded ? 'Completed' : 'Failed';
}

async function resume(run: Run): Promise<void> {
  const { ledger, input } = run;
  const isRollback = input.voucher.value.operation === 'Rollback';
  ledger.show(isRollback ? 'Rollbacking' : 'Cleaning', 'checking both hubs for remaining work');
  const failure = await survey(run);
  if (failure !== undefined) {
    if (isRollback) ledger.fail({ ...failure, message: `${failure.message}; ${remedy(run, 'rollback')}` });
    else failCleaning(run, failure);
    return;
  }
  if (isRollback) await rollBack(run);
  await clean(run);
}

/** Rebuilds the run's state from the marks on both hubs. The earlier results contribute only cluster names. */
async function survey({ ports, ledger, created, dependants }: Run): Promise<Failure | undefined> {
  const clusters = ledger.having('Pending', 'RollbackPending', 'CleanupPending');
  const deadline = startDeadline(ports, ports.times.stageMs);
  const [source, target] = await Promise.all([
    deadline.ask(ports.source.surveySource({ clusters })),
    deadline.ask(ports.target.surveyTarget({ clusters })),
  ]);
  if (!source.ok) return source.failure;
  if (target.ok) {
    const marked = [...source.value.marked, ...target.value.marked];
    ledger.set(without(target.value.present, marked), 'Migrated');
    ledger.set(without(source.value.present, marked), 'RolledBack');
    ledger.set(without(clusters, source.value.present, target.value.present), 'Deleted');
    const known = ledger.having('CleanupPending');
    ledger.set(without(marked, known), 'RollbackPending');
    // A cluster that both hubs accept may be on either. The rollback determines which.
    ledger.set(without(target.value.arrived, source.value.accepting), 'CleanupPending');
  } else {
    ledger.set(without(source.value.marked, ledger.having('CleanupPending')), 'RollbackPending');
  }
  for (const thing of ['credential', 'access', 'copies'] as const) created.add(thing);
  for (const name of ledger.having('RollbackPending', 'CleanupPending')) dependants.add(name);
  return undefined;
}
