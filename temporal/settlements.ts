/** Settles the actions of stages that were terminated together with their run. */
import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { isSameWorkflowQueue } from '../api/core/release.js';
import { taskQueues } from '../workflows/core/contract.js';
import { QUERIES, settlementWorkflowId, WORKFLOW_TYPES } from '../workflows/plan/contract.js';
import type { SettlementInput } from '../workflows/plan/contract.js';
import type { SettledAction } from '../workflows/plan/contract/updates.js';
import { isTemporalServiceError, startWorkflowOnce } from './calls.js';
import type { TemporalCall } from './calls.js';
import { readWorkflowInput } from './run-input.js';
import { findFailingTask, findWaitingTask } from './pending-tasks.js';
import type { WaitingTask } from './pending-tasks.js';

export type SettlementState =
  /** No settlement has been started. */
  | { kind: 'none' }
  /** A workflow that the bridge did not start has the settlement's ID. */
  | { kind: 'foreign' }
  | {
      kind: 'open';
      /** Whether a worker responded to the query. */
      isAnswered: boolean;
      /** What the settlement is waiting for, as reported by the worker. */
      waitsFor?: string;
      /** The task that has waited longest for a worker. */
      waiting?: WaitingTask;
    }
  /** The settlement closed without a result, or workers cannot execute it. */
  | { kind: 'failed'; message: string }
  | { kind: 'ended'; settled: SettledAction[] };

/** Starts and inspects stage settlements, identified by the stage's workflow ID. */
export interface Settlements {
  /**
   * Starts a settlement. Idempotent: a stage is settled only once.
   *
   * @param options.replaces terminates the foreign workflow that has the settlement's ID
   */
  start(input: SettlementInput, options?: { replaces?: boolean }): Promise<void>;
  /** @param verify checks that the bridge requested a settlement with this input */
  getState(
    stage: { cluster: string; workflowId: string },
    verify: (input: SettlementInput) => Promise<boolean>,
  ): Promise<SettlementState>;
}

const QUERY_TIMEOUT_MS = 2_000;

export function createSettlements(client: Client, call: TemporalCall): Settlements {
  /** Undefined if no worker responds. */
  async function queryWaitsFor(workflowId: string): Promise<{ waitsFor?: string } | undefined> {
    try {
      const waitsFor = await call(
        () => client.workflow.getHandle(workflowId).query<string | null | undefined>(QUERIES.waitsFor),
        QUERY_TIMEOUT_MS,
      );
      return typeof waitsFor === 'string' ? { waitsFor } : {};
    } catch (error) {
      if (isTemporalServiceError(error)) return undefined;
      throw error;
    }
  }

  return {
    async start(input, { replaces = false } = {}) {
      const options = {
        workflowId: settlementWorkflowId(input.workflowId),
        taskQueue: taskQueues(input.cluster).worker,
        args: [input],
        staticSummary: 'settles the unfinished actions of a terminated stage',
      };
      if (!replaces) await startWorkflowOnce(client, call, WORKFLOW_TYPES.stageSettlement, options);
      else
        await call(() =>
          client.workflow.start(WORKFLOW_TYPES.stageSettlement, {
            ...options,
            workflowIdReusePolicy: 'ALLOW_DUPLICATE',
            workflowIdConflictPolicy: 'TERMINATE_EXISTING',
          }),
        );
    },
    async getState(stage, verify) {
      const workflowId = settlementWorkflowId(stage.workflowId);
      try {
        const { raw, runId, status, taskQueue, type } = await call(() =>
          client.workflow.getHandle(workflowId).describe(),
        );
        const handle = client.workflow.getHandle(workflowId, runId);
        const isOfType =
          type === WORKFLOW_TYPES.stageSettlement &&
          isSameWorkflowQueue(taskQueue, taskQueues(stage.cluster).worker);
        const input = isOfType
          ? await readWorkflowInput<SettlementInput>(client, { workflowId, runId })
          : undefined;
        if (input?.workflowId !== stage.workflowId || !(await verify(input))) return { kind: 'foreign' };
        if (status.name === 'COMPLETED')
          return { kind: 'ended', settled: (await call(() => handle.result())) as SettledAction[] };
        if (status.name !== 'RUNNING')
          return { kind: 'failed', message: `its settlement "${workflowId}" is ${status.name}` };
        const failing = await call(() => findFailingTask(client, workflowId, raw));
        if (failing !== undefined) return { kind: 'failed', message: failing.message };
        const waiting = findWaitingTask(raw);
        const answer = await queryWaitsFor(workflowId);
        return {
          kind: 'open',
          isAnswered: answer !== undefined,
          ...answer,
          ...(waiting !== undefined && { waiting }),
        };
      } catch (error) {
        if (error instanceof WorkflowNotFoundError) return { kind: 'none' };
        throw error;
      }
    },
  };
}
