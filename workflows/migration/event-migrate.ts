/** The sequence of stages for agents that use CloudEvents, and how such a migration ends (M9.8). */
import type { MigrationEndPhase, MigrationFailure, MigrationStage } from '../../api/migration/stages.js';
import { failCleaning } from './cleaning.js';
import { startStageDeadline } from './deadline.js';
import {
  requestFromAgent,
  reportsForStage,
  startStageWindow,
  type EventPorts,
  type CloudEventsRun,
  type AgentRequest,
} from './event-exchange.js';
import {
  requestInSequence,
  deployByEvents,
  initializeByEvents,
  registerByEvents,
  validateByEvents,
} from './event-moving.js';
import { failAllClusters, namesExcept } from './ports.js';
import { callGlobalStep, type MigrationRunContext } from './run.js';
import { describeRetryAdvice } from './shared-objects.js';
import { asValidationFailure } from './validating.js';

const FORWARD = [
  { stage: 'Validating', work: validateByEvents, done: 'validated' },
  { stage: 'Initializing', work: initializeByEvents, done: 'initialized' },
  { stage: 'Deploying', work: deployByEvents, done: 'deployed' },
  { stage: 'Registering', work: registerByEvents, done: 'registered' },
] as const;

/**
 * Runs one epoch.
 *
 * @returns the phase in which it ends
 */
export async function migrateByEvents(
  baseRun: MigrationRunContext,
  events: EventPorts,
): Promise<MigrationEndPhase> {
  const run: CloudEventsRun = { ...baseRun, events, rounds: { source: 0, target: 0 }, sentAt: 0 };
  const { ledger, input } = run;
  if (input.earlier !== undefined) {
    await resume(run, input.earlier.failedIn ?? 'Registering');
    return input.earlier.phase;
  }
  const failedIn = await moveForward(run);
  if (failedIn === 'Validating') return 'Failed';
  if (failedIn !== undefined) await rollBack(run, failedIn);
  void ledger.record();
  if (ledger.clustersWith('CleanupPending').length > 0) await clean(run);
  return failedIn === undefined ? 'Completed' : 'Failed';
}

/** @returns the stage that failed, if any */
async function moveForward(run: CloudEventsRun): Promise<MigrationStage | undefined> {
  const { ledger, input } = run;
  for (const { stage, work, done } of FORWARD) {
    ledger.setProgress(stage, `waiting for reports from ${input.spec.from} and ${input.spec.to}`);
    const failure = await work(run, ledger.clustersWith('Pending'));
    if (failure === undefined) {
      ledger.pass(`${Object.keys(ledger.clusters).length} clusters ${done}`);
      continue;
    }
    const clusterErrors = reportsForStage(run, { role: 'target', stage }).at(-1)?.clusterErrors ?? {};
    for (const name of ledger.clustersWith('Pending'))
      if (Object.hasOwn(clusterErrors, name))
        ledger.addClusterFailures({ [name]: { ...failure, message: clusterErrors[name] ?? '' } });
    ledger.fail(stage === 'Validating' ? asValidationFailure(failure) : failure);
    return stage;
  }
  return undefined;
}

async function resume(run: CloudEventsRun, failedIn: MigrationStage): Promise<void> {
  const isRollback = run.input.voucher.value.operation === 'Rollback';
  run.ledger.setProgress(isRollback ? 'Rollbacking' : 'Cleaning', 'waiting for both agents');
  // Agents switch to a new migration ID only in Validating. The validation result is irrelevant here.
  await Promise.all(
    (['source', 'target'] as const).map((role) =>
      requestFromAgent(run, { role, stage: 'Validating', clusters: [] }, startStageWindow(run, 0)),
    ),
  );
  if (isRollback) await rollBack(run, failedIn);
  await clean(run);
}

