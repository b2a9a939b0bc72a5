/** A handle on workflows of all kinds: what a controller asks of Temporal, whatever its workflows do. */
import { WorkflowNotFoundError, WorkflowUpdateFailedError, WorkflowUpdateStage } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import { callsOf, orNone, startOnce, unlessGone } from './calls.js';
import { standstillOf } from './pending-tasks.js';
import { readInput } from './run-input.js';
import type { SignalResult, StartResult } from './calls.js';

/** What is kept beside a workflow in Temporal, so that its owner is known without its history. */
export interface ObjectMemo {
  namespace: string;
  name: string;
  uid: string;
}

/** What Temporal says about a workflow. */
export interface WorkflowDescription {
  /** Its present run. */
  runId: string;
  /** The run that it began with: continuing as new and a reset do not change it. */
  firstRunId: string;
  /** Why it does not go on although it is open and has a worker. */
  standstill?: string | undefined;
  state: 'Running' | 'Completed' | 'Closed';
  type: string;
  taskQueue: string;
  startTime: Date;
  closeTime?: Date;
}

/** What became of an Update. */
export type UpdateResult =
  | { kind: 'accepted' }
  /** It knows no such Update, or its code has refused it. */
  | { kind: 'failed'; message: string }
  | { kind: 'notRunning' };

/**
 * Starts, watches and signals workflows. Methods throw the client library's errors for a Temporal that is unreachable.
 *
 * Seam: Temporal Schedules that an entity owns are kept through this handle too.
 */
export interface Workflows {
  /** Starts a workflow; idempotent by its id: one that runs, or has ended, is not started again. */
  start(request: {
    type: string;
    workflowId: string;
    taskQueue: string;
    input: unknown;
    memo: ObjectMemo;
    /** One line for the Web UI. */
    summary?: string;
    /** Search attributes of type Keyword; they must be registered. */
    attributes?: Record<string, string>;
  }): Promise<StartResult>;
  /**
   * Strongly consistent. Undefined when Temporal knows no workflow of that id (any more).
   *
   * @param runId of one run of the id; absent = the newest
   */
  describe(workflowId: string, runId?: string): Promise<WorkflowDescription | undefined>;
  signal(workflowId: string, name: string, argument?: unknown): Promise<SignalResult>;
  /**
   * Asks a workflow for something by an Update, until it has taken it up: from then on it is in its history. The same id is the
   * same Update, however often it is sent. Rejects when no worker takes it in time.
   */
  update(workflowId: string, update: { id: string; name: string; argument: unknown }): Promise<UpdateResult>;
  /** What a run was given; anybody may have started it. Undefined where Temporal does not know it. */
  input(workflowId: string, runId: string): Promise<unknown>;
  /** Result of a workflow that has completed. */
  result(workflowId: string): Promise<unknown>;
}

/** A handle over a client; the caller owns and closes its connection. */
export function createWorkflows(client: Client): Workflows {
  const call = callsOf(client);
  return {
    start: ({ type, workflowId, taskQueue, input, memo, summary, attributes }) =>
      startOnce(client, call, type, {
        workflowId,
        taskQueue,
        args: [input],
        memo: { ...memo },
        ...(attributes !== undefined && {
          typedSearchAttributes: Object.entries(attributes).map(([name, value]) => ({
            key: defineSearchAttributeKey(name, 'KEYWORD'),
            value,
          })),
        }),
        ...(summary !== undefined && { staticSummary: summary }),
      }),
    describe: (workflowId, runId) =>
      orNone(async () => {
        const found = await call(() => client.workflow.getHandle(workflowId, runId).describe());
        const { status, startTime, closeTime, raw, taskQueue, type } = found;
        return {
          runId: found.runId,
          standstill: status.name === 'RUNNING' ? await call(() => standstillOf(client, found)) : undefined,
          firstRunId: raw.workflowExecutionInfo?.firstRunId ?? found.runId,
          state: status.name === 'RUNNING' ? 'Running' : status.name === 'COMPLETED' ? 'Completed' : 'Closed',
          startTime,
          taskQueue,
          type,
          ...(closeTime !== undefined && { closeTime }),
        };
      }),
    signal: (workflowId, name, argument) =>
      unlessGone(() => call(() => client.workflow.getHandle(workflowId).signal(name, argument))),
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
    input: (workflowId, runId) => readInput(client, { workflowId, runId }),
    result: (workflowId) => call(() => client.workflow.getHandle(workflowId).result()),
  };
}
