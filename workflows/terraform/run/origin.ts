import { ApplicationFailure, workflowInfo } from '@temporalio/workflow';
import { runChildWorkflowIds, workspaceIdPrefix } from '../contract.js';
import type { TfNotifyInput, TfOperationInput, TfSettleInput, TfTaskStageInput } from '../contract.js';
import { entityEpochPrefix, listWorkflowIdForms } from '../../core/contract-ids.js';

/**
 * Fails the workflow immediately unless it was started by the parent that it claims. This stops manually started
 * workflows from doing anything. Attackers who run their own workflows are rejected by the server instead (T2.6).
 *
 * @throws ApplicationFailure `NotSealed`
 */
function checkOrigin(isExpectedParent: (parent: string) => boolean, ownId: string): void {
  const { workflowId, namespace, parent } = workflowInfo();
  const isOwn =
    parent !== undefined &&
    parent.namespace === namespace &&
    isExpectedParent(parent.workflowId) &&
    listWorkflowIdForms(ownId).includes(workflowId);
  if (isOwn) return;
  throw ApplicationFailure.nonRetryable(
    'this workflow was not started by its run and did nothing; check who may start workflows in this Temporal namespace',
    'NotSealed',
  );
}

const SETTLE = '/settle';

/** An operation's parent must be its run, or the workflow that settles that run. */
export function checkOperationOrigin({ parent, settledRun, operation, run }: TfOperationInput): void {
  // An earlier release did not set `settledRun`, and did not shorten the parent's ID either.
  const runWorkflowId = settledRun ?? (parent.endsWith(SETTLE) ? parent.slice(0, -SETTLE.length) : parent);
  const parents = [runWorkflowId, ...listWorkflowIdForms(runChildWorkflowIds.settle(runWorkflowId))];
  checkOrigin(
    (id) => id === parent && parents.includes(id),
    `${runWorkflowId}/${operation.slice(run.length + 1)}`,
  );
}

export function checkTasksOrigin({ parent, stage }: TfTaskStageInput): void {
  checkOrigin((id) => id === parent, runChildWorkflowIds.tasks(parent, stage));
}

export function checkNotifyOrigin({ parent, event, about }: TfNotifyInput): void {
  checkOrigin((id) => id === parent, runChildWorkflowIds.notify(parent, event, about));
}

/** A settle workflow's parent must be its workspace. */
export function checkSettleOrigin({ cluster, workspace, closed }: TfSettleInput): void {
  const workspacePrefix = entityEpochPrefix(workspaceIdPrefix(cluster), workspace);
  checkOrigin((id) => id.startsWith(workspacePrefix), runChildWorkflowIds.settle(closed.workflowId));
}
