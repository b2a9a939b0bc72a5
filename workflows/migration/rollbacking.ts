/**
 * Rolls back the clusters that have not arrived, in an order that leaves each with a usable hub at all times (M5.1).
 */
import type { MigrationFailure } from '../../api/migration/stages.js';
import { startStageDeadline } from './deadline.js';
import { summarizeClusterFailures } from './ledger.js';
import { failAllClusters, namesExcept, type ClusterBatchResult } from './ports.js';
import { callGlobalStep, runInBatches, type MigrationRunContext } from './run.js';
import { describeRetryAdvice, removeSharedObjects } from './shared-objects.js';

/** Runs the stage to completion, even if the migration is cancelled. */
export async function runRollbackStage(run: MigrationRunContext): Promise<void> {
  const { ledger, input } = run;
  const clusters = ledger.clustersWith('Pending', 'RollbackPending');
  ledger.set(clusters, 'RollbackPending');
  ledger.setProgress('Rollbacking', `rolling ${clusters.length} clusters back to ${input.spec.from}`);
  const { failures, leftovers } = await undo(run, clusters);
  const late = clusters.length - namesExcept(clusters, ledger.clustersWith('CleanupPending')).length;
  const back = namesExcept(clusters, ledger.clustersWith('RollbackPending', 'CleanupPending')).length;
  const count = `${back} of ${clusters.length - late} clusters rolled back${late > 0 ? `, ${late} reached the target late` : ''}`;
  ledger.addClusterFailures(failures);
  const failure = summarizeClusterFailures(count, { ...failures, ...leftovers });
  if (failure === undefined) ledger.pass(count);
  else ledger.fail({ ...failure, message: `${failure.message}; ${describeRetryAdvice(run, 'rollback')}` });
}

async function undo(
  run: MigrationRunContext,
  clusters: string[],
): Promise<Record<'failures' | 'leftovers', Record<string, MigrationFailure>>> {
  const { ports, ledger, created, dependents } = run;
  const { source, target, times } = ports;
  // No cluster can return while the source is unavailable, so leave every cluster's access to the target in place.
  const sourceHello = await startStageDeadline(ports, times.switchMs).call(source.hello({}));
  if (!sourceHello.ok)
    return {
      failures: failAllClusters(clusters, sourceHello.failure),
      leftovers: { 'the source': sourceHello.failure },
    };

  const shortDeadline = startStageDeadline(ports, times.switchMs / 3);
  const targetHello = created.has('access') ? await shortDeadline.call(target.hello({})) : undefined;
  const targetFailure = targetHello?.ok === false ? targetHello.failure : undefined;
  const skipsTarget = targetFailure !== undefined || !created.has('copies');
  if (!skipsTarget)
    keepSecured(run, {
      secured: (await shortDeadline.forClusters(ledger.clustersWith('CleanupPending'), target.awaitSecured))
        .done,
    });

  const withdrawn = await runInBatches(run, { kind: 'withdraw', clusters, skipsTarget });
  keepSecured(run, withdrawn);
  if (targetFailure === undefined) {
    for (const name of namesExcept(withdrawn.done, withdrawn.arrived, Object.keys(withdrawn.failures)))
      dependents.delete(name);
    if (dependents.size === 0 && !skipsTarget) await revokeEarly(run);
  }

  const returned = await runInBatches(run, {
    kind: 'rollback',
    clusters: namesExcept(withdrawn.done, withdrawn.secured),
    skipsTarget,
  });
  keepSecured(run, returned);
  for (const name of returned.done) dependents.delete(name);

  const deadline = startStageDeadline(ports, times.stageMs);
  const leftovers = await removeSharedObjects(run, deadline, { targetFailure });
  // A cluster whose copy still exists keeps its claim, so that a later rollback can find it.
  const copiesLeft =
    targetFailure !== undefined && created.has('copies') ? failAllClusters(returned.done, targetFailure) : {};
  const released = await deadline.forClusters(
    namesExcept(returned.done, Object.keys(copiesLeft)),
    source.releaseClaims,
  );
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
function keepSecured(
  { ledger, dependents }: MigrationRunContext,
  { secured = [] }: Pick<ClusterBatchResult, 'secured'>,
): void {
  ledger.set(secured, 'CleanupPending');
  for (const name of secured) dependents.delete(name);
}

/**
 * Revokes the token early, because a klusterlet with a valid token may keep trying the target. If this fails, the end
 * of the stage retries it and reports the error.
 */
async function revokeEarly(run: MigrationRunContext): Promise<void> {
  const oneAttempt = startStageDeadline(run.ports, 0);
  const revoked = await callGlobalStep(run, oneAttempt, run.ports.global.revokeCredential({}));
  if (!revoked.ok) return;
  run.created.delete('credential');
  await oneAttempt.call(run.ports.target.awaitRevoked({}));
}
