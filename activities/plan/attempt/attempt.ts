/**
 * The attempt runner, which wraps every action activity. One call is one attempt. It sends heartbeats, enforces
 * timeouts, turns cancellation and shutdown into the handler's signal, and leaves retry counting to the {@link AttemptSeries}.
 */
import { activityInfo, heartbeat } from '@temporalio/activity';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { unnamedJobOf } from '../../../api/plan/outage.js';
import type {
  ActionOutcome,
  ActionTask,
  CaptureOutcome,
  NotStarted,
  TargetsOutcome,
} from '../../../workflows/plan/contract/tasks.js';
import { StaleAttempt } from '../../core/abort.js';
import { refuseAction } from './failure.js';
import { PODS_REMAIN } from './handler.js';
import type { AbortReason } from '../../core/abort.js';
import type { Attempt, AttemptResult, Handler } from './handler.js';
import { dispatchToHandler, exceptionToResult, prepareAttempt } from './prepare.js';
import type { AttemptDeps, HandlerMethod, InheritedAttemptState } from './prepare.js';
import { concludeEffect, concludeHelper, describeOverLimit, keepsSettling } from './limit-outcome.js';
import type { EndedAttempt } from './limit-outcome.js';
import { startAttemptLimits } from './limits.js';
import { startAttemptMonitor } from '../../core/attempt-monitor.js';
import type { AttemptMonitor } from '../../core/attempt-monitor.js';
import { truncateAttemptMessage, resumeAttemptSeries, createRetryFailure } from './series.js';
import type { AttemptSeries } from './series.js';
import { SealNotYetVerified, retryVerificationLater } from './task-verifier.js';
import { withRunningJob, withUnseenJob } from './running-work.js';
import { runInThisCluster } from './other-cluster.js';
import { refuseWriteToSurvivor } from '../actions/objects/losses/survivor.js';

/** Timeout for one capture or settle attempt. Temporal's own timeout is one minute. */
const HELPER_TIMEOUT_MS = 45_000;
/** The preparation of an emergency step may take this long without shortening the timeout of its effect. */
const PREPARATION_MS = 1_000;

