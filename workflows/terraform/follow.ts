import {
  CancellationScope,
  ChildWorkflowCancellationType,
  ChildWorkflowFailure,
  isCancellation,
  ParentClosePolicy,
  startChild,
} from '@temporalio/workflow';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import { truncateSummary } from '../core/text.js';
import { recordActivities } from './activities.js';
import { TF_WORKFLOWS } from './contract.js';
import type { TfOperationInput } from './contract.js';
import type { OperationEndUpdate, OperationUpdate } from './contract/activities.js';
import type { tfOperation } from './operation/operation.js';
import { fitChildId } from './child-id.js';

/** How long one poll of a record waits for a change. */
const RECORD_WAIT_MS = 30_000;

/**
 * Runs an operation in a child workflow that outlives its parent. If that workflow is already running, as after a
 * reset, or was closed externally, follows the operation's record instead (T16.3).
 *
 * @param onUpdate called with updates from the record; the child workflow reports to its run by signal instead
 * @throws CancelledFailure if the current scope is cancelled before the operation starts
 */
export async function followOperation(
  workflowId: string,
  input: TfOperationInput,
  onUpdate: (update: OperationUpdate) => void,
): Promise<OperationEndUpdate> {
  try {
    const child = await startChild<typeof tfOperation>(TF_WORKFLOWS.operation, {
      workflowId: fitChildId(workflowId),
      args: [input],
      parentClosePolicy: ParentClosePolicy.ABANDON,
      // The child's result shows whether the operation had started when the cancellation arrived.
      cancellationType: ChildWorkflowCancellationType.WAIT_CANCELLATION_COMPLETED,
      staticSummary: truncateSummary(input.operation),
    });
    return await child.result();
  } catch (error) {
    if (isCancellation(error) && CancellationScope.current().consideredCancelled) throw error;
    const canFollowRecord =
      error instanceof WorkflowExecutionAlreadyStartedError || error instanceof ChildWorkflowFailure;
    if (!canFollowRecord) throw error;
  }
  return CancellationScope.nonCancellable(() => followRecord(input, onUpdate));
}

/** Polls the server's record of an operation until the operation ends. */
export async function followRecord(
  input: TfOperationInput,
  onUpdate: (update: OperationUpdate) => void,
): Promise<OperationEndUpdate> {
  const { run, operation, place } = input;
  let revision = 0;
  for (;;) {
    const { tfWatchRecord } = recordActivities(input, RECORD_WAIT_MS);
    const update = await tfWatchRecord({ run, operation, revision, place, waitMs: RECORD_WAIT_MS });
    if (update.end !== undefined) return update.end;
    ({ revision } = update);
    onUpdate(update);
  }
}
