/** Stands in for a run's workflow: starts one child workflow with the given ID. */
import { executeChild } from '@temporalio/workflow';

export interface ChildToStart {
  type: string;
  workflowId: string;
  taskQueue: string;
  input: unknown;
}

/** @returns the child's result */
export async function parentOfTasks({ type, workflowId, taskQueue, input }: ChildToStart): Promise<unknown> {
  return executeChild(type, { workflowId, taskQueue, args: [input] });
}
