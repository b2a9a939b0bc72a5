/** Activities of run tasks and notifications (T10, T11). */
import { taskDigest } from '../../../api/terraform/task-digest.js';
import type { TaskResult } from '../../../workflows/terraform/contract.js';
import type { TfMainActivities } from '../../../workflows/terraform/contract-activities.js';
import type { TfPingActivities } from '../../../workflows/terraform/contract-ping.js';
import { deliver } from '../notify/deliver.js';
import { askServer } from '../refusals.js';
import { withHeartbeats } from '../watch.js';
import { pingTask } from './ping.js';
import { sendTask, type TaskDeps } from './send.js';

/** Makes them. */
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

/** Refusals of tasks that no other try will change: there is no such task, or it is not its time. */
const FINAL: ReadonlySet<string> = new Set(['NotStored', 'NoPermit']);

/** What the server refuses for good is not asked again. */
const asked = <T>(work: Promise<T>): Promise<T> => askServer(work, FINAL);

/** Longest time that one request waits: somebody may have cancelled meanwhile. */
const MAX_WAIT_S = 10;

/** Results of a stage; where some are known, once there are others, or the time is over. */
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
