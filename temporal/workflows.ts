/** A handle on workflows of any type, for the Temporal calls that all controllers need. */
import { WorkflowNotFoundError, WorkflowUpdateFailedError, WorkflowUpdateStage } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import type { ObjectRef } from '../workflows/core/contract.js';
import { createTemporalCall, ignoreWorkflowNotFound, startWorkflowOnce, sendIfRunning } from './calls.js';
import { findFailingActivity, findStallCause } from './pending-tasks.js';
import { readWorkflowInput } from './run-input.js';
import type { SignalResult, StartResult } from './calls.js';

/** A workflow as Temporal describes it. */
export interface WorkflowDescription {
  /** The current run. */
  runId: string;
  /** The first run of the chain. Continue-as-new and resets do not change it. */
  firstRunId: string;
  /** Why the workflow is stalled although it is open and has a worker. */
  stallCause?: string | undefined;
  /** Describes an activity that keeps failing. */
  failingActivity?: string | undefined;
  state: 'Running' | 'Completed' | 'Closed';
  type: string;
  taskQueue: string;
  startTime: Date;
  closeTime?: Date;
}

export type UpdateResult =
  | { kind: 'accepted' }
  /** The workflow has no such Update handler, or rejected the Update. */
  | { kind: 'failed'; message: string }
  | { kind: 'notRunning' };

/** Starts, inspects and signals workflows. Methods throw the Temporal client's errors if Temporal is unreachable. */
export interface Workflows {
  /** Starts a workflow. Idempotent by workflow ID: a running or closed workflow is not started again. */
  start(request: {
    type: string;
    workflowId: string;
    taskQueue: string;
    input: unknown;
    memo: ObjectRef;
    /** One line for the Web UI. */
    summary?: string;
    /** Search attributes of type Keyword; they must be registered. */
    attributes?: Record<string, string>;
    /** Temporal ends the workflow after this time, also if no worker has picked it up. */
    timeoutMs?: number;
  }): Promise<StartResult>;
  /**
   * Strongly consistent. Undefined if the workflow is not found, which includes workflows deleted by retention.
   *
   * @param runId defaults to the latest run of the workflow ID
   */
  describe(workflowId: string, runId?: string): Promise<WorkflowDescription | undefined>;
  signal(workflowId: string, name: string, argument?: unknown): Promise<SignalResult>;
  /**
   * Sends an Update and waits until it is accepted, which records it in the history. Idempotent by Update ID. Rejects
   * if no worker picks it up in time.
   */
  update(workflowId: string, update: { id: string; name: string; argument: unknown }): Promise<UpdateResult>;
  /** Sends an Update and waits for its result. Rejects if the workflow is not running, refuses it, or takes too long. */
  executeUpdate(
    workflowId: string,
    update: { name: string; argument: unknown; timeoutMs: number },
  ): Promise<unknown>;
  /** The input of a run, which any client may have started. Undefined if the run is not found. */
  input(workflowId: string, runId: string): Promise<unknown>;
  /** The result of a workflow that has completed, or completes within the timeout. */
  result(workflowId: string, timeoutMs?: number): Promise<unknown>;
}

/** The caller owns the client's connection and closes it. */
export function createWorkflows(client: Client): Workflows {
  const call = createTemporalCall(client);
  return {
    start: ({ type, workflowId, taskQueue, input, memo, summary, attributes, timeoutMs }) =>
      startWorkflowOnce(client, call, type, {
        workflowId,
        taskQueue,
        args: [input],
        memo: { ...memo },
        workflowExecutionTimeout: timeoutMs,
        ...(attributes !== undefined && {
          typedSearchAttributes: Object.entries(attributes).map(([name, value]) => ({
            key: defineSearchAttributeKey(name, 'KEYWORD'),
            value,
          })),
        }),
        ...(summary !== undefined && { staticSummary: summary }),
      }),
    describe: (workflowId, runId) =>
      ignoreWorkflowNotFound(async () => {
        const found = await call(() => client.workflow.getHandle(workflowId, runId).describe());
        const { status, startTime, closeTime, raw, taskQueue, type } = found;
        return {
          runId: found.runId,
          stallCause: status.name === 'RUNNING' ? await call(() => findStallCause(client, found)) : undefined,
          failingActivity: await findFailingActivity(client, raw),
          firstRunId: raw.workflowExecutionInfo?.firstRunId ?? found.runId,
          state: status.name === 'RUNNING' ? 'Running' : status.name === 'COMPLETED' ? 'Completed' : 'Closed',
          startTime,
          taskQueue,
          type,
          ...(closeTime !== undefined && { closeTime }),
        };
      }),
    signal: (workflowId, name, argument) =>
      sendIfRunning(() => call(() => client.workflow.getHandle(workflowId).signal(name, argument))),
    async update(workflowId, { id, name, argument }) {
      try {
        const handle = client.workflow.getHandle(workflowId);
        const { ACCEPTED: waitForStage } = WorkflowUpdateStage;
        const options = { args: [argument] as [unknown], updateId: id, waitForStage };
        await call(() => handle.startUpdate<unknown, [unknown]>(name, options));
        return { kind: 'accepted' };
      } catch (error) {
        if (error instanceof WorkflowNotFoundError) return { kind: 'notRunning' };
        if (!(error instanceof WorkflowUpdateFailedError)) throw error;
        return { kind: 'failed', message: error.cause?.message ?? error.message };
      }
    },
    executeUpdate: (workflowId, { name, argument, timeoutMs }) =>
      call(
        () =>
          client.workflow.getHandle(workflowId).executeUpdate<unknown, [unknown]>(name, { args: [argument] }),
        timeoutMs,
      ),
    input: (workflowId, runId) => readWorkflowInput(client, { workflowId, runId }),
    result: (workflowId, timeoutMs) => call(() => client.workflow.getHandle(workflowId).result(), timeoutMs),
  };
}
