import type { Failure } from '../../api/migration/stages.js';
import { startDeadline } from './deadline.js';
import { summarize } from './ledger.js';
import { inBatches, type Run } from './run.js';
import { remedy, removeShared } from './shared-objects.js';

/** Removes the migrated clusters from the source, and then everything that the migration created (M5.5). */
export async function clean(run: Run): Promise<void> {
  const { ports, ledger, dependants } = run;
  const clusters = ledger.having('CleanupPending');
  const count = (done: number): string => `${done} of ${clusters.length} clusters cleaned`;
  ledger.show('Cleaning', count(0));
  const cleaned = await inBatches(run, { kind: 'clean', clusters }, (done) =>
    ledger.show('Cleaning', count(done)),
  );
  for (const name of cleaned.secured) dependants.delete(name);
  const deadline = startDeadline(ports, ports.times.stageMs);
  const leftovers = await removeShared(run, deadline);
  const released = await deadline.each(cleaned.done, ports.target.releaseCopies);
  ledger.set(released.done, 'Migrated');
  const failures = { ...cleaned.failures, ...released.failures };
  ledger.blame(failures);
  const failure = summarize(count(released.done.length), { ...failures, ...leftovers });
  if (failure === undefined) ledger.pass(count(released.done.length));
  else failCleaning(run, failure);
}

/** Fails Cleaning with the message prefix that Global Hub's tools match on (M1.5). */
export function failCleaning(run: Pick<Run, 'input' | 'ledger'>, { reason, message }: Failure): void {
  run.ledger.fail({ reason, message: `[Warning - Cleanup Issues] ${message}; ${remedy(run, 'clean')}` });
}
