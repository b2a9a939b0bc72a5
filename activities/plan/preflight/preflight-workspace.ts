import { renderString } from '../../../api/plan/template/render.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { KubeError } from '../../../kube/error.js';
import {
  rewordFinding,
  softenedFinding,
  acceptedFinding,
  untriedFinding,
  warningFinding,
} from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import { describeWorkspaceBlocker } from '../../../api/terraform/blockers.js';
import type { VariableSpec } from '../../../api/terraform/schema/common.js';
import { STAND_IN } from '../../../api/plan/forecast/planned-steps.js';
import { errorMessage } from '../../../api/core/errors.js';

/** Tries what a run with these variables would read. With `onlySure`, it sends no request. */
export type WorkspaceInspector = (
  workspace: Workspace,
  variables: readonly VariableSpec[],
  signal: AbortSignal,
  options?: { onlySure: boolean },
) => Promise<PreflightFinding[]>;

/**
 * Preflight check for a Terraform action: whether its workspace exists and can accept a run.
 *
 * @param readiness also warns of waits, and looks at the workspace's inputs (T14.8)
 */
export async function preflightWorkspace(
  attempt: Attempt,
  readiness?: { inspect?: WorkspaceInspector | undefined },
): Promise<PreflightFinding[]> {
  const { action, scope, task, kube, identity } = attempt;
  const name = renderString(action.terraform?.workspaceRef.name ?? '', scope);
  const { namespace } = task.run;
  const what = `workspace "${namespace}/${name}"`;
  let found: Workspace | undefined;
  try {
    found = await kube.get<Workspace>({ apiVersion: TERRAFORM_API, kind: 'Workspace', namespace, name });
  } catch (error) {
    // The bridge creates the run, so the plan's service account does not need this permission.
    if (error instanceof KubeError && error.code === 403)
      return [
        untriedFinding(`${identity} is not permitted to read ${what}; a run does not need that permission`),
      ];
    throw error;
  }
  if (found === undefined) {
    const message = `${what}, referenced by terraform.workspaceRef, does not exist; create it, or correct the name`;
    return [{ level: 'problem', reason: 'WorkspaceNotFound', message }];
  }
  const refusal = checkAcceptsRun(found, attempt, what);
  if (refusal !== undefined) return [refusal];
  const wait = describeWait(found, action.terraform?.runType !== 'plan_only');
  if (readiness === undefined)
    return [acceptedFinding(`${what} is ready${wait === undefined ? '' : `; ${wait}`}`)];
  const inputs = await inspectInputs(found, attempt, readiness.inspect);
  const findings = [
    ...inputs.map((finding) => ({
      ...rewordFinding(finding, `${what}: ${finding.message}`),
      // A destroy goes on despite its variables.
      isSure: finding.isSure === true && action.terraform?.isDestroy !== true,
    })),
    ...(wait === undefined
      ? []
      : [warningFinding('notChecked', 'WorkspaceWaits', `${what} is ready; ${wait}`)]),
  ];
  return findings.length === 0 ? [acceptedFinding(`${what} is ready`)] : findings;
}

function checkAcceptsRun(
  { metadata, spec, status }: Workspace,
  { action }: Attempt,
  what: string,
): PreflightFinding | undefined {
  if (metadata.deletionTimestamp !== undefined && action.terraform?.isDestroy !== true)
    return { level: 'problem', reason: 'WorkspaceDeleted', message: `${what} is being deleted` };
  if (spec.planOnly === true && action.terraform?.runType !== 'plan_only')
    return {
      level: 'problem',
      reason: 'PlanOnly',
      message: `${what} has planOnly set, so nothing can be applied`,
    };
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready?.status === 'True') return undefined;
  const why = ready === undefined ? 'it has not been reconciled yet' : `${ready.reason}: ${ready.message}`;
  return softenedFinding('notChecked', 'WorkspaceWaits', {
    reason: ready?.reason ?? 'NotReady',
    message: `${what} is not ready: ${why}`,
  });
}

async function inspectInputs(
  workspace: Workspace,
  { action, scope, signal }: Attempt,
  inspect: WorkspaceInspector | undefined,
): Promise<PreflightFinding[]> {
  if (inspect === undefined) return [untriedFinding('this worker does not serve Terraform runs')];
  const variables = (action.terraform?.variables ?? [])
    .map((variable) => ({
      ...variable,
      key: renderString(variable.key, { ...scope, outputStandIn: STAND_IN }),
    }))
    .filter(({ key }) => !key.includes(STAND_IN));
  const findings = await inspect(workspace, variables, signal).catch((error: unknown) => [
    untriedFinding(`its inputs could not be read: ${errorMessage(error)}`),
  ]);
  const vcs = workspace.status?.conditions?.find(({ type }) => type === 'VcsReady');
  return vcs?.status === 'False' && !findings.some(({ reason }) => reason === 'FetchFailed')
    ? [...findings, softenedFinding('notChecked', 'FetchFailed', vcs)]
    : findings;
}

function describeWait(workspace: Workspace, applies: boolean): string | undefined {
  const { spec, status } = workspace;
  const blocker = describeWorkspaceBlocker(workspace, { applies });
  if (blocker !== undefined) return `its run will wait ${blocker}`;
  if (!applies) return undefined;
  if (spec.autoApply !== true) return 'its plan will wait for an approval';
  if (spec.overrideBackend === true && (status?.stateVersion?.resourceCount ?? 0) === 0)
    return 'its plan will wait for the acknowledgment EmptyState';
  if ((status?.inDoubt ?? []).length > 0) return 'its plan may wait for the acknowledgment InDoubt';
  if (status?.keptVariables?.some(({ disputedBy }) => disputedBy !== undefined) === true)
    return 'its plan may wait for the acknowledgment KeptVariable';
  return spec.maxAutoDestroy === undefined
    ? undefined
    : `its plan will wait for an acknowledgment if it destroys more than ${spec.maxAutoDestroy} (spec.maxAutoDestroy)`;
}
