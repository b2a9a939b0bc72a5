/** Validates and authorizes manual requests on runs and workspaces (T1.5, T1.8). */
import type { Refusal } from '../../../api/core/refusal.js';
import type { WorkspaceVerb } from '../../../api/terraform/workspace-verbs.js';
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import { parseIacRequest } from '../../../api/terraform/requests.js';
import type { IacRequest } from '../../../api/terraform/requests.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Subject } from '../../core/admission/access.js';
import type { RequestedAction } from '../../core/admission/requests.js';
import type { ReviewedObject } from '../../core/admission/review.js';
import { validatePlanReview, WORKSPACE_LOCKED } from '../activities/approvals.js';
import { getLiveWorkspace } from '../start/find-workspace.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { IacDeps } from '../types.js';
import type { IacAuthorizer } from './authority.js';

/** The RBAC verb that each request requires. */
const REQUIRED_VERBS = {
  approve: 'approve',
  reject: 'approve',
  override: 'override',
  trigger: 'trigger',
  kill: 'kill',
  release: 'kill',
  resolve: 'unlock',
  'release-variables': 'apply',
} as const satisfies Record<Exclude<IacRequest['verb'], 'cancel'>, WorkspaceVerb>;

/** @param isRequester whether the user requested the run */
function requiredVerbFor(request: IacRequest, isRequester: boolean): WorkspaceVerb | undefined {
  if (request.verb !== 'cancel') return REQUIRED_VERBS[request.verb];
  if (request.interrupt) return 'interrupt';
  // The requester of a run may always cancel it.
  return isRequester ? undefined : 'cancel';
}

/** Returns a refusal if a request on a run is invalid or unauthorized. */
export async function checkRunRequest(
  deps: IacDeps,
  authority: IacAuthorizer,
  of: { run: ReviewedObject; namespace: string; asked: RequestedAction; subject: Subject },
): Promise<Refusal | undefined> {
  const { run, namespace, asked, subject } = of;
  const read = parseIacRequest(asked.verb, asked.text);
  if (read.kind === 'bad') return { reason: 'RequestRefused', message: read.message };
  const { spec, status, metadata } = run as unknown as TerraformRun;
  const requester = metadata.annotations?.[IAC_ANNOTATIONS.requestedBy] ?? '';
  const workspace = { namespace, name: spec.workspaceRef.name };
  const verb = requiredVerbFor(read.request, requester === subject.user);
  const unauthorized =
    verb === undefined ? undefined : await authority.onWorkspace(subject, [verb], workspace);
  if (unauthorized !== undefined && authority.mode === 'Enforce') return unauthorized;
  if (isTerminalRunPhase(status?.phase)) {
    const message = `the run is ${status.phase} and no longer accepts requests`;
    return { reason: 'RunOver', message };
  }
  const { request } = read;
  if (request.verb !== 'approve' && request.verb !== 'reject') return undefined;
  // Reject early for immediate feedback. The bridge validates the request again against the server's data.
  const found = await getLiveWorkspace(deps, workspace.namespace, workspace.name);
  const { user, groups = [] } = subject;
  return (
    validatePlanReview(
      request,
      { user, groups },
      {
        phase: status?.phase ?? 'pending',
        planDigest: status?.planDigest ?? '',
        approval: found?.spec.approval,
        requester,
        acks: [],
      },
    ) ?? (request.verb === 'approve' && found?.spec.locked === true ? WORKSPACE_LOCKED : undefined)
  );
}

/** Returns a refusal if a request on a workspace is invalid or unauthorized. */
export async function checkWorkspaceRequest(
  authority: IacAuthorizer,
  of: { name: string; namespace: string; asked: RequestedAction; subject: Subject },
): Promise<Refusal | undefined> {
  const { name, namespace, asked, subject } = of;
  const read = parseIacRequest(asked.verb, asked.text);
  if (read.kind === 'bad') return { reason: 'RequestRefused', message: read.message };
  const verb = requiredVerbFor(read.request, false);
  if (verb === undefined || authority.mode !== 'Enforce') return undefined;
  return authority.onWorkspace(subject, [verb], { namespace, name });
}
