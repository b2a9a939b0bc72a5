/** Retry policy of placement activities (P16). They retry indefinitely while an API server is unavailable. */
import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  proxyActivities,
  proxyLocalActivities,
} from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import { truncateSummary } from '../core/text.js';
import type {
  PlacementObservation,
  ObserveTask,
  PlacementActivities,
  WriteResult,
  WriteTask,
} from './contract-activities.js';

const RETRY = { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '10s' } as const;

/** Returns a proxy for one call of a placement activity. */
export function placementActivity<Name extends keyof PlacementActivities>(
  { cluster }: { cluster: string },
  name: Name,
  summary: string,
  limit?: { maximumAttempts: number },
): PlacementActivities[Name] {
  const activities = proxyActivities<PlacementActivities>({
    taskQueue: taskQueues(cluster).worker,
    // Heartbeats detect a dead worker. The long timeout avoids duplicate requests to a hub that is slow during a mass
    // failover.
    startToCloseTimeout: '1m',
    heartbeatTimeout: '5s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { ...RETRY, ...limit },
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
  { summary, onSlow }: { summary: string; onSlow: () => void },
): Promise<PlacementObservation> {
  const observeOnTaskQueue = (): Promise<PlacementObservation> => {
    onSlow();
    return placementActivity(task.authority.entity, 'placement.observe', summary)(task);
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
  { summary, onSlow }: { summary: string; onSlow: () => void },
): Promise<WriteResult> {
  const { entity } = task.authority;
  const once =
    task.mutation.kind === 'namespace'
      ? singleAttemptLocalActivities(summary)['placement.write']
      : placementActivity(entity, 'placement.write', summary, { maximumAttempts: 1 });
  return once(task).catch(async (): Promise<WriteResult> => {
    onSlow();
    const result = await placementActivity(entity, 'placement.write', summary)(task);
    // A hub that was unavailable may have been restored from a backup. Drop its response to force a new read.
    return result.kind === 'Written' ? { kind: 'Written' } : result;
  });
}

const singleAttemptLocalActivities = (summary: string): PlacementActivities =>
  proxyLocalActivities<PlacementActivities>({
    startToCloseTimeout: '4s',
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

/** Returns the hub's error message if an activity failed because it lacks permission to read. */
export const forbiddenMessageOf = (error: unknown): string | undefined =>
  error instanceof ActivityFailure &&
  error.cause instanceof ApplicationFailure &&
  error.cause.type === 'Forbidden'
    ? error.cause.message
    : undefined;
