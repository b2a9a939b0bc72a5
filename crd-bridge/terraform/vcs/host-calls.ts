/** Lets a worker call a git host, and verifies the result (T24.8). */
import { isObject } from '../../../api/core/json.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import { shortenWorkflowId } from '../../../workflows/core/contract-ids.js';
import { VCS_WORKFLOW } from '../../../workflows/terraform/contract/vcs.js';
import type { TfVcsInput, VcsResult, VcsTask } from '../../../workflows/terraform/contract/vcs.js';
import { resolveWorkspaceAccount } from '../kinds/account.js';
import type { IacDeps } from '../types.js';

type CallDeps = Pick<IacDeps, 'cluster' | 'now' | 'sealer' | 'settings' | 'workflows'>;
type Owner = Pick<Workspace, 'metadata'>;

export interface RunningCall {
  kind: 'running';
  /** When to ask again. */
  requeueMs: number;
  /** Why the call takes long, once it does. */
  problem?: string;
}

const SLOW_MS = 60_000;
const REQUEUE = { minMs: 250, maxMs: 15_000 };

/**
 * Returns the fields that all tasks have. Replicas derive the same ID from the same status, so they share one call.
 *
 * @param owner the object whose status records the call
 * @param call distinguishes the calls of that object
 */
export function buildTaskBase(
  { cluster, settings }: CallDeps,
  workspace: Workspace,
  { owner: { metadata }, call }: { owner: Owner; call: string },
): Pick<VcsTask, 'id' | 'namespace' | 'workspaceName' | 'account'> {
  const { namespace = '', name, uid = '' } = metadata;
  return {
    id: shortenWorkflowId(`tfvcs/${cluster}/${namespace}/${name}/${uid.slice(0, 8)}/${call}`),
    namespace,
    workspaceName: workspace.metadata.name,
    account: resolveWorkspaceAccount(workspace.spec, settings),
  };
}

/** Starts the call unless it has been started, and returns its result once it has one. */
export async function callGitHost(
  deps: CallDeps,
  { metadata: { namespace = '', name, uid = '' } }: Owner,
  task: VcsTask,
): Promise<VcsResult | RunningCall> {
  const { cluster, sealer, workflows } = deps;
  const workflowId = task.id;
  const found = await workflows.describe(workflowId);
  if (found === undefined) {
    const input: TfVcsInput = { cluster, task, seal: sealer.seal('vcs', { task }) };
    const taskQueue = taskQueues(cluster).worker;
    await workflows.start({
      type: VCS_WORKFLOW,
      workflowId,
      taskQueue,
      input,
      memo: { namespace, name, uid },
    });
    return { kind: 'running', requeueMs: REQUEUE.minMs };
  }
  if (found.state === 'Running') {
    const ageMs = deps.now().getTime() - found.startTime.getTime();
    const slow = `workflow ${workflowId} has been running since ${found.startTime.toISOString()}; check the workers and the git host`;
    const problem = found.failingActivity ?? (ageMs > SLOW_MS ? slow : undefined);
    const requeueMs = Math.min(Math.max(ageMs / 4, REQUEUE.minMs), REQUEUE.maxMs);
    return { kind: 'running', requeueMs, ...(problem !== undefined && { problem }) };
  }
  const sealed = found.state === 'Completed' ? await workflows.result(workflowId) : undefined;
  const { result, seal } = isObject(sealed) ? sealed : { result: null, seal: undefined };
  if ((await sealer.verify('vcs', { id: workflowId, result }, seal)).kind === 'sealed')
    return result as VcsResult;
  const message = `workflow ${workflowId} ended without a result from a worker; see its history for the cause`;
  return { kind: 'refused', reason: 'NoResult', message };
}
