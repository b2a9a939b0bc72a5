import { ApplicationFailure, workflowInfo } from '@temporalio/workflow';
import { childIds, workspaceIdPrefix } from './contract.js';
import type { TfNotifyInput, TfOperationInput, TfSettleInput, TfTaskStageInput } from './contract.js';

/**
 * Ends a workflow at once that was not started by the one that it claims to belong to. It keeps what is started by hand from
 * doing anything; what somebody does who runs workflows of his own is refused by the server (T2.6).
 *
 * @throws ApplicationFailure `NotSealed`
 */
function checkOrigin(isOf: (parent: string) => boolean, ownId: string): void {
  const { workflowId, namespace, parent } = workflowInfo();
  const isOwn =
    parent !== undefined && parent.namespace === namespace && isOf(parent.workflowId) && workflowId === ownId;
  if (isOwn) return;
  throw ApplicationFailure.nonRetryable(
    'it was not started by its run: nothing was done; look who may start workflows in this namespace of Temporal',
    'NotSealed',
  );
}

const SETTLE = '/settle';

/** Of an operation: its run, or what settles that. */
export function checkOperationOrigin({ parent, operation, run }: TfOperationInput): void {
  const ofRun = parent.endsWith(SETTLE) ? parent.slice(0, -SETTLE.length) : parent;
  checkOrigin((id) => id === parent, `${ofRun}/${operation.slice(run.length + 1)}`);
}

/** Of the tasks of a stage. */
export function checkTasksOrigin({ parent, stage }: TfTaskStageInput): void {
  checkOrigin((id) => id === parent, childIds.tasks(parent, stage));
}

/** Of a notification. */
export function checkNotifyOrigin({ parent, event, about }: TfNotifyInput): void {
  checkOrigin((id) => id === parent, childIds.notify(parent, event, about));
}

/** Of what settles a run: its workspace. */
export function checkSettleOrigin({ cluster, workspace, closed }: TfSettleInput): void {
  const { namespace, name, uid } = workspace;
  const ofWorkspace = `${workspaceIdPrefix(cluster)}${namespace}/${name}/${uid.slice(0, 8)}/`;
  checkOrigin((id) => id.startsWith(ofWorkspace), childIds.settle(closed.workflowId));
}
