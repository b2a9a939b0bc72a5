import {
  CancellationScope,
  condition,
  defineSignal,
  getExternalWorkflowHandle,
  isCancellation,
  setHandler,
} from '@temporalio/workflow';
import { taskDigest } from '../../api/terraform/task-digest.js';
import { SIGNALS } from '../core/contract.js';
import { isPatched } from '../core/patches.js';
import { outboundCallActivities, serverActivities, taskActivities } from './activities.js';
import { TF_SIGNALS } from './contract.js';
import { checkTasksOrigin } from './run/origin.js';
import type { TaskResult, TaskStage, TfTaskStageInput, TfTimes } from './contract.js';

const tasksSignal = defineSignal<[TaskResult[]]>(TF_SIGNALS.tasks);

/** Whether a task has reached a final status. */
export const isTaskFinal = ({ status }: TaskResult): boolean => status !== 'pending' && status !== 'running';

/**
 * Calls all tasks of one stage in parallel, and waits for their results. The server decides when a task has timed out
 * (T10.5). Cancellation ends the tasks that have no result yet.
 */
export async function tfTaskStage(input: TfTaskStageInput): Promise<TaskResult[]> {
  checkTasksOrigin(input);
  const { run, stage, tasks } = input;
  const parent = getExternalWorkflowHandle(input.parent);
  let refreshCount = 0;
  setHandler(defineSignal(SIGNALS.look), () => {
    refreshCount += 1;
  });
  try {
    await Promise.all(
      tasks.map(({ name }) =>
        outboundCallActivities(input, `call ${name}`).tfSendTask({ run, stage, task: name }),
      ),
    );
    return await awaitTaskResults(input, {
      refreshCount: () => refreshCount,
      // The run may have ended in the meantime, in which case it needs no report.
      onResults: (results) => void parent.signal(tasksSignal, results).catch(() => undefined),
    });
  } catch (error) {
    if (!isCancellation(error)) throw error;
    return await CancellationScope.nonCancellable(() =>
      serverActivities(input, 'cancel tasks').tfCancelTasks({ run, stage }),
    );
  }
}

interface StageRef {
  cluster: string;
  run: string;
  stage: TaskStage;
  times: TfTimes;
}
interface ResultObserver {
  refreshCount: () => number;
  /** Called when the results change. */
  onResults: (results: TaskResult[]) => void;
}

/** Waits until all results of a stage are final. Changes are received immediately. */
export async function awaitTaskResults(input: StageRef, observer: ResultObserver): Promise<TaskResult[]> {
  if (!isPatched('hears-task-results')) return pollTasks(input, observer);
  const { cluster, run, stage, times } = input;
  const waitMs = times.maxTaskPoll;
  let seen: string | undefined;
  for (;;) {
    const { tfTaskResults } = taskActivities({ cluster }, waitMs);
    const results = await tfTaskResults({ run, stage, ...(seen !== undefined && { seen, waitMs }) });
    if (results.every(isTaskFinal)) return results;
    const digest = taskDigest(results);
    if (digest !== seen) observer.onResults(results);
    seen = digest;
  }
}

/** Polls the results of a stage until all are final. The interval grows, and is reset after each change. */
async function pollTasks(
  { cluster, run, stage, times }: StageRef,
  { refreshCount, onResults }: ResultObserver,
): Promise<TaskResult[]> {
  let lastResults = '';
  let waitMs = times.taskPoll;
  for (;;) {
    const seen = refreshCount();
    const results = await taskActivities({ cluster }, 0).tfTaskResults({ run, stage });
    if (results.every(isTaskFinal)) return results;
    const next = JSON.stringify(results);
    if (next !== lastResults) {
      lastResults = next;
      waitMs = times.taskPoll;
      onResults(results);
    }
    await condition(() => refreshCount() > seen, waitMs, { summary: 'waiting for task results' });
    waitMs = Math.min(waitMs * 2, times.maxTaskPoll);
  }
}
