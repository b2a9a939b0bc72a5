import type { MigrationFailure } from '../../api/migration/stages.js';
import { startStageDeadline } from './deadline.js';
import { summarizeClusterFailures } from './ledger.js';
import { runInBatches, type MigrationRunContext } from './run.js';
import { describeRetryAdvice, removeSharedObjects } from './shared-objects.js';

/** Removes the migrated clusters from the source, and then everything that the migration created (M5.5). */
export async function runCleaningStage(run: MigrationRunContext): Promise<void> {
  const { ports, ledger, dependents } = run;
  const clusters = ledger.clustersWith('CleanupPending');
  const count = (done: number): string => `${done} of ${clusters.length} clusters cleaned`;
  ledger.setProgress('Cleaning', count(0));
  const cleaned = await runInBatches(run, { kind: 'clean', clusters }, (done) =>
    ledger.setProgress('Cleaning', count(done)),
  );
  for (const name of cleaned.secured) dependents.delete(name);
  const deadline = startStageDeadline(ports, ports.times.stageMs);
  const leftovers = await removeSharedObjects(run, deadline);
  const released = await deadline.forClusters(cleaned.done, ports.target.releaseCopies);
  ledger.set(released.done, 'Migrated');
  const failures = { ...cleaned.failures, ...released.failures };
  ledger.addClusterFailures(failures);
  const failure = summarizeClusterFailures(count(released.done.length), { ...failures, ...leftovers });
  if (failure === undefined) ledger.pass(count(released.done.length));
  else failCleaning(run, failure);
}

/** Fails Cleaning with the message prefix that Global Hub's tools match on (M1.5). */
export function failCleaning(
  run: Pick<MigrationRunContext, 'input' | 'ledger'>,
  { reason, message }: MigrationFailure,
): void {
  run.ledger.fail({
    reason,
    message: `[Warning - Cleanup Issues] ${message}; ${describeRetryAdvice(run, 'clean')}`,
  });
}