/** Executes a task, or its undo. One call is one attempt. */
export async function runAction(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<ActionOutcome> {
  const series = resumeAttemptSeries(task, deps.notes);
  if (series.timeLeft() <= 0) return withUnseenJob(series.totalTimeout(), task);
  const timeoutMs = Math.min(task.timeoutMs, series.timeLeft(), series.limitLeft() + PREPARATION_MS);
  if (timeoutMs <= 0)
    return withUnseenJob(series.conclude(refuseAction('Timeout', describeOverLimit(task)), undefined), task);
  return runAttempt(
    { method: 'act', timeoutMs, task, deps, series },
    (attempt) => runHandler(handler, 'act', attempt),
    (result, ended) => finishOutcome(concludeEffect(result, ended), ended, deps),
  );
}

/** Only an emergency step has a limit that goes on after its effect. */
const finishOutcome = (
  outcome: ActionOutcome,
  { task, series }: EndedAttempt,
  deps: AttemptDeps,
): ActionOutcome =>
  deps.verifier.outcome(task, task.limitMs === undefined ? outcome : { ...outcome, ...series.spent() });

/**
 * Settles a task. While its target answers, it is retried up to the workflow's limit, because what is left behind
 * matters more than the number of attempts.
 */
export async function settleAction(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<ActionOutcome> {
  const series = resumeAttemptSeries(task, deps.notes);
  let verdict: AttemptResult | undefined;
  return runAttempt(
    { method: 'settle', timeoutMs: HELPER_TIMEOUT_MS, task, deps, series },
    async (attempt) => (verdict = await runHandler(handler, 'settle', attempt)),
    (found, ended) => {
      const result = found === verdict ? found : withUnknownEffect(found);
      return finishOutcome(
        (keepsSettling(ended) ? undefined : concludeHelper(result, ended)) ?? concludeSettle(result, ended),
        ended,
        deps,
      );
    },
  );
}

function concludeSettle(result: AttemptResult, { task, series, aborted }: EndedAttempt): ActionOutcome {
  if (result.kind === 'retry') return settleLater(result, series, task);
  if (result.kind !== 'interrupted') return series.conclude(result, aborted);
  throw createRetryFailure('Interrupted', result.message ?? 'interrupted before it was settled');
}

/**
 * Retries a settle: immediately while waiting for pods, and only a limited number of times if the Job's state cannot be
 * determined.
 */
function settleLater(
  result: Extract<AttemptResult, { kind: 'retry' }>,
  series: AttemptSeries,
  task: ActionTask,
): ActionOutcome {
  const { stop } = task;
  const { memo } = series.progress;
  if (result.reason === PODS_REMAIN) {
    series.remember({ ...memo, failed: 0 });
    throw createRetryFailure(result.reason, result.message, 1);
  }
  const failed = Number(memo?.failed ?? 0) + 1;
  series.remember({ ...memo, failed });
  if (stop === undefined || failed < stop.tries)
    throw createRetryFailure(result.reason, result.message, result.afterMs);
  const { reason, outputs } = result;
  return series.conclude(
    {
      kind: 'failed',
      reason,
      message: `could not determine whether it has stopped: ${result.message}`,
      outputs: withRunningJob(outputs, unnamedJobOf(task.name)),
      effect: 'Unknown',
    },
    undefined,
  );
}

/** Records the prior state before a task's effect. */
export async function captureAction(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<CaptureOutcome> {
  if (handler.capture === undefined) return { kind: 'none' };
  return runHelper<CaptureOutcome>(task, deps, {
    run: async (attempt) => (await handler.capture?.(attempt)) ?? { kind: 'none' },
    interruptedMessage: 'interrupted before the state was recorded',
  });
}

/** Finds the target clusters of a per-cluster action. */
export async function findActionTargets(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<TargetsOutcome> {
  const outcome = await runHelper<TargetsOutcome>(task, deps, {
    run: (attempt) => {
      if (handler.targets === undefined) throw new Error(`an action of type ${task.type} has no clusters`);
      return handler.targets(attempt);
    },
    interruptedMessage: 'interrupted before the clusters were known',
  });
  if (outcome.kind !== 'clusters') return outcome;
  return { ...outcome, clusters: outcome.clusters.map((target) => deps.verifier.cluster(task, target)) };
}

/**
 * Runs a step that precedes or follows the effect.
 *
 * @param options.method `capture`, the default, evaluates `when` first
 */
export async function runHelper<T extends { kind: string }>(
  task: ActionTask,
  deps: AttemptDeps,
  options: {
    run: (attempt: Attempt) => Promise<T | NotStarted | AttemptResult>;
    method?: HandlerMethod;
    interruptedMessage: string;
  },
): Promise<T | NotStarted> {
  const { run, method = 'capture', interruptedMessage } = options;
  const series = resumeAttemptSeries(task, deps.notes);
  return runAttempt({ method, timeoutMs: HELPER_TIMEOUT_MS, task, deps, series }, run, (result, ended) => {
    if (!isAttemptResult(result)) {
      if (task.limitMs !== undefined) series.spend(ended.spentMs);
      return { ...withTruncatedMessage(result), ...series.spent() };
    }
    const outcome = concludeHelper(result, ended);
    if (outcome?.phase !== 'Failed') return toNotBegunOutcome(result, ended.aborted, interruptedMessage);
    const { reason, message, unreachable, retryCount } = outcome;
    const mayHaveDeleted = series.progress.memo?.isDeleting === true;
    return {
      kind: 'failed',
      reason,
      message,
      unreachable,
      retryCount,
      ...(mayHaveDeleted && { effect: 'Unknown' as const }),
    };
  });
}

const isAttemptResult = (result: { kind: string }): result is AttemptResult =>
  ['succeeded', 'skipped', 'failed', 'retry', 'interrupted'].includes(result.kind);

/**
 * Builds the outcome of a preparatory activity that did not complete.
 *
 * @param interruptedMessage the message to use if it was interrupted
 * @throws ApplicationFailure if it must be retried
 */
function toNotBegunOutcome(
  result: AttemptResult,
  aborted: AbortReason | undefined,
  interruptedMessage: string,
): NotStarted {
  switch (result.kind) {
    case 'skipped':
    case 'failed':
      return {
        kind: result.kind,
        reason: result.reason,
        message: truncateAttemptMessage(result.message),
        ...(result.outputs?.unaccepted !== undefined && {
          outputs: { unaccepted: result.outputs.unaccepted },
        }),
      };
    case 'retry':
      throw createRetryFailure(result.reason, result.message, result.afterMs);
    case 'interrupted':
      if (aborted === 'cancelled') {
        return { kind: 'failed', reason: 'Cancelled', message: 'cancelled before anything was changed' };
      }
      throw createRetryFailure('Interrupted', interruptedMessage);
    case 'succeeded':
      throw new Error('a preparatory step unexpectedly returned an action result');
  }
}

const withTruncatedMessage = <T extends { kind: string; message?: string }>(outcome: T): T =>
  outcome.message === undefined ? outcome : { ...outcome, message: truncateAttemptMessage(outcome.message) };

interface Work {
  method: HandlerMethod;
  timeoutMs: number;
  task: ActionTask;
  deps: AttemptDeps;
  series: AttemptSeries;
}

/**
 * Runs one attempt of any activity of an action, under the action's limits.
 *
 * @param conclude returns the activity's result, or throws the failure after which the action goes on
 */
async function runAttempt<T extends { kind: string }, Outcome extends object>(
  { method, timeoutMs, task, deps, series }: Work,
  run: (attempt: Attempt) => Promise<T>,
  conclude: (result: T | AttemptResult, ended: EndedAttempt) => Outcome,
): Promise<Outcome> {
  const { heartbeats, notes, slots, probeManagement } = deps;
  // Each heartbeat carries the progress that the next attempt needs.
  const details = (): unknown => ({ ...series.progress });
  const monitor = startAttemptMonitor({ timeoutMs, details, heartbeats, superseded: deps.superseded });
  const role = method === 'act' ? 'effect' : 'helper';
  const limits = startAttemptLimits({ role, task, series, monitor, notes, slots, probeManagement });
  const hidden = createSecretRedactor();
  try {
    const result = await retryWithFreshPolicies<T | AttemptResult>(deps, async () => {
      const prepared = await prepareAttempt(
        task,
        method,
        { monitor, limits, hidden },
        inheritedFromSeries(series),
        deps,
      );
      if (!('attempt' in prepared)) return prepared;
      series.setAction(prepared.attempt.action);
      const refusal = method === 'settle' ? undefined : refuseWriteToSurvivor(prepared.attempt);
      return refusal === undefined ? run(prepared.attempt) : { kind: 'failed', effect: 'None', ...refusal };
    }).catch((error: unknown) => handleAttemptError(error, task, monitor, deps));
    // A message can quote a response that the action has read, for example in a URL.
    if ('message' in result && result.message !== undefined) result.message = hidden.redact(result.message);
    const aborted = abortReason(monitor);
    if (result.kind === 'retry' || result.kind === 'interrupted') await limits.checkManagement();
    const outcome = conclude(result, { ...limits.stop(), task, series, aborted });
    if (!isAttemptResult(result)) limits.report();
    return outcome;
  } catch (error) {
    limits.stop();
    limits.report();
    heartbeat(details());
    throw error;
  } finally {
    monitor.stop();
  }
}

/** An action's result is reported in its execution's status. It is also logged at debug level for troubleshooting. */
async function runHandler(
  handler: Handler,
  method: 'act' | 'settle',
  prepared: Attempt,
): Promise<AttemptResult> {
  const result = await runInThisCluster(prepared, (one) => dispatchToHandler(handler, method, one));
  const { kind } = result;
  const attempt = activityInfo().attempt;
  prepared.log.debug(
    { attempt, kind, ...('reason' in result && { reason: result.reason }) },
    'attempt ended',
  );
  return result;
}

/** An effect that cannot be checked may have happened, so a failure to settle never means that there was no effect. */
const withUnknownEffect = (result: AttemptResult): AttemptResult =>
  result.kind === 'failed'
    ? {
        ...result,
        message: `could not determine whether it took effect: ${result.message}`,
        effect: 'Unknown',
      }
    : result;

/** Policies are cached for a few seconds, so a rejection is retried once with freshly read policies. */
async function retryWithFreshPolicies<T extends { kind: string; reason?: string; effect?: string }>(
  { policies }: AttemptDeps,
  work: () => Promise<T>,
): Promise<T> {
  const result = await work();
  const isHarmless = result.effect === undefined || result.effect === 'None';
  if (result.kind !== 'failed' || result.reason !== 'PolicyRefused' || !isHarmless) return result;
  policies.invalidate();
  return work();
}

/** Converts an error thrown in an attempt into a result. A stale attempt is retried. */
function handleAttemptError(
  error: unknown,
  task: ActionTask,
  monitor: AttemptMonitor,
  deps: AttemptDeps,
): AttemptResult {
  // The current attempt continues the work. This one is not counted.
  if (error instanceof StaleAttempt) throw createRetryFailure('StaleAttempt', error.message, 1);
  if (error instanceof SealNotYetVerified) {
    if (activityInfo().attempt === 1) deps.notes.send({ at: task.at, message: error.message });
    throw retryVerificationLater(error);
  }
  return exceptionToResult(error, task, monitor, deps.log);
}

/** The state that this attempt inherits from earlier attempts. */
const inheritedFromSeries = (series: AttemptSeries): InheritedAttemptState => ({
  round: series.progress.round,
  attempt: series.attempt,
  failures: series.progress.failures,
  elapsedMs: series.elapsedMs,
  ...(series.progress.memo !== undefined && { memo: series.progress.memo }),
  remember: (memo) => series.remember(memo),
});

/** The abort reason, or undefined if the signal is not aborted. */
const abortReason = (monitor: AttemptMonitor): AbortReason | undefined =>
  monitor.signal.aborted ? (monitor.signal.reason as AbortReason) : undefined;
