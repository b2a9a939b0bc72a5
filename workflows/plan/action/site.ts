/** Routes an action's activities to its site's workers, and to the regular workers if those are unavailable (S3.60). */
import { ActivityFailure, TimeoutFailure, type ActivityOptions } from '@temporalio/workflow';
import { siteQueues, taskQueues } from '../../core/contract.js';
import type { ActionTask } from '../contract/tasks.js';

/** How long non-cancellable work waits for a site that has no fallback, so that a run can always end. */
const LAST_RESORT_MS = 30_000;

/** Returns the task queue for a task's activity, and how long the activity may wait there. */
export function activityRoute(
  { run, site }: Pick<ActionTask, 'run' | 'site'>,
  queue: 'worker' | 'waits' | 'urgent',
): Pick<ActivityOptions, 'taskQueue' | 'scheduleToStartTimeout'> {
  if (site === undefined) return { taskQueue: taskQueues(run.cluster)[queue] };
  return {
    taskQueue: siteQueues(run.cluster, site.name)[queue],
    ...(site.fallbackMs !== undefined && { scheduleToStartTimeout: site.fallbackMs }),
  };
}

/** Forces a fallback on a task, for settling and cleanup. */
export function withLastResort(task: ActionTask): ActionTask {
  const { site } = task;
  if (site === undefined) return task;
  return { ...task, site: { ...site, fallbackMs: Math.min(site.fallbackMs ?? Infinity, LAST_RESORT_MS) } };
}

/**
 * Calls an activity, and calls it again without the site if no worker there picks it up in time. That can happen
 * between two attempts, so the second call continues the same series, with the same round and idempotency key.
 */
export function withFallback<T>(task: ActionTask, call: (task: ActionTask) => Promise<T>): Promise<T> {
  const { site, ...ordinary } = task;
  // Do not add a promise for other tasks, because that could reorder the commands in recorded histories.
  if (site?.fallbackMs === undefined) return call(task);
  const began = Date.now();
  return call(task).catch((error: unknown) => {
    const timeout = error instanceof ActivityFailure ? error.cause : undefined;
    if (!(timeout instanceof TimeoutFailure) || timeout.timeoutType !== 'SCHEDULE_TO_START') throw error;
    const progress = timeout.lastHeartbeatDetails ?? undefined;
    const { totalTimeoutMs, limitMs, spent = { failures: 0, ms: 0 } } = task;
    // Without a heartbeat, any time beyond the wait was an outage of Drover itself.
    const atSiteMs = progress === undefined ? (site.fallbackMs ?? 0) : Date.now() - began;
    return call({
      ...ordinary,
      // Set even without a heartbeat: Temporal cannot distinguish a task that was never picked up from one whose worker
      // died before its first heartbeat.
      takenOver: { progress },
      ...(limitMs !== undefined && { spent: { ...spent, ms: spent.ms + atSiteMs } }),
      ...(limitMs === undefined &&
        totalTimeoutMs !== undefined && {
          totalTimeoutMs: Math.max(0, totalTimeoutMs - (Date.now() - began)),
        }),
    });
  });
}
