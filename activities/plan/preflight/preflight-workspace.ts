import { renderString } from '../../../api/plan/template/render.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { KubeError } from '../../../kube/error.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';

/** Preflight check for a Terraform action: whether its workspace exists and can accept a run. */
export async function preflightWorkspace(
  { action, scope, task, kube, identity }: Attempt,
  { warnsOfWaits = false } = {},
): Promise<PreflightFinding> {
  const name = renderString(action.terraform?.workspaceRef.name ?? '', scope);
  const { namespace } = task.run;
  const what = `workspace "${namespace}/${name}"`;
  let found: Workspace | undefined;
  try {
    found = await kube.get<Workspace>({ apiVersion: TERRAFORM_API, kind: 'Workspace', namespace, name });
  } catch (error) {
    // The bridge creates the run, so the plan's service account does not need this permission.
    if (error instanceof KubeError && error.code === 403)
      return untriedFinding(
        `${identity} is not permitted to read ${what}; a run does not need that permission`,
      );
    throw error;
  }
  if (found === undefined) {
    const message = `${what}, referenced by terraform.workspaceRef, does not exist; create it, or correct the name`;
    return { level: 'problem', reason: 'WorkspaceNotFound', message };
  }
  const { metadata, spec, status } = found;
  if (metadata.deletionTimestamp !== undefined && action.terraform?.isDestroy !== true)
    return { level: 'problem', reason: 'WorkspaceDeleted', message: `${what} is being deleted` };
  if (spec.planOnly === true && action.terraform?.runType !== 'plan_only')
    return {
      level: 'problem',
      reason: 'PlanOnly',
      message: `${what} has planOnly set, so nothing can be applied`,
    };
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready?.status !== 'True') {
    const why = ready === undefined ? 'it has not been reconciled yet' : `${ready.reason}: ${ready.message}`;
    return {
      level: 'warning',
      verdict: 'notChecked',
      reason: ready?.reason ?? 'NotReady',
      message: `${what} is not ready: ${why}`,
    };
  }
  const wait = describeWait(found, action.terraform?.runType !== 'plan_only');
  if (wait !== undefined && warnsOfWaits)
    return warningFinding('notChecked', 'WorkspaceWaits', `${what} is ready; ${wait}`);
  return {
    level: 'ok',
    reason: 'Accepted',
    message: `${what} is ready${wait === undefined ? '' : `; ${wait}`}`,
  };
}

function describeWait({ spec, status }: Workspace, applies: boolean): string | undefined {
  if (spec.locked === true) return 'its run will wait until it is unlocked';
  if (!applies) return undefined;
  if (status?.state === 'needs_reconcile') return 'its run will wait until an earlier apply is reconciled';
  if (spec.autoApply !== true) return 'its plan will wait for an approval';
  if (spec.overrideBackend === true && (status?.stateVersion?.resourceCount ?? 0) === 0)
    return 'its plan will wait for the acknowledgment EmptyState';
  if ((status?.inDoubt ?? []).length > 0) return 'its plan may wait for the acknowledgment InDoubt';
  return spec.maxAutoDestroy === undefined
    ? undefined
    : `its plan will wait for an acknowledgment if it destroys more than ${spec.maxAutoDestroy} (spec.maxAutoDestroy)`;
}
