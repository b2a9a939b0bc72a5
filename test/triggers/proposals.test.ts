/** Proposals against the real servers. Users have only the permissions that RBAC gives them. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { pendingApprovals } from '../../api/plan/actions/approval-answers.js';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { ProposalSpec } from '../../api/plan/schema/proposal.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { condition, http, openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { allow, awaitEvent, keyIn } from './support.js';

const { approve, reject, approvals } = ANNOTATIONS;
let stack: Stack;
let recorder: Recorder;
const userOf = (account: string): string => `system:serviceaccount:${stack.namespace}:${account}`;

beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('proposal'), startRecorder()]);
  const accounts = { requester: ['execute', 'approve'], approver: ['approve'], bystander: ['get'] };
  for (const [name, verbs] of Object.entries(accounts)) {
    const rules = [allow('drplanexecutions', 'create', 'patch'), allow('drplans', ...verbs)];
    await createAccount(stack.kube, { namespace: stack.namespace, name }, rules);
  }
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const annotate = ({ metadata }: DRPlanExecution, account: string, annotations: object) =>
  stack.kube
    .as({ user: userOf(account) })
    .patch(keyIn(stack, 'DRPlanExecution', metadata.name), { metadata: { annotations } }, { kind: 'merge' });

const awaitOpen = (execution: DRPlanExecution) =>
  stack.until(execution, ({ status }) => status?.waitingFor === 'Proposal');

const propose = (planRef: string, more: Partial<ProposalSpec> = {}) =>
  stack.kube.as({ user: userOf('requester') }).create<DRPlanExecution>({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: { name: unique('proposal'), namespace: stack.namespace },
    spec: {
      planRef,
      operationType: 'Execute',
      approval: { approvers: { users: ['requester', 'approver', 'bystander'].map(userOf) }, ...more },
    },
  });

async function createPlan(query = ''): Promise<string> {
  const name = unique('plan');
  await stack.simplePlan(name, [http('switch', `${recorder.url}/${name}${query}`)]);
  return name;
}

it('starts only after an account other than the requester has approved [O8.4]', async () => {
  const plan = await createPlan();
  const proposal = await awaitOpen(await propose(plan));
  expect(proposal.status?.phase).toBe('Pending');
  await expect(annotate(proposal, 'requester', { [approve]: 'true' })).rejects.toThrow(
    `${userOf('requester')} requested this execution and cannot approve it`,
  );
  await expect(annotate(proposal, 'bystander', { [approve]: 'true' })).rejects.toThrow(
    'may not approve plan',
  );
  const record = { id: 'x', at: 'proposal', decision: 'Approve', groups: [], time: 't', verified: true };
  await annotate(proposal, 'requester', {
    [approvals]: JSON.stringify([{ ...record, user: userOf('approver') }]),
  });
  expect((await stack.get(proposal)).metadata.annotations).not.toHaveProperty([approvals]);
  expect([recorder.of(`/${plan}`), (await stack.getPlan(plan)).status?.currentExecution]).toEqual([
    [],
    undefined,
  ]);

  await annotate(proposal, 'approver', { [approve]: 'site A is down' });
  const ended = await stack.ended(proposal);
  expect(ended.status).toMatchObject({
    phase: 'Succeeded',
    approval: { answers: [{ user: userOf('approver'), comment: 'site A is down', verified: true }] },
  });
  expect(condition(ended, 'Approved')?.status).toBe('True');
  expect(recorder.effects(`/${plan}`)).toBe(1);
  expect(await awaitEvent(stack, proposal.metadata.name, 'ProposalApproved')).toBe(
    `approved by ${userOf('approver')}: site A is down`,
  );
});

it('can be made while the plan is busy, and fails if it is rejected, expires or its plan changes [O8.4]', async () => {
  const plan = await createPlan('?held');
  const running = await stack.execute(plan);
  await stack.until(running, ({ status }) => status?.phase === 'Running');
  await expect(propose(plan, { timeout: '25h' })).rejects.toThrow('spec.approval.timeout: is "25h"');
  const expiring = await propose(plan, { timeout: '2s' });
  const [rejected, outdated] = [await awaitOpen(await propose(plan)), await awaitOpen(await propose(plan))];
  await annotate(rejected, 'approver', { [reject]: 'false alarm' });
  expect((await stack.ended(rejected)).status).toMatchObject({
    reason: 'Rejected',
    message: `rejected by ${userOf('approver')}: false alarm`,
  });
  expect((await stack.ended(expiring)).status?.reason).toBe('ApprovalExpired');
  await stack.kube.patch(
    keyIn(stack, 'DRPlan', plan),
    { spec: { description: 'edited' } },
    { kind: 'merge' },
  );
  expect((await stack.ended(outdated)).status?.reason).toBe('PlanChanged');
  recorder.release(`/${plan}`);
  await stack.ended(running);
  expect(recorder.effects(`/${plan}`)).toBe(1);
});

it("is made and answered with the CLI, and its answer does not count for the run's own Approval [O8.4] [O9.1]", async () => {
  const plan = unique('plan');
  const approval = { message: 'go on?', approvers: { users: ['drover:admin', 'other'] } };
  await stack.simplePlan(plan, [{ name: 'gate', type: 'Approval', approval }]);
  const cli = (...args: string[]) => drover(...args, '-n', stack.namespace, '--yes');
  const run = await cli(
    'run',
    plan,
    '--name',
    plan,
    '--approver',
    'bob',
    '--approver-group',
    'system:masters',
  );
  expect(run).toMatchObject({ code: 0, err: expect.stringContaining('it starts after an approver runs') });
  const own = await awaitOpen({ metadata: { name: plan } } as DRPlanExecution);
  expect(own.spec.approval).toEqual({ approvers: { users: ['bob'], groups: ['system:masters'] } });
  expect((await cli('approve', plan)).err).toContain(
    'drover:admin requested this execution and cannot approve it',
  );
  expect((await cli('reject', plan)).code).toBe(0);
  expect((await stack.ended(own)).status?.reason).toBe('Rejected');

  const message = 'fail over\u001b[2J now?';
  const proposal = await awaitOpen(await propose(plan, { approvers: approval.approvers, message }));
  const { code, err } = await cli('approve', proposal.metadata.name, '--reason', '1/2/3 is fine');
  expect(code).toBe(0);
  expect(err).toMatch(new RegExp(`requested by +${userOf('requester')}\n[^]*message +fail over now\\?\n`));
  const { status } = await stack.until(
    proposal,
    (now) => pendingApprovals(now.status?.stageStatuses ?? []).length > 0,
  );
  expect(status?.approval?.answers).toMatchObject([{ user: 'drover:admin', comment: '1/2/3 is fine' }]);
  expect((await cli('reject', proposal.metadata.name)).err).toContain('sent reject for gate');
  expect((await stack.ended(proposal)).status?.phase).toBe('Failed');
});
