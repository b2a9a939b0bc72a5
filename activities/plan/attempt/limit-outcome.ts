/** Decides how an attempt ends in the light of what its limits observed. */
import { formatDuration } from '../../../api/core/duration.js';
import { describeUnreachable, STOP_GRACE_MS } from '../../../api/plan/outage.js';
import type { ActionOutcome, ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { AbortReason } from '../../core/abort.js';
import type { AttemptResult } from './handler.js';
import type { LimitFindings } from './limits.js';
import { PROBE_TIMEOUT_MS } from './management-probe.js';
import { withUnseenJob, withUnstoppedJob } from './running-work.js';
import { createRetryFailure, truncateAttemptMessage } from './series.js';
import type { AttemptSeries } from './series.js';

const HELPER_DELAY_MS = 500;
const MAX_HELPER_DELAY_MS = 5_000;

/** An attempt whose handler has returned. */
export interface EndedAttempt extends LimitFindings {
  task: ActionTask;
  series: AttemptSeries;
  aborted: AbortReason | undefined;
}

type Unfinished = Extract<AttemptResult, { kind: 'retry' | 'interrupted' }>;

/** Whether an attempt ended without a verdict, and not because of a cancel or a shutdown. */
const isUnfinished = (result: AttemptResult, { aborted }: EndedAttempt): result is Unfinished =>
  (result.kind === 'retry' && aborted === undefined) ||
  ((result.kind === 'retry' || result.kind === 'interrupted') && aborted === 'timeout');

export const describeOverLimit = ({ limitMs = 0 }: ActionTask): string =>
  `did not finish within its emergency time limit of ${formatDuration(limitMs)}`;

/** @throws ApplicationFailure if the action is retried or has to be settled */
export function concludeEffect(given: AttemptResult, ended: EndedAttempt): ActionOutcome {
  const { series, aborted, unreachable, isOverLimit } = ended;
  // A 401 after a write is not a rejection of that write.
  const hidesWrite =
    unreachable !== undefined && ended.hasWritten && 'effect' in given && given.effect === 'None';
  const result: AttemptResult = hidesWrite ? { ...given, effect: 'Unknown' } : given;
  const mustSettle = result.kind === 'interrupted' && result.isFinal === true && aborted === 'timeout';
  const waitedInVain = result.kind === 'failed' && result.reason === 'Timeout' && result.effect === 'None';
  if (ended.isManagementDown && !mustSettle && (waitedInVain || isUnfinished(result, ended))) {
    // An outage is noticed up to a probe's timeout after it began.
    series.spend(Math.max(0, ended.spentMs - 2 * PROBE_TIMEOUT_MS));
    throw series.postpone(
      'the management cluster does not answer; this does not count against the emergency limits',
    );
  }
  series.spend(ended.spentMs);
  const hasNoTryLeft = series.retriesLeft() <= 0 || series.timeLeft() <= 0;
  if (mustSettle && (isOverLimit || (unreachable !== undefined && hasNoTryLeft))) {
    const { message = describeOverLimit(ended.task) } = result;
    return withFindings(
      series.conclude({ ...result, kind: 'failed', reason: 'Timeout', message }, aborted),
      ended,
    );
  }
  const outcome = series.conclude(result, aborted);
  const hasSeenWork = 'outputs' in result && result.outputs !== undefined;
  return withFindings(hasSeenWork ? outcome : withUnseenJob(outcome, ended.task), ended);
}

/**
 * Counts the attempt of a helper against the action's limits if its target did not answer or the time is up.
 *
 * @returns the action's outcome if that ends it, or undefined if the helper's own budget applies
 * @throws ApplicationFailure if the action's retry policy allows another attempt
 */
export function concludeHelper(result: AttemptResult, ended: EndedAttempt): ActionOutcome | undefined {
  const { task, series, unreachable } = ended;
  if (!isUnfinished(result, ended) || ended.isManagementDown) return undefined;
  if (unreachable !== undefined || task.limitMs !== undefined) series.spend(ended.spentMs);
  const known = { outputs: result.outputs, effect: 'Unknown' } as const;
  if (unreachable !== undefined) {
    const failure = { ...known, reason: 'Unreachable', message: describeUnreachable(unreachable) };
    return withFindings(series.conclude({ ...failure, kind: 'retry', round: 'Unclear' }, undefined), ended);
  }
  if (task.limitMs === undefined) return undefined;
  const leftMs = series.limitLeft() + STOP_GRACE_MS;
  if (!ended.isOverLimit && leftMs > 0) {
    // Temporal's own delay would not count against the limit.
    const delayMs = Math.min(leftMs, MAX_HELPER_DELAY_MS, HELPER_DELAY_MS * series.attempt);
    series.spend(delayMs);
    throw createRetryFailure(
      result.kind === 'retry' ? result.reason : 'Interrupted',
      result.message ?? 'interrupted',
      delayMs,
    );
  }
  const message = `${describeOverLimit(task)}${result.message === undefined ? '' : `: ${result.message}`}`;
  return withFindings(series.conclude({ ...known, kind: 'failed', reason: 'Timeout', message }, undefined), {
    ...ended,
    isOverLimit: true,
  });
}

/** A short outage must not leave a Job running, so settling outlasts one for the action's timeout. */
export const keepsSettling = ({ task, series, unreachable }: EndedAttempt): boolean =>
  task.limitMs === undefined &&
  series.retriesLeft() >= 0 &&
  series.timeLeft() > 0 &&
  unreachable !== undefined &&
  Date.now() - Date.parse(unreachable.since) < task.timeoutMs;

/** Adds to a failure what did not answer, and the Job that could therefore not be stopped. */
function withFindings(
  outcome: ActionOutcome,
  { task, unreachable, isOverLimit }: EndedAttempt,
): ActionOutcome {
  if (outcome.phase !== 'Failed' || (unreachable === undefined && !isOverLimit)) return outcome;
  const { message } = outcome;
  // The messages of HTTP and mail already name their host and its fault.
  const cause = unreachable?.kind === 'Cluster' ? describeUnreachable(unreachable) : '';
  const explained = message.includes(cause) ? message : truncateAttemptMessage(`${cause}; ${message}`);
  return withUnstoppedJob({ ...outcome, unreachable, message: explained }, task);
}
