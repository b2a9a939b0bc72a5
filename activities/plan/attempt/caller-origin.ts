/**
 * Verifies that Drover's own workflow code has scheduled an activity (S6.20). Any Temporal client can read a sealed task
 * and start a workflow under one of the run's unused IDs, but only Drover's code keeps the order of the actions and
 * waits for approvals.
 */
import { isGrpcServiceError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { LRUCache } from 'lru-cache';
import { SERVED_REVISIONS } from '../../../api/core/release.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import { WORKFLOW_TYPES } from '../../../workflows/plan/contract.js';

interface WorkflowRun {
  workflowId: string;
  runId: string;
}

/** @throws if Temporal does not answer */
export type CallerCheck = (caller: WorkflowRun, cluster: string) => Promise<boolean>;

/** These properties of a run never change. */
interface Origin {
  type: string;
  taskQueue: string;
  parent: WorkflowRun | undefined;
}

const MAX_CACHED_RUNS = 10_000;
/** Well below an activity's heartbeat timeout. */
const DEADLINE_MS = 5_000;
const GRPC_NOT_FOUND = 5;

export function createCallerCheck(client: Client): CallerCheck {
  const origins = new LRUCache<string, Origin>({ max: MAX_CACHED_RUNS });

  /** Returns the origin of a run that Drover's workers execute. Only they may poll these task queues. */
  async function findOwn(run: WorkflowRun, cluster: string): Promise<Origin | undefined> {
    const origin = origins.get(run.runId) ?? (await readOrigin(client, run));
    if (origin === undefined) return undefined;
    origins.set(run.runId, origin);
    const isOwn = SERVED_REVISIONS.some(
      (revision) => taskQueues(cluster, revision).worker === origin.taskQueue,
    );
    return isOwn ? origin : undefined;
  }

  return async (caller, cluster) => {
    const { type, parent } = (await findOwn(caller, cluster)) ?? {};
    // A run checks its own input against its seal, and a settlement gets its tasks from the bridge.
    if (type === WORKFLOW_TYPES.execution || type === WORKFLOW_TYPES.stageSettlement) return true;
    // No seal covers the input of a stage, so it must come from a run. The stage checks that run's ID.
    const isStage = type === WORKFLOW_TYPES.stage || type === WORKFLOW_TYPES.stageRollback;
    return (
      isStage && parent !== undefined && (await findOwn(parent, cluster))?.type === WORKFLOW_TYPES.execution
    );
  };
}

async function readOrigin(client: Client, execution: WorkflowRun): Promise<Origin | undefined> {
  try {
    const { workflowExecutionInfo: info, executionConfig } = await client.withDeadline(
      Date.now() + DEADLINE_MS,
      () =>
        client.workflowService.describeWorkflowExecution({ namespace: client.options.namespace, execution }),
    );
    const { workflowId, runId } = info?.parentExecution ?? {};
    return {
      type: info?.type?.name ?? '',
      taskQueue: executionConfig?.taskQueue?.name ?? '',
      parent: workflowId && runId ? { workflowId, runId } : undefined,
    };
  } catch (error) {
    if (isGrpcServiceError(error) && Number(error.code) === GRPC_NOT_FOUND) return undefined;
    throw error;
  }
}
