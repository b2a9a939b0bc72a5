/** Activities for run tasks and notifications (T10, T11). */
import { taskDigest } from '../../../api/terraform/task-digest.js';
import type { TaskResult } from '../../../workflows/terraform/contract.js';
import type { TfMainActivities } from '../../../workflows/terraform/contract/activities.js';
import type { TfPingActivities } from '../../../workflows/terraform/contract/ping.js';
import { deliverNotification } from '../notify/deliver.js';
import { awaitServerResponse } from '../refusals.js';
import { withHeartbeats } from '../watch.js';
import { pingTask } from './ping.js';
import { sendTask, type TaskDeps } from './send.js';

export const createTaskActivities = (
  deps: TaskDeps,
): Pick<TfMainActivities, 'tfSendTask' | 'tfTaskResults' | 'tfCancelTasks' | 'tfDeliver'> &
  TfPingActivities => ({
  tfSendTask: (task) => withPermanentRejections(sendTask(deps, task)),
  tfTaskResults: (task) => withPermanentRejections(waitForTaskResults(deps, task)),
  tfCancelTasks: async ({ run, stage }) =>
    (await withPermanentRejections(deps.server.cancel(run, stage))).results,
  tfDeliver: (delivery) => withPermanentRejections(deliverNotification(deps, delivery)),
  tfPingTask: (task) => pingTask(deps, task),
});

/** Task rejections that a retry cannot fix: the task does not exist, or the run is not at its stage. */
const PERMANENT_REASONS: ReadonlySet<string> = new Set(['NotStored', 'NoPermit']);

const withPermanentRejections = <T>(work: Promise<T>): Promise<T> =>
  awaitServerResponse(work, PERMANENT_REASONS);

/** The longest wait of a single request, so that cancellation is noticed promptly. */
const MAX_WAIT_S = 10;

/** Returns the task results of a stage. If `seen` is set, waits until the results change or `waitMs` elapses. */
function waitForTaskResults(
  { server }: TaskDeps,
  { run, stage, seen, waitMs = 0 }: Parameters<TfMainActivities['tfTaskResults']>[0],
): Promise<TaskResult[]> {
  if (seen === undefined) return server.results(run, stage).then(({ results }) => results);
  const deadline = Date.now() + waitMs;
  return withHeartbeats(async (signal) => {
    for (;;) {
      const left = Math.max(deadline - Date.now(), 0);
      const wait = Math.min(MAX_WAIT_S, Math.ceil(left / 1000));
      const { results } = await server.results(run, stage, { seen, wait });
      if (taskDigest(results) !== seen || Date.now() >= deadline || signal.aborted) return results;
    }
  });
}
