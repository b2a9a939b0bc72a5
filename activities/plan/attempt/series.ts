import { activityInfo, ApplicationFailure, CancelledFailure, heartbeat } from '@temporalio/activity';
import { redactUrlPasswords } from '../../../api/core/redact.js';
import { truncateWithEllipsis, countOf } from '../../../api/core/text.js';
import { DEFAULT_RETRY } from '../../../api/plan/actions/default-retry.js';
import { formatDuration } from '../../../api/core/duration.js';
import { retryDelayMs } from '../../../api/plan/outage.js';
import type { Retry } from '../../../api/plan/snapshot/run.js';
import type { Action, ActionOutputs, Unreachable } from '../../../api/plan/types.js';
import { UNSETTLED } from '../../../workflows/plan/contract/tasks.js';
import type { ActionOutcome, ActionTask, Spent } from '../../../workflows/plan/contract/tasks.js';
import type { AbortReason } from '../../core/abort.js';
import type { AttemptResult, Memo } from './handler.js';
import type { NoteSender } from './notes.js';
import { withEarlierCopies, withRunningCommand } from './running-work.js';

type Effect = 'Done' | 'None' | 'Unknown';
type Result<Kind extends AttemptResult['kind']> = Extract<AttemptResult, { kind: Kind }>;

/** The state that one activity's attempts pass to each other as heartbeat details. */
interface Progress {
  /** The number of failed attempts. A lost attempt does not count (S3.4). */
  failures: number;
  round: number;
  /** The last attempt up to which the round's effect is known for certain. Absent if there is none. */
  clearTo?: number;
  /** The strongest effect that a failed attempt may have had. */
  effect?: Effect;
  /** The result of the last failed attempt. */
  last?: { reason: string; message: string };
  outputs?: ActionOutputs;
  /** The handler's memo for the current round. */
  memo?: Memo;
  /** The time that counts against the action's limits, including that of its earlier activities. */
  spentMs?: number;
  /** What status shows as not answering. */
  unreachable?: Unreachable;
}

/** Shorter retry delays are not reported, because they end before a user could read the message. */
const MIN_REPORTED_DELAY_MS = 1_000;
/** After this many failures, retries are no longer reported, because each note adds to the workflow history. */
const MAX_REPORTED_FAILURES = 100;
/** An attempt abandoned for a shutdown or pause is retried immediately. */
const IMMEDIATE_RETRY_MS = 1;
const MAX_MESSAGE = 1500;

/**
 * The series of attempts of one activity. It counts failures and rounds, and converts an attempt's result into either
 * the action's outcome or a failure that Temporal retries.
 */
export interface AttemptSeries {
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  readonly progress: Readonly<Progress>;
  /** The time from when the first attempt was scheduled until this one started. Zero in the first attempt. */
  readonly elapsedMs: number;
  /** Milliseconds remaining of `totalTimeout`, or Infinity if it is not set. */
  timeLeft(): number;
  /** Milliseconds remaining of an emergency step's time limit before this attempt, or Infinity for other steps. */
  limitLeft(): number;
  /** How often the action is retried if this attempt fails. Negative if an earlier activity has used every attempt. */
  retriesLeft(): number;
  spend(ms: number): void;
  /** What the action's next activity has to deduct from its limits, if anything. */
  spent(): { spent?: Spent };
  setUnreachable(target: Unreachable | undefined): void;
  /** The task of a large run has no body, so its action is known only once the attempt has read the snapshot. */
  setAction(action: Action): void;
  /** Creates the failure for an attempt that is repeated without being counted. */
  postpone(message: string): ApplicationFailure;
  remember(memo: Memo): void;
  /**
   * Converts an attempt's result into the action's outcome, given the abort reason, if any.
   *
   * @throws ApplicationFailure if the action should be retried
   */
  conclude(result: AttemptResult, aborted: AbortReason | undefined): ActionOutcome;
  /** The outcome when `totalTimeout` has expired. */
  totalTimeout(): ActionOutcome;
}

/**
 * Resumes the series from the previous attempt's heartbeat details. Must be called inside an activity.
 *
 * @param notes reports what the action is waiting for between attempts
 */
