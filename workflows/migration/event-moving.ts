/** The stages up to Registering, for agents that use CloudEvents. Each returns its failure, if any. */
import type { Failure } from '../../api/migration/stages.js';
import { MAX_ROUNDS } from './contract-events.js';
import { startDeadline } from './deadline.js';
import {
  ask,
  errorOf,
  hubOf,
  reportsOn,
  resyncsOf,
  spanOf,
  type EventRun,
  type Question,
  type Reply,
  type Span,
} from './event-exchange.js';
import { credentialLife } from './moving.js';
import { CANCELLED } from './ports.js';
import { askGlobal } from './run.js';
import { checkHubs, judge } from './validating.js';

/** Checks the hubs, and then has both agents check the clusters. */
export async function validateByEvents(run: EventRun): Promise<Failure | undefined> {
  const { ports, ledger, input } = run;
  const span = spanOf(run, ports.times.stageMs);
  const listed = [...new Set(input.spec.includedManagedClusters)];
  ledger.set(listed, 'Untouched');
  const unfit = await checkHubs(run, startDeadline(ports, span.ms, { cancellable: true }));
  if (unfit !== undefined) return unfit;
  const verdict = (
    { report, failure }: Reply,
    reason: 'ClusterValidateFailed' | 'ClusterConflict',
  ): Failure | undefined =>
    judge(
      ledger,
      Object.entries(report?.clusterErrors ?? {}).map(([cluster, message]) => ({ reason, cluster, message })),
    ) ?? failure;

  const placement = input.spec.includedManagedClustersPlacementRef || undefined;
  const source = await ask(run, { role: 'source', stage: 'Validating', clusters: listed, placement }, span);
  if (source.failure !== undefined) return verdict(source, 'ClusterValidateFailed');
  const clusters = placement === undefined ? listed : (source.report?.managedClusters ?? []);
  const target = await ask(run, { role: 'target', stage: 'Validating', clusters }, span);
  ledger.set(clusters, target.failure === undefined ? 'Pending' : 'Untouched');
  return verdict(target, 'ClusterConflict');
}

/** Sends the requests one at a time, and stops at the first failure. */
export async function askInTurn(
  run: EventRun,
  questions: readonly Question[],
  span: Span,
): Promise<Failure | undefined> {
  for (const question of questions) {
    const { failure } = await ask(run, question, span);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** The target grants access before the source points klusterlets at it. */
const initializing = (clusters: string[]): Question[] =>
  (['target', 'source'] as const).map((role) => ({ role, stage: 'Initializing', clusters }));

/** Issues the credential and prepares both hubs. */
export async function initializeByEvents(run: EventRun, clusters: string[]): Promise<Failure | undefined> {
  const { ports, ledger } = run;
  await ledger.record();
  const span = spanOf(run, ports.times.stageMs);
  const issued = await askGlobal(
    run,
    startDeadline(ports, span.ms, { cancellable: true }),
    ports.global.issueCredential({ validMs: credentialLife(run, clusters.length) }),
  );
  if (!issued.ok) return issued.failure;
  run.credential = issued.value;
  return askInTurn(run, initializing(clusters), span);
}

/**
 * The source sends the objects and the target confirms them. If they are lost, only a new migration ID makes the source
 * resend them (M9.7).
 */
export async function deployByEvents(run: EventRun, clusters: string[]): Promise<Failure | undefined> {
  const { ports, events, rounds } = run;
  const span = spanOf(run, ports.times.stageMs);
  const confirmation = { role: 'target', stage: 'Deploying' } as const;
  for (;;) {
    const isLast = ports.now() >= span.end || rounds.source === MAX_ROUNDS - 1;
    const resyncs = resyncsOf(run, 'target');
    const { failure } = await ask(run, { role: 'source', stage: 'Deploying', clusters }, span);
    if (failure !== undefined) return failure;
    const waitMs = isLast ? ports.times.lastAttemptMs : span.ms / 3;
    await events.until(
      () =>
        reportsOn(run, confirmation).length > 0 || resyncsOf(run, 'target') > resyncs || ports.isCancelled(),
      waitMs,
    );
    const report = reportsOn(run, confirmation).at(-1);
    const error = errorOf(report);
    if (report !== undefined && error === undefined) return undefined;
    if (ports.isCancelled()) return CANCELLED;
    if (isLast)
      return {
        reason: error === undefined ? 'Timeout' : 'Error',
        message: `${hubOf(run, 'target')}: ${error ?? 'its agent has not confirmed the objects'}`,
      };
    const unprepared = await beginRound(run, clusters, span);
    if (unprepared !== undefined) return unprepared;
  }
}

async function beginRound(run: EventRun, clusters: string[], span: Span): Promise<Failure | undefined> {
  for (const role of ['source', 'target'] as const) {
    if (run.ports.isCancelled()) return CANCELLED;
    run.rounds[role] += 1;
    // The target gets no clusters to validate, because it would treat the previous round's copies as conflicts.
    const { failure } = await ask(
      run,
      { role, stage: 'Validating', clusters: role === 'source' ? clusters : [] },
      span,
    );
    if (failure !== undefined) return failure;
  }
  return askInTurn(run, initializing(clusters), span);
}

/** The source releases the clusters. Only a success report from the target proves that they have arrived (M9.8). */
export async function registerByEvents(run: EventRun, clusters: string[]): Promise<Failure | undefined> {
  const questions = (['source', 'target'] as const).map((role): Question => ({
    role,
    stage: 'Registering',
    clusters,
  }));
  const failure = await askInTurn(run, questions, spanOf(run, run.ports.times.switchMs));
  if (failure === undefined) run.ledger.set(clusters, 'CleanupPending');
  return failure;
}
