/** Retry policy of placement activities (P16). They retry indefinitely while an API server is unavailable. */
import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  proxyActivities,
  proxyLocalActivities,
} from '@temporalio/workflow';
import { RetryState } from '@temporalio/common';
import { taskQueues } from '../core/contract.js';
import { truncateSummary } from '../core/text.js';
import type { ObserveTask, PlacementActivities, WriteResult, WriteTask } from './contract/activities.js';
import type { PlacementObservation } from './contract/observation.js';

const RETRY = { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '10s' } as const;

/** The first error is reported after 15 s. Later rounds grow to a day, which keeps the history short. */
const ATTEMPTS_PER_ROUND = { first: 5, growth: 4, max: 8640 };
const MAX_ERROR_LENGTH = 1000;

/** Receives the last error of an activity that keeps failing, and undefined once that activity has ended. */
export type FailureListener = (failure: string | undefined) => void;

export interface PlacementCall {
  summary: string;
  onFailing: FailureListener;
}

type TaskOf<Name extends keyof PlacementActivities> = Parameters<PlacementActivities[Name]>[0];
type ResultOf<Name extends keyof PlacementActivities> = Awaited<ReturnType<PlacementActivities[Name]>>;

/**
 * Runs an activity until it ends. A workflow cannot see the errors that Temporal retries, so the attempts are split
 * into rounds, and the last error of each round is reported (P11.5).
 */
export async function runPlacementActivity<
  Name extends Exclude<keyof PlacementActivities, 'placement.vouchResolve'>,
>(name: Name, task: TaskOf<Name>, { summary, onFailing }: PlacementCall): Promise<ResultOf<Name>> {
  const { first, growth, max } = ATTEMPTS_PER_ROUND;
  let attempts = first;
  try {
    for (; ; attempts = Math.min(attempts * growth, max)) {
      const activity = placementActivity(task.authority.entity, name, summary, attempts);
      try {
        return await (activity as (task: TaskOf<Name>) => Promise<ResultOf<Name>>)(task);
      } catch (error) {
        if (!isOutOfAttempts(error)) throw error;
        const cause = (error.cause ?? error).message.slice(0, MAX_ERROR_LENGTH);
        onFailing(`"${summary}" keeps failing: ${cause} (as of ${new Date().toISOString()})`);
      }
    }
  } finally {
    if (attempts > first) onFailing(undefined);
  }
}

const isOutOfAttempts = (error: unknown): error is ActivityFailure =>
  error instanceof ActivityFailure &&
  error.retryState === RetryState.MAXIMUM_ATTEMPTS_REACHED &&
  !(error.cause instanceof ApplicationFailure && error.cause.nonRetryable === true);

function placementActivity<Name extends keyof PlacementActivities>(
  { cluster }: { cluster: string },
  name: Name,
  summary: string,
  maximumAttempts: number,
): PlacementActivities[Name] {
  const activities = proxyActivities<PlacementActivities>({
    taskQueue: taskQueues(cluster).worker,
    // Heartbeats detect a dead worker. The long timeout avoids duplicate requests to a hub that is slow during a mass
    // failover.
    startToCloseTimeout: '1m',
    heartbeatTimeout: '5s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { ...RETRY, maximumAttempts },
    summary: truncateSummary(summary),
  });
  return activities[name];
}

/**
 * Reads the hub. A read that waits for no managed cluster takes milliseconds and is safe to repeat, so it first runs as
 * a local activity, which needs no task queue. If that fails for any reason, it runs as a regular activity.
 *
 * @param options.onSlow called before a read that may take a long time
 */
export async function observeHub(
  task: ObserveTask,
  { summary, onSlow, onFailing }: PlacementCall & { onSlow: () => void },
): Promise<PlacementObservation> {
  const observeOnTaskQueue = (): Promise<PlacementObservation> => {
    onSlow();
    return runPlacementActivity('placement.observe', task, { summary, onFailing });
  };
  if (task.fresh === 'both' || task.fresh.length > 0) return observeOnTaskQueue();
  return singleAttemptLocalActivities(summary)['placement.observe'](task).catch(observeOnTaskQueue);
}

/**
 * Writes to the hub. History records a regular activity before its effect, but a local activity only afterwards. So
 * only a namespace write, which is harmless if the plan then takes a different path, first runs as a local activity.
 *
 * @param options.onSlow called when the first attempt has failed
 */
export function writeOnHub(
  task: WriteTask,
  { summary, onSlow, onFailing }: PlacementCall & { onSlow: () => void },
): Promise<WriteResult> {
  const { entity } = task.authority;
  const once =
    task.mutation.kind === 'namespace'
      ? singleAttemptLocalActivities(summary)['placement.write']
      : placementActivity(entity, 'placement.write', summary, 1);
  return once(task).catch(async (): Promise<WriteResult> => {
    onSlow();
    const result = await runPlacementActivity(
      'placement.write',
      { ...task, promotion: undefined },
      { summary, onFailing },
    );
    // A hub that was unavailable may have been restored from a backup. Nothing may follow without a new read.
    return result.kind === 'Written' ? { kind: 'Written' } : result;
  });
}

const singleAttemptLocalActivities = (summary: string): PlacementActivities =>
  proxyLocalActivities<PlacementActivities>({
    // Below the 8 s after which a workflow task must be renewed. A timeout repeats the work on a hub that is busy already.
    startToCloseTimeout: '7s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { maximumAttempts: 1 },
    summary: truncateSummary(summary),
  });

/** The local activity that verifies the bridge's seal on a manual request. */
export const manualRequestActivities = (): Pick<PlacementActivities, 'placement.vouchResolve'> =>
  proxyLocalActivities<PlacementActivities>({
    startToCloseTimeout: '10s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { initialInterval: '200ms', backoffCoefficient: 2, maximumInterval: '10s' },
  });

/** Returns the hub's error if an activity failed because the hub refused a read. */
export function hubRefusalOf(
  error: unknown,
): { reason: 'Forbidden' | 'Rejected'; message: string } | undefined {
  if (!(error instanceof ActivityFailure && error.cause instanceof ApplicationFailure)) return undefined;
  const { type, message } = error.cause;
  return type === 'Forbidden' || type === 'Rejected' ? { reason: type, message } : undefined;
}
