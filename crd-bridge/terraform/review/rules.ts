/** Admission rules for the Terraform kinds (T1.5 to T1.8, T3.7, T12). */
import { errorMessage } from '../../../api/core/errors.js';
import type { Problem } from '../../../api/core/problem.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { runProblems, workspaceProblems } from '../../../api/terraform/validate/spec-problems.js';
import { subjectOf } from '../../core/admission/access.js';
import {
  allowedResponse,
  forbiddenResponse,
  responseForProblems,
  applyAuthorization,
} from '../../core/admission/review.js';
import type { ReviewRequest, ReviewResponse } from '../../core/admission/review.js';
import type { KindReview } from '../../core/controller.js';
import { resolveWorkspaceAccount } from '../kinds/account.js';
import { checkWorkspaceDeletion } from '../kinds/workspace-sync.js';
import { checkRequestedAt } from '../start/checks.js';
import { findWorkspace } from '../start/find-workspace.js';
import { workspaceNotFound } from '../start/prepare.js';
import { formatCycleMessage, findTriggerCycles } from '../triggers/cycles.js';
import type { IacDeps } from '../types.js';
import { listVerbsForVcs } from '../vcs/authorize.js';
import type { IacAuthorizer } from './authority.js';
import { checkWorkspaceAcceptsRun, checkRunPermissions, checkAccountAndPoolUse } from './run-permissions.js';
import { stampTerraformObject } from './stamps.js';
import { pathPatternWarnings } from '../../../api/terraform/validate/path-patterns.js';

/** Builds the admission rules on the bridge's own caches and checks. */
export function createIacReview(deps: IacDeps, authority: IacAuthorizer): KindReview {
  return {
    stamp: (request) => stampTerraformObject(deps, authority, request),
    validate(request) {
      const { kind, operation, object, oldObject } = request;
      if (operation === 'DELETE')
        return kind === 'Workspace' && oldObject !== undefined
          ? reviewDeletion(deps, oldObject as unknown as Workspace)
          : allowedResponse();
      if (object === undefined) return allowedResponse();
      const given: unknown = object;
      switch (kind) {
        case 'Workspace':
          return reviewWorkspace(deps, authority, request, given as Workspace);
        case 'TerraformRun':
          return reviewRun(deps, authority, request, given as TerraformRun);
        case 'RunTask':
          return reviewTaskOrTarget(authority, request, (given as RunTask).spec);
        case 'NotificationTarget':
          return reviewTaskOrTarget(authority, request, (given as NotificationTarget).spec);
        case 'RunTrigger':
          return reviewTrigger(deps, authority, request, given as RunTrigger);
        default:
          return allowedResponse();
      }
    },
  };
}

async function reviewWorkspace(
  { settings }: IacDeps,
  authority: IacAuthorizer,
  request: ReviewRequest,
  { metadata: { name }, spec }: Workspace,
): Promise<ReviewResponse> {
  const response = responseForProblems([...workspaceProblems(spec), ...pathPatternWarnings(spec.vcs?.paths)]);
  if (!response.allowed) return response;
  const { namespace } = request;
  const subject = subjectOf(request);
  const before = (request.oldObject as unknown as Workspace | undefined)?.spec;
  const account = resolveWorkspaceAccount(spec, settings);
  const isLocked = spec.locked === true;
  const lockVerb = isLocked ? ('lock' as const) : ('unlock' as const);
  const isLockChanged = before !== undefined && isLocked !== (before.locked === true);
  const refusal =
    (isLockChanged ? await authority.onWorkspace(subject, [lockVerb], { namespace, name }) : undefined) ??
    (await authority.onWorkspace(subject, listVerbsForVcs(spec, before), { namespace, name })) ??
    (account === undefined ? undefined : await authority.useAccount(subject, { namespace, name: account })) ??
    (spec.agentPool === undefined
      ? undefined
      : await authority.usePool(subject, { namespace, name: spec.agentPool }));
  return applyAuthorization(authority.mode, refusal, response);
}

