/** A workflow that stands where a run stands: it starts one workflow of its own, under an id that it is given. */
import { executeChild } from '@temporalio/workflow';

/** What is started. */
export interface ChildToStart {
  type: string;
  workflowId: string;
  taskQueue: string;
  input: unknown;
}

/** @returns the result of what was started */
export async function parentOfTasks({ type, workflowId, taskQueue, input }: ChildToStart): Promise<unknown> {
  return executeChild(type, { workflowId, taskQueue, args: [input] });
}