export function resumeAttemptSeries(task: ActionTask, notes: NoteSender): AttemptSeries {
  const info = activityInfo();
  const handedOver = task.takenOver?.progress as Progress | undefined;
  const saved = (info.heartbeatDetails as Progress | undefined) ?? handedOver;
  // Temporal restarts its attempt count at 1 after a fallback. The last attempt at the site is treated as lost, because
  // it may have taken effect.
  const { failures = 0, ms: spentMs = 0 } = task.spent ?? {};
  const earlierAttempts =
    task.takenOver === undefined
      ? failures
      : Math.max(handedOver?.failures ?? failures, handedOver?.clearTo ?? 0) + 1;
  const attempt = earlierAttempts + info.attempt;
  const carried = task.spent && { clearTo: failures, spentMs };
  const progress: Progress = saved === undefined ? { failures, round: task.round, ...carried } : { ...saved };
  if (spentMs > (progress.spentMs ?? 0)) progress.spentMs = spentMs;
  const state: State = {
    task,
    exec: task.body?.action.exec,
    retry: task.retry ?? DEFAULT_RETRY,
    notes,
    attempt,
    progress,
    lost: attempt - 1 > progress.failures,
    until:
      task.totalTimeoutMs === undefined
        ? Infinity
        : info.scheduledTimestampMs + task.totalTimeoutMs - spentMs,
  };
  return {
    attempt,
    progress,
    elapsedMs: info.attempt === 1 ? 0 : Math.max(0, Date.now() - info.scheduledTimestampMs),
    timeLeft: () => state.until - Date.now(),
    limitLeft: () => limitLeft(state),
    retriesLeft: () => state.retry.limit - progress.failures,
    spend: (ms) => spend(state, ms),
    spent: () =>
      progress.failures === 0 && progress.spentMs === undefined ? {} : { spent: spentOf(progress) },
    setUnreachable(target) {
      progress.unreachable = target;
    },
    setAction({ exec }) {
      state.exec = exec;
    },
    postpone(message) {
      notes.send({ at: task.at, message });
      return endAttempt(state, 'ManagementUnreachable', message);
    },
    remember(memo) {
      progress.memo = memo;
      heartbeat({ ...progress });
    },
    totalTimeout: () => totalTimeout(state),
    conclude: (result, aborted) => conclude(state, result, aborted),
  };
}

/** The state of a series as one attempt sees it. */
interface State {
  task: ActionTask;
  exec: Action['exec'];
  retry: Readonly<Retry>;
  notes: NoteSender;
  /** The number of this attempt, starting at 1. */
  attempt: number;
  /** Mutated in place. */
  progress: Progress;
  /** Whether an earlier attempt was lost, or abandoned without being counted, and may have taken effect. */
  lost: boolean;
  /** When `totalTimeout` expires, in Unix milliseconds. Infinity if it is not set. */
  until: number;
}

const spentOf = ({ failures, spentMs = 0 }: Progress): Spent => ({ failures, ms: spentMs });
const limitLeft = ({ task, progress }: State): number => (task.limitMs ?? Infinity) - (progress.spentMs ?? 0);

function spend({ task, progress }: State, ms: number): void {
  if ((task.limitMs ?? task.totalTimeoutMs) !== undefined) progress.spentMs = (progress.spentMs ?? 0) + ms;
}

function conclude(state: State, result: AttemptResult, aborted: AbortReason | undefined): ActionOutcome {
  const { progress } = state;
  const counts = { round: progress.round, retryCount: progress.failures };
  switch (result.kind) {
    case 'succeeded': {
      const outputs = withRunningCommand(state, result.outputs, 'Done');
      return {
        phase: 'Succeeded',
        ...(result.reason !== undefined && { reason: result.reason }),
        ...(result.isUnproven && { reason: 'NoEvidence' }),
        ...(result.message !== undefined && {
          message: truncateAttemptMessage(withEarlierCopies(result.message, state, outputs)),
        }),
        ...(outputs !== undefined && { outputs }),
        ...counts,
      };
    }
    case 'skipped':
      return {
        phase: 'Skipped',
        reason: result.reason,
        message: truncateAttemptMessage(result.message),
        ...(result.outputs !== undefined && { outputs: result.outputs }),
        ...counts,
      };
    case 'failed':
      return failed(state, result, progress.failures);
    case 'retry':
      return aborted === 'cancelled' ? cancelled(state, result) : countFailure(state, result);
    case 'interrupted':
      return interrupted(state, result, aborted);
  }
}

