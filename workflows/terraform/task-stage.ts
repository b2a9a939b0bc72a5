import {
  CancellationScope,
  condition,
  defineSignal,
  getExternalWorkflowHandle,
  isCancellation,
  patched,
  setHandler,
} from '@temporalio/workflow';
import { taskDigest } from '../../api/terraform/task-digest.js';
import { SIGNALS } from '../core/contract.js';
import { outwardActivities, serverActivities, taskActivities } from './activities.js';
import { TF_SIGNALS } from './contract.js';
import { checkTasksOrigin } from './origin.js';
import type { TaskResult, TaskStage, TfTaskStageInput, TfTimes } from './contract.js';

const tasksSignal = defineSignal<[TaskResult[]]>(TF_SIGNALS.tasks);

/** Whether a task has reached a final status. */
export const isFinal = ({ status }: TaskResult): boolean => status !== 'pending' && status !== 'running';

/**
 * Calls all tasks of one stage in parallel, and waits for their results. The server decides when a task has timed out
 * (T10.5). Cancellation ends the tasks that have no result yet.
 */
export async function tfTaskStage(input: TfTaskStageInput): Promise<TaskResult[]> {
  checkTasksOrigin(input);
  const { run, stage, tasks } = input;
  const parent = getExternalWorkflowHandle(input.parent);
  let looks = 0;
  setHandler(defineSignal(SIGNALS.look), () => {
    looks += 1;
  });
  try {
    await Promise.all(
      tasks.map(({ name }) =>
        outwardActivities(input, `call ${name}`).tfSendTask({ run, stage, task: name }),
      ),
    );
    return await awaitTasks(input, {
      looks: () => looks,
      // The run may have ended in the meantime, in which case it needs no report.
      tell: (results) => void parent.signal(tasksSignal, results).catch(() => undefined),
    });
  } catch (error) {
    if (!isCancellation(error)) throw error;
    return await CancellationScope.nonCancellable(() =>
      serverActivities(input, 'cancel tasks').tfCancelTasks({ run, stage }),
    );
  }
}

/** Patch: long-poll for a stage's results. Runs from earlier builds poll on a timer. */
const HEARS_RESULTS = 'hears-task-results';

interface AskedStage {
  cluster: string;
  run: string;
  stage: TaskStage;
  times: TfTimes;
}
interface Watching {
  looks: () => number;
  /** Called when the results change. */
  tell: (results: TaskResult[]) => void;
}

/** Waits until all results of a stage are final. Changes are received immediately. */
export async function awaitTasks(input: AskedStage, watching: Watching): Promise<TaskResult[]> {
  if (!patched(HEARS_RESULTS)) return pollTasks(input, watching);
  const { cluster, run, stage, times } = input;
  const waitMs = times.maxTaskPoll;
  let seen: string | undefined;
  for (;;) {
    const { tfTaskResults } = taskActivities({ cluster }, waitMs);
    const results = await tfTaskResults({ run, stage, ...(seen !== undefined && { seen, waitMs }) });
    if (results.every(isFinal)) return results;
    const digest = taskDigest(results);
    if (digest !== seen) watching.tell(results);
    seen = digest;
  }
}

/** Polls the results of a stage until all are final. The interval grows, and is reset after each change. */
async function pollTasks(
  { cluster, run, stage, times }: AskedStage,
  { looks, tell }: Watching,
): Promise<TaskResult[]> {
  let shown = '';
  let waitMs = times.taskPoll;
  for (;;) {
    const seen = looks();
    const results = await taskActivities({ cluster }, 0).tfTaskResults({ run, stage });
    if (results.every(isFinal)) return results;
    const next = JSON.stringify(results);
    if (next !== shown) {
      shown = next;
      waitMs = times.taskPoll;
      tell(results);
    }
    await condition(() => looks() > seen, waitMs, { summary: 'waiting for task results' });
    waitMs = Math.min(waitMs * 2, times.maxTaskPoll);
  }
}
