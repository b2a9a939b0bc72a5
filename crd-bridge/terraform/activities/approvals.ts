/** What an answer to a plan is worth (T6.4, T6.5). Pure. */
import { canonicalJson } from '../../../api/core/json.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { readIacRequest } from '../../../api/terraform/requests.js';
import type { Acknowledgement, IacRequest } from '../../../api/terraform/requests.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { UNVERIFIED_USER } from '../../core/requests.js';
import type { RequestRecord } from '../../core/requests.js';

/** A plan that waits for answers. */
export interface PendingPlan {
  /** Phase of the run, and digest of the plan. */
  phase: string;
  planDigest: string;
  approval: WorkspaceSpec['approval'];
  /** Who asked for the run. */
  requester: string;
  /** What an approval has to say that it has seen, and why. */
  acks: { word: Acknowledgement; why: string }[];
}

type Answer = Extract<IacRequest, { verb: 'approve' | 'reject' }>;

/** Why an answer does not count; undefined where it does. */
export function judgeAnswer(
  answer: Answer,
  { user, groups }: Pick<RequestRecord, 'user' | 'groups'>,
  plan: PendingPlan,
): Refusal | undefined {
  const { phase, planDigest, approval, requester } = plan;
  if (phase !== 'apply_pending' || planDigest === '') {
    return {
      reason: 'NotApplyPending',
      message: `no plan waits for an answer: the run is ${phase}; allowed is apply_pending`,
    };
  }
  if (!planDigest.startsWith(answer.digest)) {
    return {
      reason: 'PlanDigestMismatch',
      message: `${answer.digest} is the digest of another plan; the one that waits is ${planDigest.slice(0, 12)}: look at it, then answer again`,
    };
  }
  const { users = [], groups: approving = [] } = approval?.approvers ?? {};
  const isNamed = users.includes(user) || groups.some((group) => approving.includes(group));
  if (approval?.approvers !== undefined && !isNamed) {
    const named = [...users, ...approving.map((group) => `group ${group}`)].join(', ');
    return {
      reason: 'NotApprover',
      message: `${user} is no approver of this workspace; allowed are ${named === '' ? 'nobody' : named}`,
    };
  }
  if (answer.verb === 'reject') return undefined;
  if (approval?.excludeRequester === true && user === requester) {
    return {
      reason: 'RequesterMayNotApprove',
      message: `${user} has asked for this run, and the workspace lets nobody approve a run of their own (spec.approval.excludeRequester)`,
    };
  }
  const missing = plan.acks.filter(({ word }) => !answer.acknowledged.includes(word));
  if (missing.length === 0) return undefined;
  return {
    reason: 'Acknowledge',
    message: `${missing.map(({ why }) => why).join('; ')}: look at that, then approve with "${answer.digest} ack=${plan.acks.map(({ word }) => word).join(',')}"`,
  };
}

/** An approval that counts. */
export interface Approval {
  id: string;
  user: string;
  at: string;
  comment?: string;
}

/**
 * Approvals of a plan that count among the requests at a run: one of each user, oldest first. Of whom nobody knows who they are,
 * each counts as one person, as the installation wants it.
 */
export function approvalsOf(requests: readonly RequestRecord[], plan: PendingPlan): Approval[] {
  const counted = new Map<string, Approval>();
  for (const record of requests) {
    const person = record.user === UNVERIFIED_USER ? record.id : record.user;
    if (record.verb !== 'approve' || counted.has(person)) continue;
    const read = readIacRequest(record.verb, record.text);
    if (read.kind !== 'request' || read.request.verb !== 'approve') continue;
    if (judgeAnswer(read.request, record, plan) !== undefined) continue;
    const { id, user, at } = record;
    const { comment } = read.request;
    counted.set(person, { id, user, at, ...(comment !== undefined && { comment }) });
  }
  return [...counted.values()];
}

/** What of a workspace decides how its plans are made and carried out. */
const DECIDING = [
  'configuration',
  'engine',
  'terraformVersion',
  'workdir',
  'variables',
  'executionMode',
  'agentPool',
  'job',
  'serviceAccountName',
  'remoteData',
  'planOnly',
] as const satisfies readonly (keyof WorkspaceSpec)[];

/** Fields of a workspace that are others now than when the run was pinned. */
export const changedSince = (pinned: WorkspaceSpec, now: WorkspaceSpec): string[] =>
  DECIDING.filter((field) => canonicalJson(pinned[field] ?? null) !== canonicalJson(now[field] ?? null));

/** What an approval has to acknowledge. */
export function acksFor(of: { changed: readonly string[]; inDoubt: readonly string[] }): PendingPlan['acks'] {
  const { changed, inDoubt } = of;
  const named = inDoubt.slice(0, 3).join(', ');
  return [
    ...(changed.length > 0
      ? [
          {
            word: 'WorkspaceChanged' as const,
            why: `the workspace has another ${changed.join(', ')} now than the plan was made with`,
          },
        ]
      : []),
    ...(inDoubt.length > 0
      ? [
          {
            word: 'InDoubt' as const,
            why: `the plan creates ${named}${inDoubt.length > 3 ? ` and ${inDoubt.length - 3} more` : ''}, which may exist already`,
          },
        ]
      : []),
  ];
}
