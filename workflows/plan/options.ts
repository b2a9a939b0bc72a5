import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { traitsOf } from '../../api/plan/actions/traits.js';
import type { ActionInput } from '../../api/plan/snapshot/run.js';
import { truncateSummary } from '../core/text.js';
import type { SendTask } from './action/calls.js';
import type { RunBounds } from './contract.js';
import type { ActionOutcome, ActionTask, SettleCause, WorkerActivities } from './contract/tasks.js';
import { activityRoute, withFallback, withLastResort } from './action/site.js';
import { MAX_RENEWAL_MS } from '../../api/plan/outage.js';

/**
 * Extra time that the server allows beyond an attempt's timeout, so that the attempt can end itself and return its
 * outputs.
 */
export const SERVER_GRACE_MS = 30_000;
/** An attempt that sends no heartbeat for this long is considered lost. */
export const HEARTBEAT_TIMEOUT_MS = 6_000;
/**
 * The number of attempts that can be lost (to a killed worker or a failed node) in addition to those that the retry
 * policy allows. The activity counts real attempts and ends the series. This limit stops an action that crashes its
 * worker every time.
 */
export const LOST_ATTEMPTS = 50;

/**
 * Waits heartbeat rarely: there can be a thousand of them, and none has an effect that another worker must take over
 * quickly.
 */
const WAIT_HEARTBEAT_TIMEOUT_MS = 30_000;

/** A poll usually follows a promotion, so another worker must resume it soon. */
const POLL_HEARTBEAT_TIMEOUT_MS = 15_000;

/** An activity may wait a week for the journal. The heartbeat timeout still detects a lost worker. */
const JOURNAL_WAIT_MS = 7 * 86_400_000;

function heartbeatTimeoutOf({ type, poll }: ActionTask): number {
  if (poll === 'reads') return POLL_HEARTBEAT_TIMEOUT_MS;
  return traitsOf(type).isWait === true ? WAIT_HEARTBEAT_TIMEOUT_MS : HEARTBEAT_TIMEOUT_MS;
}

/**
 * Returns an activity proxy with one action's timeouts, retries and Web UI summary. A failed attempt sets its own retry
 * delay from the action's retry policy. The interval here applies to lost attempts, which can be retried sooner.
 *
 * @param options.scheduleToCloseMs the time limit for all attempts
 * @param options.abandonOnCancel do not wait for the attempt to end on a cancel. Used for waits, which have nothing to
 *   settle.
 */
export function actionActivities(
  action: ActionInput,
  task: ActionTask,
  options: { scheduleToCloseMs: number | undefined; abandonOnCancel: boolean },
): WorkerActivities {
  const { scheduleToCloseMs, abandonOnCancel } = options;
  return proxyActivities<WorkerActivities>({
    ...activityRoute(task, queueOf(task)),
    startToCloseTimeout:
      action.timeoutMs +
      SERVER_GRACE_MS +
      (task.limitMs === undefined ? 0 : MAX_RENEWAL_MS) +
      (task.run.journal?.mode === 'Required' ? JOURNAL_WAIT_MS : 0),
    ...(scheduleToCloseMs !== undefined && { scheduleToCloseTimeout: scheduleToCloseMs }),
    heartbeatTimeout: heartbeatTimeoutOf(task),
    cancellationType: abandonOnCancel
      ? ActivityCancellationType.TRY_CANCEL
      : ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: {
      initialInterval: '500ms',
      backoffCoefficient: 2,
      maximumInterval: '15s',
      maximumAttempts: action.retry.limit + 1 + LOST_ATTEMPTS,
    },
    summary: truncateSummary(action.name),
  });
}

/** Separate queues ensure that waits never delay an action and actions never delay an undo. */
function queueOf({ type, direction, poll }: ActionTask): 'worker' | 'waits' | 'urgent' {
  if (traitsOf(type).isWait === true || poll !== undefined) return 'waits';
  return direction === 'undo' ? 'urgent' : 'worker';
}

/**
 * Returns a proxy for activities that support an action, such as capturing and settling. Retries are quick and limited
 * by count, not by time, so a run waits if no worker is available.
 *
 * @param options.endless retry without limit, because the activity decides when to give up
 */
export function helperActivities(
  label: string,
  {
    task,
    bounds,
    endless,
  }: { task: Pick<ActionTask, 'run' | 'site' | 'retry'>; bounds: RunBounds; endless?: boolean },
): WorkerActivities {
  return proxyActivities<WorkerActivities>({
    ...activityRoute(task, 'urgent'),
    // In either mode, such an activity waits by itself while its run is held.
    startToCloseTimeout: 60_000 + (task.run.journal === undefined ? 0 : JOURNAL_WAIT_MS),
    heartbeatTimeout: HEARTBEAT_TIMEOUT_MS,
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: {
      initialInterval: '500ms',
      backoffCoefficient: 2,
      maximumInterval: '15s',
      ...(endless !== true && {
        maximumAttempts: Math.max(maxSettleAttempts(bounds), (task.retry?.limit ?? 0) + 1),
      }),
    },
    summary: truncateSummary(label),
  });
}

/** A hold is about Drover's own site, so its regular workers wait for the release. */
export const holdActivities = ({ run, name }: ActionTask): WorkerActivities =>
  proxyActivities<WorkerActivities>({
    ...activityRoute({ run }, 'waits'),
    startToCloseTimeout: JOURNAL_WAIT_MS,
    heartbeatTimeout: WAIT_HEARTBEAT_TIMEOUT_MS,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '500ms', backoffCoefficient: 2, maximumInterval: '15s' },
    summary: truncateSummary(`held: ${name}`),
  });

const maxSettleAttempts = (bounds: RunBounds): number => Math.max(5, Math.ceil(bounds.settleMs / 15_000));

const STOP_WAIT_MS = 300_000;

/** Adds stop limits to a task whose work can outlive its attempt, such as a Job. */
export const withStop = (task: ActionTask, bounds: RunBounds): ActionTask =>
  traitsOf(task.type).lingers === true
    ? { ...task, stop: { waitMs: bounds.stopWaitMs ?? STOP_WAIT_MS, tries: maxSettleAttempts(bounds) } }
    : task;

/**
 * Settles a task. A Job's pods can take longer to terminate than any fixed number of attempts, so the activity decides
 * when to give up.
 *
 * @param because the cause to show in messages
 */
export function settleTask(
  task: ActionTask,
  bounds: RunBounds,
  because: SettleCause,
  send: SendTask = withFallback,
): Promise<ActionOutcome> {
  // `takenOver` applies to the action's attempts, not to the attempts to settle it.
  const { stop, takenOver: _, ...whole } = withLastResort(withStop(task, bounds));
  const endless = traitsOf(task.type).lingers === true;
  return send({ ...whole, ...(stop !== undefined && { stop: { ...stop, because } }) }, (sent) =>
    helperActivities(`settle: ${task.name}`, { task: sent, bounds, endless }).settle(sent),
  );
}
