/** Helpers that the workflow handles use to call Temporal. */
import { isGrpcServiceError, WorkflowNotFoundError } from '@temporalio/client';
import type { Client, WorkflowStartOptions } from '@temporalio/client';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';

export type StartResult =
  /** This call started the workflow. */
  | { kind: 'started'; runId: string }
  /** A workflow with this ID is running or has closed. An earlier call or any other client may have started it. */
  | { kind: 'exists' };

/** The result of sending a request to a workflow. */
export type SignalResult = 'accepted' | 'notRunning';

/** Runs a Temporal call with a timeout in milliseconds (default 10 s). */
export type TemporalCall = <T>(work: () => Promise<T>, timeoutMs?: number) => Promise<T>;

const CALL_TIMEOUT_MS = 10_000;

export const createTemporalCall =
  (client: Client): TemporalCall =>
  (work, timeoutMs = CALL_TIMEOUT_MS) =>
    client.withDeadline(Date.now() + timeoutMs, work);

/** Starts a workflow. Idempotent by workflow ID: a running or closed workflow is not started again. */
export async function startWorkflowOnce(
  client: Client,
  call: TemporalCall,
  type: string,
  options: WorkflowStartOptions,
): Promise<StartResult> {
  try {
    const handle = await call(() =>
      client.workflow.start(type, {
        ...options,
        workflowIdReusePolicy: 'REJECT_DUPLICATE',
        workflowIdConflictPolicy: 'FAIL',
      }),
    );
    return { kind: 'started', runId: handle.firstExecutionRunId };
  } catch (error) {
    if (error instanceof WorkflowExecutionAlreadyStartedError) return { kind: 'exists' };
    throw error;
  }
}

/** Whether an error, or its cause, is a gRPC error from the Temporal server. */
export const isTemporalServiceError = (error: unknown): boolean =>
  isGrpcServiceError(error) || isGrpcServiceError((error as Error).cause);

/** Resolves to undefined if the workflow is not found. */
export async function ignoreWorkflowNotFound<T>(work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return undefined;
    throw error;
  }
}

/** Sends a request and reports whether the workflow was still running to accept it. */
export const sendIfRunning = async (work: () => Promise<unknown>): Promise<SignalResult> =>
  (await ignoreWorkflowNotFound(async () => {
    await work();
    return 'accepted' as const;
  })) ?? 'notRunning';
