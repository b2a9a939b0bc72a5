/**
 * The attempt runner, which wraps every action activity. One call is one attempt. It sends heartbeats, enforces
 * timeouts, turns cancellation and shutdown into the handler's signal, and leaves retry counting to the {@link Series}.
 */
import { activityInfo } from '@temporalio/activity';
import type {
  ActionOutcome,
  ActionTask,
  CaptureOutcome,
  NotBegun,
  TargetsOutcome,
} from '../../../workflows/plan/contract-tasks.js';
import { StaleAttempt } from '../../core/abort.js';
import { PODS_REMAIN } from './handler.js';
import type { AbortReason } from '../../core/abort.js';
import type { Attempt, AttemptResult, Handler } from './handler.js';
import { dispatch, fromException, prepare } from './prepare.js';
import type { AttemptDeps, Inherited } from './prepare.js';
import { startPulse } from '../../core/pulse.js';
import type { Pulse } from '../../core/pulse.js';
import { cutMessage, resumeSeries, tryAgain } from './series.js';
import type { Series } from './series.js';
import { NotYetVouched, tryVouchedAgain } from './vouching.js';

/** Timeout for one capture or settle attempt. Temporal's own timeout is one minute. */
export const HELPER_TIMEOUT_MS = 45_000;

/** Executes a task, or its undo. One call is one attempt. */
export async function runAction(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<ActionOutcome> {
  const series = resumeSeries(task, deps.notes);
  const left = series.timeLeft();
  if (left <= 0) return series.totalTimeout();
  return attempt('act', Math.min(task.timeoutMs, left), { task, handler, deps, series }, (result, pulse) =>
    series.conclude(result, abortReason(pulse)),
  );
}

/**
 * Settles a task. It is retried until it succeeds or reaches the workflow's limit, because what is left behind matters
 * more than the number of attempts.
 */
export async function settleAction(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<ActionOutcome> {
  const series = resumeSeries(task, deps.notes);
  return attempt('settle', HELPER_TIMEOUT_MS, { task, handler, deps, series }, (result, pulse) => {
    switch (result.kind) {
      case 'retry':
        return settleLater(result, series, task);
      case 'interrupted':
        throw tryAgain('Interrupted', result.message ?? 'interrupted before it was settled');
      case 'succeeded':
      case 'skipped':
      case 'failed':
        return series.conclude(result, abortReason(pulse));
    }
  });
}

/**
 * Retries a settle: immediately while waiting for pods, and only a limited number of times if the Job's state cannot be
 * determined.
 */
function settleLater(
  result: Extract<AttemptResult, { kind: 'retry' }>,
  series: Series,
  task: ActionTask,
): ActionOutcome {
  const { stop } = task;
  const { memo } = series.progress;
  if (result.reason === PODS_REMAIN) {
    series.remember({ ...memo, failed: 0 });
    throw tryAgain(result.reason, result.message, 1);
  }
  const failed = Number(memo?.failed ?? 0) + 1;
  series.remember({ ...memo, failed });
  if (stop === undefined || failed < stop.tries)
    throw tryAgain(result.reason, result.message, result.afterMs);
  const { reason, outputs } = result;
  return series.conclude(
    {
      kind: 'failed',
      reason,
      message: `could not determine whether it has stopped: ${result.message}`,
      outputs: { ...outputs, stopUnconfirmed: outputs?.stopUnconfirmed ?? [`Job of action "${task.name}"`] },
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
  return prepareEffect(task, deps, {
    look: async (attempt) => (await handler.capture?.(attempt)) ?? { kind: 'none' },
    cut: 'interrupted before the state was recorded',
  });
}

/** Finds the target clusters of a per-cluster action. */
export async function targetsAction(
  task: ActionTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<TargetsOutcome> {
  const outcome = await prepareEffect(task, deps, {
    look: (attempt) => {
      if (handler.targets === undefined) throw new Error(`an action of type ${task.type} has no clusters`);
      return handler.targets(attempt);
    },
    cut: 'interrupted before the clusters were known',
  });
  if (outcome.kind !== 'clusters') return outcome;
  return { ...outcome, clusters: outcome.clusters.map((target) => deps.vouching.cluster(task, target)) };
}

/** Runs a step that precedes the effect and has no effect of its own. Evaluates `when` first. */
async function prepareEffect<T extends { kind: string }>(
  task: ActionTask,
  deps: AttemptDeps,
  options: { look: (attempt: Attempt) => Promise<T>; cut: string },
): Promise<T | NotBegun> {
  const series = resumeSeries(task, deps.notes);
  const pulse = pulseOf(series, HELPER_TIMEOUT_MS, deps);
  let result: AttemptResult;
  try {
    let looked: T | undefined;
    const done = await byFreshPolicies<{ kind: string; reason?: string; effect?: string }>(deps, async () => {
      const prepared = await prepare(task, 'capture', pulse, inherited(series), deps);
      looked = undefined;
      if (!('attempt' in prepared)) return prepared;
      looked = await options.look(prepared.attempt);
      return looked;
    });
    if (looked !== undefined) return cutShort(looked);
    result = done as AttemptResult;
  } catch (error) {
    result = readError(error, task, pulse, deps);
  } finally {
    pulse.stop();
  }
  return notBegun(result, pulse, options.cut);
}

/**
 * Builds the outcome of a preparatory activity that did not complete.
 *
 * @param interruptedMessage the message to use if it was interrupted
 * @throws ApplicationFailure if it must be retried
 */
export function notBegun(result: AttemptResult, pulse: Pulse, cut: string): NotBegun {
  switch (result.kind) {
    case 'skipped':
    case 'failed':
      return { kind: result.kind, reason: result.reason, message: cutMessage(result.message) };
    case 'retry':
      throw tryAgain(result.reason, result.message, result.afterMs);
    case 'interrupted':
      if (abortReason(pulse) === 'cancelled') {
        return { kind: 'failed', reason: 'Cancelled', message: 'cancelled before anything was changed' };
      }
      throw tryAgain('Interrupted', cut);
    case 'succeeded':
      throw new Error('a preparatory step unexpectedly returned an action result');
  }
}

const cutShort = <T extends { kind: string; message?: string }>(outcome: T): T =>
  outcome.message === undefined ? outcome : { ...outcome, message: cutMessage(outcome.message) };

interface Work {
  task: ActionTask;
  handler: Handler;
  deps: AttemptDeps;
  series: Series;
}

async function attempt(
  method: 'act' | 'settle',
  timeoutMs: number,
  work: Work,
  conclude: (result: AttemptResult, pulse: Pulse) => ActionOutcome,
): Promise<ActionOutcome> {
  const { task, handler, deps, series } = work;
  const pulse = pulseOf(series, timeoutMs, deps);
  try {
    let result: AttemptResult;
    try {
      let hasLooked = false;
      result = await byFreshPolicies(deps, async () => {
        const prepared = await prepare(task, method, pulse, inherited(series), deps);
        hasLooked = 'attempt' in prepared;
        return 'attempt' in prepared ? carryOut(handler, method, prepared.attempt) : prepared;
      });
      if (method === 'settle' && !hasLooked) result = notFoundOut(result);
    } catch (error) {
      result = readError(error, task, pulse, deps);
      if (method === 'settle') result = notFoundOut(result);
    }
    return deps.vouching.outcome(task, conclude(result, pulse));
  } finally {
    pulse.stop();
  }
}

/** An action's result is reported in its execution's status. It is also logged at debug level for troubleshooting. */
async function carryOut(
  handler: Handler,
  method: 'act' | 'settle',
  prepared: Attempt,
): Promise<AttemptResult> {
  const result = await dispatch(handler, method, prepared);
  const { kind } = result;
  const attempt = activityInfo().attempt;
  prepared.log.debug(
    { attempt, kind, ...('reason' in result && { reason: result.reason }) },
    'attempt ended',
  );
  return result;
}

/** An effect that cannot be checked may have happened, so a failure to settle never means that there was no effect. */
const notFoundOut = (result: AttemptResult): AttemptResult =>
  result.kind === 'failed'
    ? {
        ...result,
        message: `could not determine whether it took effect: ${result.message}`,
        effect: 'Unknown',
      }
    : result;

/** Policies are cached for a few seconds, so a rejection is retried once with freshly read policies. */
async function byFreshPolicies<T extends { kind: string; reason?: string; effect?: string }>(
  { policies }: AttemptDeps,
  work: () => Promise<T>,
): Promise<T> {
  const result = await work();
  const isHarmless = result.effect === undefined || result.effect === 'None';
  if (result.kind !== 'failed' || result.reason !== 'PolicyRefused' || !isHarmless) return result;
  policies.forget();
  return work();
}

/** Converts an error thrown in an attempt into a result. A stale attempt is retried. */
export function readError(error: unknown, task: ActionTask, pulse: Pulse, deps: AttemptDeps): AttemptResult {
  // The current attempt continues the work. This one is not counted.
  if (error instanceof StaleAttempt) throw tryAgain('StaleAttempt', error.message, 1);
  if (error instanceof NotYetVouched) {
    if (activityInfo().attempt === 1) deps.notes.send({ at: task.at, message: error.message });
    throw tryVouchedAgain(error);
  }
  return fromException(error, task, pulse, deps.log);
}

/** Starts the monitor for an attempt. Each heartbeat carries the progress that the next attempt needs. */
export const pulseOf = (series: Series, timeoutMs: number, { heartbeats }: AttemptDeps): Pulse =>
  startPulse({ timeoutMs, details: () => ({ ...series.progress }), heartbeats });

/** The state that this attempt inherits from earlier attempts. */
export const inherited = (series: Series): Inherited => ({
  round: series.progress.round,
  attempt: series.attempt,
  failures: series.progress.failures,
  ...(series.progress.memo !== undefined && { memo: series.progress.memo }),
  remember: (memo) => series.remember(memo),
});

/** The abort reason, or undefined if the signal is not aborted. */
const abortReason = (pulse: Pulse): AbortReason | undefined =>
  pulse.signal.aborted ? (pulse.signal.reason as AbortReason) : undefined;
