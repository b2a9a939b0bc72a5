import {
  CancellationScope,
  ChildWorkflowCancellationType,
  ChildWorkflowFailure,
  isCancellation,
  ParentClosePolicy,
  startChild,
} from '@temporalio/workflow';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import { cutSummary } from '../core/text.js';
import { recordActivities } from './activities.js';
import { TF_WORKFLOWS } from './contract.js';
import type { TfOperationInput } from './contract.js';
import type { OperationEndNews, OperationNews } from './contract-activities.js';
import type { tfOperation } from './operation.js';

/** How long one look at a record waits for something new. */
const RECORD_WAIT_MS = 30_000;

/**
 * Has an operation carried out by a workflow of its own, which outlives the one that asks. Where that one runs already, as
 * after a reset, or was ended from outside, the record is followed instead (T16.3).
 *
 * @param told called with what the record says; the workflow of the operation tells its run by signals
 * @throws CancelledFailure when the current scope is cancelled and nothing was begun
 */
export async function followOperation(
  workflowId: string,
  input: TfOperationInput,
  told: (news: OperationNews) => void,
): Promise<OperationEndNews> {
  try {
    const child = await startChild<typeof tfOperation>(TF_WORKFLOWS.operation, {
      workflowId,
      args: [input],
      parentClosePolicy: ParentClosePolicy.ABANDON,
      // What was begun when a cancel came is told by its end.
      cancellationType: ChildWorkflowCancellationType.WAIT_CANCELLATION_COMPLETED,
      staticSummary: cutSummary(input.operation),
    });
    return await child.result();
  } catch (error) {
    if (isCancellation(error) && CancellationScope.current().consideredCancelled) throw error;
    const mayGoOn =
      error instanceof WorkflowExecutionAlreadyStartedError || error instanceof ChildWorkflowFailure;
    if (!mayGoOn) throw error;
  }
  return CancellationScope.nonCancellable(() => followRecord(input, told));
}

/** Follows what the server says of an operation, to its end. */
export async function followRecord(
  input: TfOperationInput,
  told: (news: OperationNews) => void,
): Promise<OperationEndNews> {
  const { run, operation, place } = input;
  let revision = 0;
  for (;;) {
    const { tfWatchRecord } = recordActivities(input, RECORD_WAIT_MS);
    const news = await tfWatchRecord({ run, operation, revision, place, waitMs: RECORD_WAIT_MS });
    if (news.end !== undefined) return news.end;
    ({ revision } = news);
    told(news);
  }
}
