/** Activities of placements (P16). While an API server is away they are tried again without end. */
import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  proxyActivities,
  proxyLocalActivities,
} from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import { cutSummary } from '../core/text.js';
import type {
  Observation,
  ObserveTask,
  PlacementActivities,
  WriteResult,
  WriteTask,
} from './contract-activities.js';

const RETRY = { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '10s' } as const;

/** One of them, for one call. */
export function placementActivity<Name extends keyof PlacementActivities>(
  { cluster }: { cluster: string },
  name: Name,
  summary: string,
  limit?: { maximumAttempts: number },
): PlacementActivities[Name] {
  const activities = proxyActivities<PlacementActivities>({
    taskQueue: taskQueues(cluster).worker,
    // A dead worker is noticed by its heartbeats. A hub that is slow because everything fails over must not be asked twice.
    startToCloseTimeout: '1m',
    heartbeatTimeout: '5s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { ...RETRY, ...limit },
    summary: cutSummary(summary),
  });
  return activities[name];
}

/**
 * Looks at the hub. A look that waits for no cluster takes milliseconds and may be repeated, so it is tried as a local activity
 * first, which needs no task queue. Whatever keeps that from ending is left to the activity proper.
 *
 * @param options.onSlow called before a look that may take long
 */
export async function observeHub(
  task: ObserveTask,
  { summary, onSlow }: { summary: string; onSlow: () => void },
): Promise<Observation> {
  const patiently = (): Promise<Observation> => {
    onSlow();
    return placementActivity(task.authority.entity, 'placement.observe', summary)(task);
  };
  if (task.fresh === 'both' || task.fresh.length > 0) return patiently();
  return onceHere(summary)['placement.observe'](task).catch(patiently);
}

/**
 * Writes on the hub. History has an activity before its effect, and a local one only after it. So only a namespace, which does no
 * harm where the plan then takes another course, is tried as a local activity.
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
      ? onceHere(summary)['placement.write']
      : placementActivity(entity, 'placement.write', summary, { maximumAttempts: 1 });
  return once(task).catch(async (): Promise<WriteResult> => {
    onSlow();
    const result = await placementActivity(entity, 'placement.write', summary)(task);
    // A hub that was away may have been put back. Its answer proves nothing, so that a look follows.
    return result.kind === 'Written' ? { kind: 'Written' } : result;
  });
}

const onceHere = (summary: string): PlacementActivities =>
  proxyLocalActivities<PlacementActivities>({
    startToCloseTimeout: '4s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { maximumAttempts: 1 },
    summary: cutSummary(summary),
  });

/** Whether the bridge has said what a person is said to have said. */
export const vouchActivities = (): Pick<PlacementActivities, 'placement.vouchResolve'> =>
  proxyLocalActivities<PlacementActivities>({
    startToCloseTimeout: '10s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { initialInterval: '200ms', backoffCoefficient: 2, maximumInterval: '10s' },
  });

/** What the hub has said, where an activity failed because it may not read there. */
export const forbiddenBy = (error: unknown): string | undefined =>
  error instanceof ActivityFailure &&
  error.cause instanceof ApplicationFailure &&
  error.cause.type === 'Forbidden'
    ? error.cause.message
    : undefined;
