/** Activities for run tasks and notifications (T10, T11). */
import { taskDigest } from '../../../api/terraform/task-digest.js';
import type { TaskResult } from '../../../workflows/terraform/contract.js';
import type { TfMainActivities } from '../../../workflows/terraform/contract-activities.js';
import type { TfPingActivities } from '../../../workflows/terraform/contract-ping.js';
import { deliver } from '../notify/deliver.js';
import { askServer } from '../refusals.js';
import { withHeartbeats } from '../watch.js';
import { pingTask } from './ping.js';
import { sendTask, type TaskDeps } from './send.js';

export const createTaskActivities = (
  deps: TaskDeps,
): Pick<TfMainActivities, 'tfSendTask' | 'tfTaskResults' | 'tfCancelTasks' | 'tfDeliver'> &
  TfPingActivities => ({
  tfSendTask: (task) => asked(sendTask(deps, task)),
  tfTaskResults: (task) => asked(taskResults(deps, task)),
  tfCancelTasks: async ({ run, stage }) => (await asked(deps.server.cancel(run, stage))).results,
  tfDeliver: (delivery) => asked(deliver(deps, delivery)),
  tfPingTask: (task) => pingTask(deps, task),
});

/** Task rejections that a retry cannot fix: the task does not exist, or the run is not at its stage. */
const FINAL: ReadonlySet<string> = new Set(['NotStored', 'NoPermit']);

const asked = <T>(work: Promise<T>): Promise<T> => askServer(work, FINAL);

/** The longest wait of a single request, so that cancellation is noticed promptly. */
const MAX_WAIT_S = 10;

/** Returns the task results of a stage. If `seen` is set, waits until the results change or `waitMs` elapses. */
function taskResults(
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