async function revoke(run: CloudEventsRun): Promise<MigrationFailure | undefined> {
  const answer = await callGlobalStep(
    run,
    startStageDeadline(run.ports, run.ports.times.stageMs),
    run.ports.global.revokeCredential({}),
  );
  return answer.ok ? undefined : answer.failure;
}

async function rollBack(run: CloudEventsRun, rollbackStage: MigrationStage): Promise<void> {
  const { ledger, ports, input } = run;
  const open = ledger.clustersWith('Pending', 'RollbackPending');
  ledger.set(open, 'RollbackPending');
  ledger.setProgress('Rollbacking', `rolling clusters back to ${input.spec.from}`);
  if (open.length === 0) return ledger.pass('0 clusters rolled back');
  const fail = (failure: MigrationFailure): void => {
    ledger.addClusterFailures(failAllClusters(ledger.clustersWith('RollbackPending'), failure));
    ledger.fail({ ...failure, message: `${failure.message}; ${describeRetryAdvice(run, 'rollback')}` });
  };
  const sourceFailure = rollbackStage === 'Registering' ? await checkSourceResponds(run) : undefined;
  if (sourceFailure !== undefined) return fail(sourceFailure);
  // The target reports only on the clusters in the order. Cleaning revokes the credential for the others.
  const isStillNeeded = ledger.clustersWith('CleanupPending').length > 0;
  const request: AgentRequest = { role: 'target', stage: 'Rollbacking', clusters: open, rollbackStage };
  const target = await requestFromAgent(run, request, startStageWindow(run, ports.times.switchMs / 2));
  const interimReport = reportsForStage(run, request).findLast(
    (report) => report.failedClustersReported === true,
  );
  if (interimReport !== undefined && rollbackStage === 'Registering')
    ledger.set(namesExcept(open, interimReport.failedClusters ?? []), 'CleanupPending');

  const clusters = ledger.clustersWith('RollbackPending');
  // Until the target has finished, a cluster there may still need the credential.
  const unrevoked = target.failure ?? (isStillNeeded ? undefined : await revoke(run));
  const source =
    clusters.length === 0
      ? undefined
      : await requestFromAgent(
          run,
          { ...request, role: 'source', clusters },
          startStageWindow(run, ports.times.switchMs),
        );
  // Report the target's failure first: if the target did not reject a cluster, that is why it has not returned.
  const failure = target.failure ?? source?.failure ?? unrevoked;
  if (failure === undefined) {
    ledger.set(clusters, 'RolledBack');
    return ledger.pass(`${clusters.length} clusters rolled back`);
  }
  fail(failure);
}

/** If the source is unavailable, the target is the only hub that flipped clusters can use (M10.2). */
async function checkSourceResponds(run: CloudEventsRun): Promise<MigrationFailure | undefined> {
  const request: AgentRequest = { role: 'source', stage: 'Validating', clusters: [] };
  const { failure } = await requestFromAgent(
    run,
    { ...request, earlier: reportsForStage(run, request).length },
    startStageWindow(run, run.ports.times.switchMs),
  );
  return failure;
}

async function clean(run: CloudEventsRun): Promise<void> {
  const { ledger, ports } = run;
  const clusters = ledger.clustersWith('CleanupPending');
  ledger.setProgress('Cleaning', `cleaning ${clusters.length} clusters`);
  // An agent may interpret an empty list as all clusters.
  if (clusters.length === 0) return ledger.pass('0 clusters cleaned');
  const requests = (['target', 'source'] as const).map((role): AgentRequest => ({
    role,
    stage: 'Cleaning',
    clusters,
  }));
  const failure =
    (await requestInSequence(run, requests, startStageWindow(run, ports.times.stageMs))) ??
    (await revoke(run));
  if (failure === undefined) {
    ledger.set(clusters, 'Migrated');
    return ledger.pass(`${clusters.length} clusters cleaned`);
  }
  ledger.addClusterFailures(failAllClusters(clusters, failure));
  failCleaning(run, failure);
}
