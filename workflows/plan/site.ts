/** Sends the activities of an action to the workers of its site, and to the ordinary ones where those are away (S3.60). */
import { ActivityFailure, TimeoutFailure, type ActivityOptions } from '@temporalio/workflow';
import { siteQueues, taskQueues } from '../core/contract.js';
import type { ActionTask } from './contract-tasks.js';

/** How long what cannot be cancelled waits for a site that has no fallback: a run has to be able to end. */
const LAST_RESORT_MS = 30_000;

/** Where an activity of a task is sent, and how long it waits there. */
export function routeOf(
  { run, site }: Pick<ActionTask, 'run' | 'site'>,
  queue: 'worker' | 'waits' | 'urgent',
): Pick<ActivityOptions, 'taskQueue' | 'scheduleToStartTimeout'> {
  if (site === undefined) return { taskQueue: taskQueues(run.cluster)[queue] };
  return {
    taskQueue: siteQueues(run.cluster, site.name)[queue],
    ...(site.fallbackMs !== undefined && { scheduleToStartTimeout: site.fallbackMs }),
  };
}

/** The task with a fallback in any case, for settling and cleaning up. */
export function withLastResort(task: ActionTask): ActionTask {
  const { site } = task;
  if (site === undefined) return task;
  return { ...task, site: { ...site, fallbackMs: Math.min(site.fallbackMs ?? Infinity, LAST_RESORT_MS) } };
}

/**
 * Calls an activity, and calls it once more without the site where nobody there has taken it in time. That may happen
 * between two attempts, so the second call goes on with the series of the first: its round, and with it its key.
 */
export function withFallback<T>(task: ActionTask, call: (task: ActionTask) => Promise<T>): Promise<T> {
  const { site, ...ordinary } = task;
  // No further promise for other tasks: that could change the order of commands in recorded histories.
  if (site?.fallbackMs === undefined) return call(task);
  const began = Date.now();
  return call(task).catch((error: unknown) => {
    const timeout = error instanceof ActivityFailure ? error.cause : undefined;
    if (!(timeout instanceof TimeoutFailure) || timeout.timeoutType !== 'SCHEDULE_TO_START') throw error;
    const progress = timeout.lastHeartbeatDetails ?? undefined;
    const { totalTimeoutMs } = task;
    return call({
      ...ordinary,
      // Also without a heartbeat: Temporal does not tell a task that nobody took from one whose worker died before its first.
      takenOver: { progress },
      ...(totalTimeoutMs !== undefined && {
        totalTimeoutMs: Math.max(0, totalTimeoutMs - (Date.now() - began)),
      }),
    });
  });
}
