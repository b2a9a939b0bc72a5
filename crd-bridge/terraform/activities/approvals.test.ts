import { describe, expect, it } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import type { IacRequest } from '../../../api/terraform/requests.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { RequestRecord } from '../../core/admission/requests.js';
import {
  listRequiredAcks,
  collectValidApprovals,
  findChangedWorkspaceFields,
  validatePlanReview,
} from './approvals.js';
import type { PendingPlan } from './approvals.js';
import { loadPendingPlan } from './permit.js';

const planDigest = 'a1b2c3d4e5f60718'.padEnd(64, '0');
const plan = (more: Partial<PendingPlan> = {}): PendingPlan => ({
  phase: 'apply_pending',
  planDigest,
  approval: undefined,
  requester: 'rita',
  acks: [],
  ...more,
});
const approve: Extract<IacRequest, { verb: 'approve' }> = {
  verb: 'approve',
  digest: 'a1b2c3d4e5f6',
  acknowledged: [],
};
const alice = { user: 'alice', groups: ['leads'] };
const reasonOf = (...given: Parameters<typeof validatePlanReview>) => validatePlanReview(...given)?.reason;
let n = 0;
const record = (user: string, text: string, verb = 'approve'): RequestRecord => {
  n += 1;
  return { id: `r${n}`, verb, text, user, groups: [], at: `2026-11-01T00:00:${String(n).padStart(2, '0')}Z` };
};

describe('an approval or rejection of a plan [T6.5]', () => {
  it('counts only for the pending plan', () => {
    expect(reasonOf(approve, alice, plan())).toBeUndefined();
    expect(reasonOf(approve, alice, plan({ phase: 'running' }))).toBe('NotApplyPending');
    expect(reasonOf({ ...approve, digest: 'a1b2c3d4e5f7' }, alice, plan())).toBe('PlanDigestMismatch');
  });

  it('counts only from the listed approvers', () => {
    const approval = { approvers: { users: ['bob'], groups: ['leads'] } };
    expect(reasonOf(approve, alice, plan({ approval }))).toBeUndefined();
    expect(reasonOf(approve, { user: 'bob', groups: [] }, plan({ approval }))).toBeUndefined();
    expect(validatePlanReview(approve, { user: 'eve', groups: [] }, plan({ approval }))).toEqual({
      reason: 'NotApprover',
      message: 'eve is not an approver of this workspace; approvers: bob, group leads',
    });
    expect(reasonOf(approve, alice, plan({ approval: { approvers: {} } }))).toBe('NotApprover');
  });

  it('can exclude the requester from approving, but not from rejecting', () => {
    const excluded = plan({ approval: { excludeRequester: true }, requester: 'alice' });
    expect(reasonOf(approve, alice, excluded)).toBe('RequesterMayNotApprove');
    expect(reasonOf({ verb: 'reject', digest: approve.digest }, alice, excluded)).toBeUndefined();
  });

  it('must include the required acknowledgments, and the error shows what to type', () => {
    const acks = listRequiredAcks({ changed: ['variables'], inDoubt: ['a.b', 'a.c', 'a.d', 'a.e'] });
    const rejection = validatePlanReview({ ...approve, acknowledged: ['InDoubt'] }, alice, plan({ acks }));
    expect(rejection?.reason).toBe('Acknowledge');
    expect(rejection?.message).toContain("the workspace's variables changed");
    expect(rejection?.message).toContain('a1b2c3d4e5f6 ack=WorkspaceChanged,InDoubt');
    const whole = { ...approve, acknowledged: ['InDoubt' as const, 'WorkspaceChanged' as const] };
    expect(reasonOf(whole, alice, plan({ acks }))).toBeUndefined();
    expect(listRequiredAcks({ changed: [], inDoubt: [] })).toEqual([]);
  });

  it('counts once per user, and invalid requests are ignored', () => {
    const requests = [
      record('alice', 'a1b2c3d4e5f6 fine'),
      record('bob', 'ffffffffffff'),
      record('alice', 'a1b2c3d4e5f6 again'),
      record('carol', 'a1b2c3d4e5f6', 'reject'),
      record('dave', 'a1b2c3d4e5f6'),
      record('eve', 'nonsense'),
    ];
    expect(collectValidApprovals(requests, plan()).map(({ user, comment }) => [user, comment])).toEqual([
      ['alice', 'fine'],
      ['dave', undefined],
    ]);
  });
});

it('reads the changes in doubt from the workspace, regardless of what the run reports [T6.5] [T8.9]', async () => {
  const spec = { configuration: { files: { 'a.tf': '' } } };
  const metadata = { name: 'app', namespace: 'ns', uid: 'w' };
  const inDoubt = [
    { address: 'a.b', action: 'create' },
    { address: 'a.c', action: 'create' },
  ];
  const kube = {
    get: () => Promise.resolve({ metadata, spec, status: { inDoubt } }),
  } as unknown as KubeClient;
  const pin = {
    namespace: 'ns',
    workspaceName: 'app',
    workspace: 'w',
    specs: { workspace: spec },
  } as unknown as RunPin;
  const made = {
    planDigest,
    plan: {
      hasChanges: true,
      add: 1,
      change: 0,
      destroy: 0,
      resourceCount: 1,
      resources: [{ address: 'a.b', type: 'a', name: 'b', action: 'create' as const }],
      outputs: [],
      drifted: [],
      driftedCount: 0,
    },
  };
  const { acks } = await loadPendingPlan({ kube }, pin, { made, phase: 'apply_pending', inDoubt: [] });
  expect(acks).toMatchObject([{ word: 'InDoubt', why: expect.stringContaining('a.b') as string }]);
  expect(acks[0]?.why).not.toContain('a.c');
});

it("a workspace counts as changed if the plan's inputs differ, but not its approval settings [T6.5]", () => {
  const spec = { configuration: { files: { 'a.tf': '' } }, variables: [{ key: 'a', value: '1' }] };
  expect(findChangedWorkspaceFields(spec, { ...spec, approval: { quorum: 2 }, locked: true })).toEqual([]);
  expect(
    findChangedWorkspaceFields(spec, {
      ...spec,
      variables: [{ key: 'a', value: '2' }],
      executionMode: 'agent',
      agentPool: 'eu',
    }),
  ).toEqual(['variables', 'executionMode', 'agentPool']);
});