function failed(
  state: State,
  ending: { reason: string; message: string; effect: Effect; outputs?: ActionOutputs },
  retryCount: number,
): ActionOutcome {
  const { progress, lost } = state;
  const outputs = withRunningCommand(state, ending.outputs ?? progress.outputs, ending.effect);
  const effect = stronger(progress.effect ?? 'None', ending.effect);
  return {
    phase: 'Failed',
    reason: ending.reason,
    message: truncateAttemptMessage(
      retryCount > 0 || lost ? withEarlierCopies(ending.message, state, outputs) : ending.message,
    ),
    ...(outputs !== undefined && { outputs }),
    effect: effect === 'None' && lost ? 'Unknown' : effect,
    round: progress.round,
    retryCount,
  };
}

function cancelled(state: State, result: Result<'retry' | 'interrupted'>): ActionOutcome {
  const { progress, lost } = state;
  // `settle` finds anything that an earlier attempt left and this one has not seen.
  const mayBeLeft = result.outputs === undefined && (lost || (progress.effect ?? 'None') !== 'None');
  if (mayBeLeft) throw new CancelledFailure(result.message ?? 'cancelled while running');
  return failed(
    state,
    {
      ...result,
      reason: 'Cancelled',
      message: `cancelled while running${result.message === undefined ? '' : `: ${result.message}`}`,
      effect: effectOf(result),
    },
    progress.failures,
  );
}

function totalTimeout(state: State): ActionOutcome {
  const { failures, last } = state.progress;
  const when = failures === 0 ? 'before an attempt ended' : `after ${countOf(failures, 'attempt')}`;
  const because = last === undefined ? '' : ` (last: ${last.message})`;
  const limit = formatDuration(state.task.totalTimeoutMs ?? 0);
  return failed(
    state,
    {
      reason: 'TotalTimeout',
      message: `totalTimeout ${limit} expired ${when}${because}`,
      effect: 'None',
    },
    Math.max(0, failures - 1),
  );
}

/** Counts a failed attempt, and ends the series if the retry limit or the total timeout is reached. */
function countFailure(state: State, result: Result<'retry'>): ActionOutcome {
  const { progress, retry, until } = state;
  progress.failures += 1;
  progress.effect = stronger(progress.effect ?? 'None', effectOf(result));
  progress.last = { reason: result.reason, message: truncateAttemptMessage(result.message) };
  const outputs = withRunningCommand(state, result.outputs ?? progress.outputs, effectOf(result));
  if (outputs !== undefined) progress.outputs = outputs;

  if (Date.now() >= until) return totalTimeout(state);
  const { failures } = progress;
  const requestedDelay = Math.min(result.afterMs ?? 0, retry.maxIntervalMs);
  const delay = Math.max(retryDelayMs(retry, failures), requestedDelay);
  const isInTime = Date.now() + delay < until;
  if (failures > retry.limit || (isInTime && delay >= limitLeft(state))) {
    const message =
      failures === 1 ? result.message : `failed after ${failures} attempts (last: ${result.message})`;
    return failed(state, { reason: result.reason, message, effect: 'None' }, failures - 1);
  }
  if (!isInTime) return totalTimeout(state);
  spend(state, delay);

  if (isClearAfter(state, result)) {
    progress.clearTo = state.attempt;
    progress.round += 1;
    delete progress.memo;
  }
  reportRetryDelay(state, result.message, delay);
  throw endAttempt(state, result.reason, result.message, delay);
}

