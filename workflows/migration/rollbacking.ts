/**
 * Rolls back the clusters that have not arrived, in an order that leaves each with a usable hub at all times (M5.1).
 */
import type { Failure } from '../../api/migration/stages.js';
import { startDeadline } from './deadline.js';
import { summarize } from './ledger.js';
import { failing, without, type BatchResult } from './ports.js';
import { askGlobal, inBatches, type Run } from './run.js';
import { remedy, removeShared } from './shared-objects.js';

/** Runs the stage to completion, even if the migration is canceled. */
export async function rollBack(run: Run): Promise<void> {
  const { ledger, input } = run;
  const clusters = ledger.having('Pending', 'RollbackPending');
  ledger.set(clusters, 'RollbackPending');
  ledger.show('Rollbacking', `rolling ${clusters.length} clusters back to ${input.spec.from}`);
  const { failures, leftovers } = await undo(run, clusters);
  const late = clusters.length - without(clusters, ledger.having('CleanupPending')).length;
  const back = without(clusters, ledger.having('RollbackPending', 'CleanupPending')).length;
  const count = `${back} of ${clusters.length - late} clusters rolled back${late > 0 ? `, ${late} reached the target late` : ''}`;
  ledger.blame(failures);
  const failure = summarize(count, { ...failures, ...leftovers });
  if (failure === undefined) ledger.pass(count);
  else ledger.fail({ ...failure, message: `${failure.message}; ${remedy(run, 'rollback')}` });
}

async function undo(
  run: Run,
  clusters: string[],
): Promise<Record<'failures' | 'leftovers', Record<string, Failure>>> {
  const { ports, ledger, created, dependants } = run;
  const { source, target, times } = ports;
  // No cluster can return while the source is unavailable, so leave every cluster's access to the target in place.
  const greeted = await startDeadline(ports, times.switchMs).ask(source.hello({}));
  if (!greeted.ok)
    return { failures: failing(clusters, greeted.failure), leftovers: { 'the source': greeted.failure } };

  const third = startDeadline(ports, times.switchMs / 3);
  const reached = created.has('access') ? await third.ask(target.hello({})) : undefined;
  const silence = reached?.ok === false ? reached.failure : undefined;
  const skipsTarget = silence !== undefined || !created.has('copies');
  if (!skipsTarget)
    keep(run, { secured: (await third.each(ledger.having('CleanupPending'), target.awaitSecured)).done });

  const withdrawn = await inBatches(run, { kind: 'withdraw', clusters, skipsTarget });
  keep(run, withdrawn);
  if (silence === undefined) {
    for (const name of without(withdrawn.done, withdrawn.arrived, Object.keys(withdrawn.failures)))
      dependants.delete(name);
    if (dependants.size === 0 && !skipsTarget) await revokeEarly(run);
  }

  const returned = await inBatches(run, {
    kind: 'rollback',
    clusters: without(withdrawn.done, withdrawn.secured),
    skipsTarget,
  });
  keep(run, returned);
  for (const name of returned.done) dependants.delete(name);

  const deadline = startDeadline(ports, times.stageMs);
  const leftovers = await removeShared(run, deadline, { silence });
  // A cluster whose copy still exists keeps its claim, so that a later rollback can find it.
  const copiesLeft = silence !== undefined && created.has('copies') ? failing(returned.done, silence) : {};
  const released = await deadline.each(without(returned.done, Object.keys(copiesLeft)), source.releaseClaims);
  ledger.set(released.done, 'RolledBack');
  const failures = Object.entries({
    ...returned.failures,
    // If the target did not reject a cluster, that is why it has not returned, so these failures take precedence.
    ...withdrawn.failures,
    ...copiesLeft,
    ...released.failures,
  });
  return {
    leftovers,
    failures: Object.fromEntries(
      failures.filter(([name]) => ledger.clusters[name]?.result === 'RollbackPending'),
    ),
  };
}

/** Clusters that are secured on the target stay there. */
function keep({ ledger, dependants }: Run, { secured = [] }: Pick<BatchResult, 'secured'>): void {
  ledger.set(secured, 'CleanupPending');
  for (const name of secured) dependants.delete(name);
}

/**
 * Revokes the token early, because a klusterlet with a valid token may keep trying the target. If this fails, the end
 * of the stage retries it and reports the error.
 */
async function revokeEarly(run: Run): Promise<void> {
  const oneAttempt = startDeadline(run.ports, 0);
  const revoked = await askGlobal(run, oneAttempt, run.ports.global.revokeCredential({}));
  if (!revoked.ok) return;
  run.created.delete('credential');
  await oneAttempt.ask(run.ports.target.awaitRevoked({}));
}