async function reviewRun(
  deps: IacDeps,
  authority: IacAuthorizer,
  request: ReviewRequest,
  run: TerraformRun,
): Promise<ReviewResponse> {
  if (request.operation === 'UPDATE') return responseForProblems([IMMUTABLE]);
  // Whether a backend block is allowed depends on the workspace, so that is checked after authorization.
  const response = responseForProblems(runProblems(run.spec, { overrideBackend: true }));
  if (!response.allowed) return response;
  const { namespace } = request;
  const { name } = run.spec.workspaceRef;
  // Authorize first, before any check that reveals information about the workspace.
  const by = { subject: subjectOf(request), namespace };
  const refusal = await checkRunPermissions(authority, by, run);
  if (refusal !== undefined && authority.mode === 'Enforce') return forbiddenResponse(refusal);
  const workspace = await findWorkspace(deps, namespace, name);
  if (workspace === undefined) return forbiddenResponse(workspaceNotFound(namespace, name));
  const inWorkspace = responseForProblems(runProblems(run.spec, workspace.spec));
  if (!inWorkspace.allowed) return inWorkspace;
  const timeRefusal = checkRequestedAt(run, new Date(deps.kube.now()));
  const workspaceRefusal = timeRefusal ?? checkWorkspaceAcceptsRun(deps.runIndex, workspace, run);
  if (workspaceRefusal !== undefined) return forbiddenResponse(workspaceRefusal);
  const useRefusal = await checkAccountAndPoolUse(deps, authority, by, workspace);
  return applyAuthorization(authority.mode, refusal ?? useRefusal, response);
}

const IMMUTABLE: Problem = {
  severity: 'error',
  path: 'spec',
  reason: 'Immutable',
  message: 'the spec of a run is immutable; create a new run',
};

/**
 * A global task or target receives data about every workspace in the namespace, so its author must be allowed to update
 * all of them. The author must also be allowed to use the ServiceAccount that reads its keys (T1.5, T1.7).
 */
async function reviewTaskOrTarget(
  authority: IacAuthorizer,
  request: ReviewRequest,
  { isGlobal, serviceAccountName: account }: RunTask['spec'] | NotificationTarget['spec'],
): Promise<ReviewResponse> {
  const { namespace } = request;
  const subject = subjectOf(request);
  const refusal =
    (isGlobal === true ? await authority.updateAll(subject, namespace) : undefined) ??
    (account === undefined ? undefined : await authority.useAccount(subject, { namespace, name: account }));
  return applyAuthorization(authority.mode, refusal, allowedResponse());
}

async function reviewTrigger(
  { caches }: IacDeps,
  authority: IacAuthorizer,
  request: ReviewRequest,
  trigger: RunTrigger,
): Promise<ReviewResponse> {
  const { namespace } = request;
  const { source, target } = trigger.spec;
  const subject = subjectOf(request);
  const refusal =
    (await authority.onWorkspace(subject, ['trigger'], {
      namespace: source.namespace ?? namespace,
      name: source.name,
    })) ?? (await authority.onWorkspace(subject, ['apply'], { namespace, name: target.name }));
  if (refusal !== undefined && authority.mode === 'Enforce') return forbiddenResponse(refusal);
  const uid = trigger.metadata.uid ?? '';
  const others = caches.triggers.list().filter(({ metadata }) => metadata.uid !== uid);
  const own = { ...trigger, metadata: { ...trigger.metadata, namespace } };
  const cycle = findTriggerCycles([...others, own]).get(uid);
  if (cycle !== undefined) return forbiddenResponse({ reason: 'Cycle', message: formatCycleMessage(cycle) });
  return applyAuthorization(authority.mode, refusal, allowedResponse());
}

/** Rejects the deletion of a workspace that is still needed (T3.7). */
async function reviewDeletion(deps: IacDeps, workspace: Workspace): Promise<ReviewResponse> {
  const { uid = '' } = workspace.metadata;
  // A workspace that never had a workflow has no state or runs to protect.
  if (deps.server === undefined || workspace.status?.temporal === undefined) return allowedResponse();
  const found = await deps.server.slot(uid).then(
    (slot) => ({ slot }),
    (error: unknown) => ({
      unready: {
        reason: 'StateUnavailable',
        message: errorMessage(error),
      },
    }),
  );
  const refusal = checkWorkspaceDeletion(deps, workspace, found);
  return refusal === undefined ? allowedResponse() : forbiddenResponse(refusal);
}
