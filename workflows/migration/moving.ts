/** The three stages that move clusters. Each returns whether it succeeded for all of them. */
import type { MigrationFailure } from '../../api/migration/stages.js';
import { startStageDeadline } from './deadline.js';
import { summarizeClusterFailures } from './ledger.js';
import type { ClusterBatchResult } from './ports.js';
import { callGlobalStep, MIGRATION_BATCH_SIZE, runInBatches, type MigrationRunContext } from './run.js';
import { withFreshStatement } from './fresh-statement.js';

const MIN_CREDENTIAL_MS = 24 * 3_600_000;

/** Grants the klusterlets access to the target, and has the source point them at it. */
export async function runInitializingStage(run: MigrationRunContext, clusters: string[]): Promise<boolean> {
  const { ports, ledger, created, input } = run;
  ledger.setProgress(
    'Initializing',
    `issuing a credential for ${input.spec.to} and delivering it to the clusters`,
  );
  // Record the cluster names first, so that any later cleanup of this run can find them.
  await ledger.record();
  const deadline = startStageDeadline(ports, ports.times.stageMs, { cancellable: true });
  const fail = (failure: MigrationFailure): false => {
    ledger.fail(failure);
    return false;
  };
  created.add('credential');
  const issue = ports.global.issueCredential({ validMs: credentialLifetimeMs(run, clusters.length) });
  const issued = await callGlobalStep(run, deadline, issue);
  if (!issued.ok) return fail(issued.failure);
  created.add('access');
  for (const step of [ports.target.prepareTarget, ports.source.prepareSource]) {
    const answer = await deadline.call(
      withFreshStatement(ports, { statement: issued.value, renew: issue }, (credential) =>
        step({ credential }),
      ),
    );
    if (!answer.ok) return fail(answer.failure);
  }
  const annotated = await deadline.forClusters(clusters, ports.source.annotateClusters);
  return finishStage(run, annotated, `${annotated.done.length} of ${clusters.length} clusters initialized`);
}

/** Exceeds the sum of all deadlines, even if the batches run sequentially (M1.6). */
export function credentialLifetimeMs({ ports: { times } }: MigrationRunContext, clusters: number): number {
  return Math.max(
    MIN_CREDENTIAL_MS,
    Math.ceil(clusters / MIGRATION_BATCH_SIZE) * 5 * (times.stageMs + times.switchMs),
  );
}

/** Creates a copy of each cluster on the target. */
export async function runDeployingStage(run: MigrationRunContext, clusters: string[]): Promise<boolean> {
  const count = (done: number): string => `${done} of ${clusters.length} clusters deployed`;
  run.ledger.setProgress('Deploying', count(0));
  run.created.add('copies');
  const result = await runInBatches(run, { kind: 'deploy', clusters }, (done) =>
    run.ledger.setProgress('Deploying', count(done)),
  );
  run.ledger.warn(result.warnings);
  return finishStage(run, result, count(result.done.length));
}

/** Switches the klusterlets to the target. */
export async function runRegisteringStage(run: MigrationRunContext, clusters: string[]): Promise<boolean> {
  const count = (done: number): string => `${done} of ${clusters.length} clusters registered`;
  run.ledger.setProgress('Registering', count(0));
  for (const name of clusters) run.dependents.add(name);
  const result = await runInBatches(run, { kind: 'register', clusters }, (done) =>
    run.ledger.setProgress('Registering', count(done)),
  );
  run.ledger.set(result.arrived, 'CleanupPending');
  return finishStage(run, result, count(result.done.length));
}

function finishStage(
  { ledger }: MigrationRunContext,
  { failures }: ClusterBatchResult,
  count: string,
): boolean {
  const failure = summarizeClusterFailures(count, failures);
  ledger.addClusterFailures(failures);
  if (failure === undefined) ledger.pass(count);
  else ledger.fail(failure);
  return failure === undefined;
}
