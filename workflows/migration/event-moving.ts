/** The stages up to Registering, for agents that use CloudEvents. Each returns its failure, if any. */
import type { MigrationFailure } from '../../api/migration/stages.js';
import { MAX_EVENT_ROUNDS } from './contract-events.js';
import { startStageDeadline } from './deadline.js';
import {
  requestFromAgent,
  reportErrorOf,
  hubNameForRole,
  reportsForStage,
  countResyncs,
  startStageWindow,
  type CloudEventsRun,
  type AgentRequest,
  type AgentReply,
  type StageWindow,
} from './event-exchange.js';
import { checkLosses, type LossRefusal } from './losses.js';
import { credentialLifetimeMs } from './moving.js';
import { MIGRATION_CANCELLED } from './ports.js';
import { callGlobalStep } from './run.js';
import { validateHubs, summarizeObjections } from './validating.js';

/** Checks the hubs, and then has both agents check the clusters. */
export async function validateByEvents(run: CloudEventsRun): Promise<MigrationFailure | undefined> {
  const { ports, ledger, input } = run;
  const span = startStageWindow(run, ports.times.stageMs);
  const listed = [...new Set(input.spec.includedManagedClusters)];
  ledger.set(listed, 'Untouched');
  const hubFailure = await validateHubs(run, startStageDeadline(ports, span.ms, { cancellable: true }));
  if (hubFailure !== undefined) return hubFailure;
  const toFailure = (
    { report, failure }: AgentReply,
    reason: 'ClusterValidateFailed' | 'ClusterConflict',
    { objections, advice }: LossRefusal = { objections: [] },
  ): MigrationFailure | undefined =>
    summarizeObjections(
      ledger,
      [
        ...Object.entries(report?.clusterErrors ?? {}).map(([cluster, message]) => ({
          reason,
          cluster,
          message,
        })),
        ...objections,
      ],
      advice,
    ) ?? failure;

  const placement = input.spec.includedManagedClustersPlacementRef || undefined;
  const source = await requestFromAgent(
    run,
    { role: 'source', stage: 'Validating', clusters: listed, placement },
    span,
  );
  if (source.failure !== undefined) return toFailure(source, 'ClusterValidateFailed');
  const dependencies = source.report?.dependencies;
  const clusters = placement === undefined ? listed : (source.report?.managedClusters ?? []);
  const target = await requestFromAgent(
    run,
    { role: 'target', stage: 'Validating', clusters, dependencies },
    span,
  );
  const missing = target.report?.missing;
  // If the target has not finished its checks, its own failure is the cause to report.
  const losses =
    target.failure === undefined || missing !== undefined
      ? checkLosses(run, { dependencies, missing })
      : undefined;
  ledger.set(clusters, target.failure === undefined && !losses?.objections.length ? 'Pending' : 'Untouched');
  return toFailure(target, 'ClusterConflict', losses);
}

/** Sends the requests one at a time, and stops at the first failure. */
export async function requestInSequence(
  run: CloudEventsRun,
  requests: readonly AgentRequest[],
  span: StageWindow,
): Promise<MigrationFailure | undefined> {
  for (const request of requests) {
    const { failure } = await requestFromAgent(run, request, span);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** The target grants access before the source points klusterlets at it. */
const initializingRequests = (clusters: string[]): AgentRequest[] =>
  (['target', 'source'] as const).map((role) => ({ role, stage: 'Initializing', clusters }));

/** Issues the credential and prepares both hubs. */
export async function initializeByEvents(
  run: CloudEventsRun,
  clusters: string[],
): Promise<MigrationFailure | undefined> {
  const { ports, ledger } = run;
  await ledger.record();
  const span = startStageWindow(run, ports.times.stageMs);
  const issued = await callGlobalStep(
    run,
    startStageDeadline(ports, span.ms, { cancellable: true }),
    ports.global.issueCredential({ validMs: credentialLifetimeMs(run, clusters.length) }),
  );
  if (!issued.ok) return issued.failure;
  run.credential = issued.value;
  return requestInSequence(run, initializingRequests(clusters), span);
}

/**
 * The source sends the objects and the target confirms them. If they are lost, only a new migration ID makes the source
 * resend them (M9.7).
 */
export async function deployByEvents(
  run: CloudEventsRun,
  clusters: string[],
): Promise<MigrationFailure | undefined> {
  const { ports, events, rounds } = run;
  const span = startStageWindow(run, ports.times.stageMs);
  const confirmation = { role: 'target', stage: 'Deploying' } as const;
  for (;;) {
    const isLast = ports.now() >= span.end || rounds.source === MAX_EVENT_ROUNDS - 1;
    const resyncs = countResyncs(run, 'target');
    const { failure } = await requestFromAgent(run, { role: 'source', stage: 'Deploying', clusters }, span);
    if (failure !== undefined) return failure;
    const waitMs = isLast ? ports.times.lastAttemptMs : span.ms / 3;
    await events.until(
      () =>
        reportsForStage(run, confirmation).length > 0 ||
        countResyncs(run, 'target') > resyncs ||
        ports.isCancelled(),
      waitMs,
    );
    const report = reportsForStage(run, confirmation).at(-1);
    const error = reportErrorOf(report);
    if (report !== undefined && error === undefined) return undefined;
    if (ports.isCancelled()) return MIGRATION_CANCELLED;
    if (isLast)
      return {
        reason: error === undefined ? 'Timeout' : 'Error',
        message: `${hubNameForRole(run, 'target')}: ${error ?? 'its agent has not confirmed the objects'}`,
      };
    const roundFailure = await beginRound(run, clusters, span);
    if (roundFailure !== undefined) return roundFailure;
  }
}

async function beginRound(
  run: CloudEventsRun,
  clusters: string[],
  span: StageWindow,
): Promise<MigrationFailure | undefined> {
  for (const role of ['source', 'target'] as const) {
    if (run.ports.isCancelled()) return MIGRATION_CANCELLED;
    run.rounds[role] += 1;
    // The target gets no clusters to validate, because it would treat the previous round's copies as conflicts.
    const { failure } = await requestFromAgent(
      run,
      { role, stage: 'Validating', clusters: role === 'source' ? clusters : [] },
      span,
    );
    if (failure !== undefined) return failure;
  }
  return requestInSequence(run, initializingRequests(clusters), span);
}

/** The source releases the clusters. Only a success report from the target proves that they have arrived (M9.8). */
export async function registerByEvents(
  run: CloudEventsRun,
  clusters: string[],
): Promise<MigrationFailure | undefined> {
  const requests = (['source', 'target'] as const).map((role): AgentRequest => ({
    role,
    stage: 'Registering',
    clusters,
  }));
  const failure = await requestInSequence(run, requests, startStageWindow(run, run.ports.times.switchMs));
  if (failure === undefined) run.ledger.set(clusters, 'CleanupPending');
  return failure;
}