/** Reports the failure and the next retry time, which nothing else shows between attempts. */
function reportRetryDelay({ progress, retry, notes, task }: State, message: string, delay: number): void {
  const { failures } = progress;
  if (delay < MIN_REPORTED_DELAY_MS || failures > MAX_REPORTED_FAILURES) return;
  const next = new Date(Date.now() + delay).toISOString();
  notes.send({
    at: task.at,
    message: truncateAttemptMessage(
      `attempt ${failures} of ${retry.limit + 1} failed, retrying at ${next}: ${message}`,
    ),
    retryCount: failures,
  });
}

/**
 * Whether the round can no longer take effect, so that the next attempt may start a new one. A rejection may come from
 * a proxy in front of the receiver, so it proves this only if no earlier attempt was lost, abandoned or Unclear.
 */
function isClearAfter({ progress, attempt, task }: State, { round }: Result<'retry'>): boolean {
  switch (round) {
    case 'Unclear':
      return false;
    case 'Refused':
      // A continuation inherits the round of an attempt whose result is unknown.
      if (task.resume?.keepsKey === true && progress.round === task.round) return false;
      return (progress.clearTo ?? 0) >= attempt - 1;
    case 'Settled':
      return true;
  }
}

/** The last heartbeat is delivered together with the failure, so the next attempt receives the current count. */
function endAttempt(
  { progress }: State,
  reason: string,
  message: string,
  afterMs?: number,
): ApplicationFailure {
  heartbeat({ ...progress });
  return createRetryFailure(reason, message, afterMs);
}

function interrupted(
  state: State,
  result: Result<'interrupted'>,
  aborted: AbortReason | undefined,
): ActionOutcome {
  const { progress, task } = state;
  switch (aborted) {
    case 'cancelled':
      // Ends the activity without an outcome, so that the workflow settles it.
      if (result.unsettled === true) throw new CancelledFailure(result.message ?? 'cancelled while running');
      return cancelled(state, result);
    case 'timeout':
      if (result.isFinal === true && result.unsettled === true) {
        throw ApplicationFailure.create({
          type: UNSETTLED,
          message: truncateAttemptMessage(result.message ?? 'timed out'),
          details: [{ ...spentOf(progress), failures: progress.failures + 1 }],
          nonRetryable: true,
          category: 'BENIGN',
        });
      }
      return countFailure(state, {
        ...result,
        kind: 'retry',
        reason: 'Timeout',
        message: result.message ?? `did not finish within its timeout of ${formatDuration(task.timeoutMs)}`,
        round: result.effect === 'None' ? 'Refused' : 'Unclear',
      });
    case 'shutdown':
    case 'paused':
    case undefined: {
      if (result.outputs !== undefined) progress.outputs = result.outputs;
      const reason = aborted === 'paused' ? 'Paused' : 'WorkerShutdown';
      throw endAttempt(
        state,
        reason,
        'this attempt was abandoned; the next attempt resumes the same effect',
        IMMEDIATE_RETRY_MS,
      );
    }
  }
}

/**
 * Creates the failure that makes Temporal retry after `afterMs`, or by default after the delay from the activity's
 * retry policy.
 */
export function createRetryFailure(reason: string, message: string, afterMs?: number): ApplicationFailure {
  return ApplicationFailure.create({
    type: reason,
    message: truncateAttemptMessage(message),
    // A failed action is reported in its execution, not in the worker's log.
    ...(reason !== 'InternalError' && { category: 'BENIGN' }),
    ...(afterMs !== undefined && { nextRetryDelay: Math.max(IMMEDIATE_RETRY_MS, afterMs) }),
  });
}

/** Every message is stored in workflow histories and in status, and any may quote a log, an Event or a target's error. */
export const truncateAttemptMessage = (text: string): string =>
  truncateWithEllipsis(redactUrlPasswords(text), MAX_MESSAGE);

function effectOf(result: Result<'retry' | 'interrupted'>): Effect {
  if (result.kind === 'interrupted') return result.effect;
  return result.effect ?? (result.round === 'Unclear' ? 'Unknown' : 'None');
}

function stronger(a: Effect, b: Effect): Effect {
  if (a === 'Done' || b === 'Done') return 'Done';
  return a === 'Unknown' || b === 'Unknown' ? 'Unknown' : 'None';
}
