/** Validates approvals and rejections of a plan (T6.4, T6.5). Pure. */
import { canonicalJson } from '../../../api/core/json.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { parseIacRequest } from '../../../api/terraform/requests.js';
import type { Acknowledgement, IacRequest } from '../../../api/terraform/requests.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { UNVERIFIED_USER } from '../../core/admission/requests.js';
import type { RequestRecord } from '../../core/admission/requests.js';

/** A plan that is waiting for approval. */
export interface PendingPlan {
  /** The run's phase and the plan's digest. */
  phase: string;
  planDigest: string;
  approval: WorkspaceSpec['approval'];
  /** The user who requested the run. */
  requester: string;
  /** The acknowledgments that an approval must include, with the reason for each. */
  acks: { word: Acknowledgement; why: string }[];
}

export const WORKSPACE_LOCKED: Refusal = {
  reason: 'Locked',
  message: 'the workspace is locked; the plan can be applied once it is unlocked',
};

type PlanReview = Extract<IacRequest, { verb: 'approve' | 'reject' }>;

/** Returns the reason that an approval or rejection is invalid, or undefined if it is valid. */
export function validatePlanReview(
  answer: PlanReview,
  { user, groups }: Pick<RequestRecord, 'user' | 'groups'>,
  plan: PendingPlan,
): Refusal | undefined {
  const { phase, planDigest, approval, requester } = plan;
  if (phase !== 'apply_pending' || planDigest === '') {
    return {
      reason: 'NotApplyPending',
      message: `no plan is waiting for approval: the run is ${phase}, not apply_pending`,
    };
  }
  if (!planDigest.startsWith(answer.digest)) {
    return {
      reason: 'PlanDigestMismatch',
      message: `digest ${answer.digest} does not match the pending plan ${planDigest.slice(0, 12)}; review that plan and try again`,
    };
  }
  const { users = [], groups: approverGroups = [] } = approval?.approvers ?? {};
  const isApprover = users.includes(user) || groups.some((group) => approverGroups.includes(group));
  if (approval?.approvers !== undefined && !isApprover) {
    const named = [...users, ...approverGroups.map((group) => `group ${group}`)].join(', ');
    return {
      reason: 'NotApprover',
      message: `${user} is not an approver of this workspace; approvers: ${named === '' ? 'none' : named}`,
    };
  }
  if (answer.verb === 'reject') return undefined;
  if (approval?.excludeRequester === true && user === requester) {
    return {
      reason: 'RequesterMayNotApprove',
      message: `${user} requested this run, and the workspace does not allow requesters to approve their own runs (spec.approval.excludeRequester)`,
    };
  }
  const missing = plan.acks.filter(({ word }) => !answer.acknowledged.includes(word));
  if (missing.length === 0) return undefined;
  return {
    reason: 'Acknowledge',
    message: `${missing.map(({ why }) => why).join('; ')}; review this, then approve with "${answer.digest} ack=${plan.acks.map(({ word }) => word).join(',')}"`,
  };
}

/** A valid approval. */
export interface TfApproval {
  id: string;
  user: string;
  at: string;
  comment?: string;
}

/**
 * Returns the valid approvals among a run's requests, one per user, oldest first. If the installation allows unverified
 * requests, each of them counts as a separate user.
 */
export function collectValidApprovals(requests: readonly RequestRecord[], plan: PendingPlan): TfApproval[] {
  const counted = new Map<string, TfApproval>();
  for (const record of requests) {
    const approverKey = record.user === UNVERIFIED_USER ? record.id : record.user;
    if (record.verb !== 'approve' || counted.has(approverKey)) continue;
    const read = parseIacRequest(record.verb, record.text);
    if (read.kind !== 'request' || read.request.verb !== 'approve') continue;
    if (validatePlanReview(read.request, record, plan) !== undefined) continue;
    const { id, user, at } = record;
    const { comment } = read.request;
    counted.set(approverKey, { id, user, at, ...(comment !== undefined && { comment }) });
  }
  return [...counted.values()];
}

/** The workspace fields that affect how plans are created and applied. */
const PLAN_AFFECTING_FIELDS = [
  'configuration',
  'engine',
  'terraformVersion',
  'workdir',
  'overrideBackend',
  'varFiles',
  'terraformWorkspace',
  'variables',
  'executionMode',
  'agentPool',
  'job',
  'serviceAccountName',
  'remoteData',
  'planOnly',
] as const satisfies readonly (keyof WorkspaceSpec)[];

/** Returns the workspace fields that have changed since the run was pinned. */
export const findChangedWorkspaceFields = (pinned: WorkspaceSpec, now: WorkspaceSpec): string[] =>
  PLAN_AFFECTING_FIELDS.filter(
    (field) => canonicalJson(pinned[field] ?? null) !== canonicalJson(now[field] ?? null),
  );

/** Lists what an approval must acknowledge. */
export function listRequiredAcks(of: {
  changed: readonly string[];
  inDoubt: readonly string[];
}): PendingPlan['acks'] {
  const { changed, inDoubt } = of;
  const named = inDoubt.slice(0, 3).join(', ');
  return [
    ...(changed.length > 0
      ? [
          {
            word: 'WorkspaceChanged' as const,
            why: `the workspace's ${changed.join(', ')} changed after the plan was created`,
          },
        ]
      : []),
    ...(inDoubt.length > 0
      ? [
          {
            word: 'InDoubt' as const,
            why: `the plan creates ${named}${inDoubt.length > 3 ? ` and ${inDoubt.length - 3} more` : ''}, which may already exist`,
          },
        ]
      : []),
  ];
}
