import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { ProposalSpec } from '../../../api/plan/schema/proposal.js';
import type { DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { findCondition } from '../../core/status/conditions.js';
import type { ReviewedObject } from '../../core/admission/review.js';
import { stampAnswer } from '../review/answers.js';
import { addAdmissionStamp } from '../start/admission-stamp.js';
import type { AnswerTrust } from '../status/answers.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { buildTestWorkflow, createPlanTestWorld, seedPlanAndExecution } from '../testing/world.js';

const MINUTE_MS = 60_000;
const VERIFIED: AnswerTrust = { verified: true, allowUnverified: false };

/** A proposal by alice, who is also one of its approvers. Every step runs on a bridge that has just started. */
function propose(
  approval: Partial<ProposalSpec> = {},
  spec: Partial<DRPlanExecutionSpec> = {},
  trust = VERIFIED,
) {
  const clock = { now: Date.now() };
  const base = createPlanTestWorld();
  const world = { ...base, kube: { ...base.kube, now: () => clock.now } };
  seedPlanAndExecution(world, { annotations: { [ANNOTATIONS.requestedBy]: 'alice' } });
  const execution = world.execution();
  const approvers = { users: ['alice', 'bob', 'carol'] };
  const proposal = {
    ...execution,
    spec: { ...execution.spec, ...spec, approval: { approvers, ...approval } },
  };
  world.put(addAdmissionStamp(createInMemoryReplica(world).deps.sealer, proposal as never));
  const annotate = (annotations: object) => {
    const { metadata, ...rest } = world.execution();
    return { ...rest, metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } } };
  };
  const step = (): Promise<number | undefined> => {
    const replica = createInMemoryReplica(world);
    replica.deps.settings.answers = trust;
    return replica.reconcile();
  };
  return {
    world,
    clock,
    annotate,
    step,
    async settle() {
      let requeueMs = await step();
      while (requeueMs === 0) requeueMs = await step();
      return { ...world.execution().status, requeueMs };
    },
    /** Sends an answer through admission. Returns the message of a refusal. */
    answer(user: string, verb: 'approve' | 'reject', value = 'true'): string | undefined {
      const oldObject = world.execution() as unknown as ReviewedObject;
      const request = {
        uid: '',
        kind: 'DRPlanExecution',
        operation: 'UPDATE',
        namespace: 'ns',
        user,
        oldObject,
      };
      const result = stampAnswer(request, annotate({ [ANNOTATIONS[verb]]: value }));
      if ('refused' in result) return result.refused.allowed ? '' : result.refused.message;
      world.put(annotate(result.stamps));
      return undefined;
    },
  };
}

describe('a proposal', () => {
  it('waits without a run or a lock, and starts when the quorum has approved [O8.4]', async () => {
    const test = propose({ quorum: 2 });
    expect(test.answer('bob', 'approve')).toContain('has not opened this proposal yet');
    const waiting = await test.settle();
    expect(waiting).toMatchObject({ phase: 'Pending', waitingFor: 'Proposal', approval: { answers: [] } });
    expect(Math.round(waiting.requeueMs! / MINUTE_MS)).toBe(30);
    expect(findCondition(waiting.conditions, 'Approved')?.status).toBe('Unknown');

    expect(test.answer('alice', 'approve')).toBe('alice requested this execution and cannot approve it');
    expect(test.answer('mallory', 'approve')).toContain('not among the approvers');
    expect(test.answer('bob', 'approve', '0/0/0')).toContain('answer without the position 0/0/0');
    expect(test.answer('bob', 'approve', 'as agreed')).toBeUndefined();
    expect(test.answer('bob', 'approve')).toBe('bob has already answered');
    expect((await test.settle()).message).toContain('waiting for approval (1/2)');
    expect([test.world.runsById.size, test.world.plan().status?.currentExecution]).toEqual([0, undefined]);

    test.answer('carol', 'approve');
    expect(test.answer('alice', 'reject')).toBe('the proposal has already been approved');
    const running = await test.settle();
    expect(running).toMatchObject({
      phase: 'Running',
      approval: { answers: [{ user: 'bob', comment: 'as agreed', verified: true }, { user: 'carol' }] },
    });
    expect(running.waitingFor).toBeUndefined();
    expect(findCondition(running.conditions, 'Approved')).toMatchObject({
      status: 'True',
      message: 'approved by bob, carol',
    });
  });

  type Test = ReturnType<typeof propose>;
  it.each<[string, string, (test: Test) => unknown]>([
    ['Failed', 'Rejected', (test) => test.answer('alice', 'reject', 'false \u001b[31malarm')],
    ['Failed', 'ApprovalExpired', ({ clock }) => (clock.now += 31 * MINUTE_MS)],
    ['Failed', 'PlanChanged', ({ world }) => world.put(buildTestWorkflow('http://127.0.0.1:1/two', 2))],
    [
      'Cancelled',
      'Cancelled',
      ({ world, annotate }) => world.put(annotate({ [ANNOTATIONS.cancel]: 'true' })),
    ],
  ])('ends %s with %s and never runs [O8.4]', async (phase, reason, arrange) => {
    const test = propose();
    await test.settle();
    arrange(test);
    const ended = await test.settle();
    expect(ended).toMatchObject({ phase, reason });
    expect(ended.message).not.toContain('\u001b');
    expect(findCondition(ended.conditions, 'Approved')).toMatchObject({ status: 'False', reason });
    expect([ended.waitingFor, test.world.runsById.size]).toEqual([undefined, 0]);
    expect(test.answer('bob', 'approve')).toContain('the proposal has ended');
  });

  it('does not run a workflow that changed after the approval, even if the cache is stale [O8.4]', async () => {
    const test = propose();
    await test.settle();
    test.answer('bob', 'approve');
    await test.step();
    const stale = createInMemoryReplica(test.world);
    test.world.put(buildTestWorkflow('http://127.0.0.1:1/two', 2));
    while ((await stale.reconcile()) === 0);
    expect([test.world.execution().status?.reason, test.world.runsById.size]).toEqual(['PlanChanged', 0]);
  });

  it.each([
    [14, 'Running', undefined],
    [16, 'Failed', 'StartDeadlineExceeded'],
  ])('is, %i minutes after a late approval, %s [O8.4]', async (minutes, phase, reason) => {
    const test = propose({ timeout: '2h' }, { requestedAt: new Date().toISOString() });
    await test.settle();
    test.clock.now += 100 * MINUTE_MS;
    test.answer('bob', 'approve');
    await test.step();
    test.clock.now += minutes * MINUTE_MS;
    const status = await test.settle();
    expect([status.phase, status.reason]).toEqual([phase, reason]);
  });

  it('is not opened if the bridge first reads it after its start deadline [O8.4]', async () => {
    const test = propose({ timeout: '2h' });
    test.clock.now += 16 * MINUTE_MS;
    const status = await test.settle();
    expect([status.reason, status.approval]).toEqual(['StartDeadlineExceeded', undefined]);
  });

  it.each([
    [false, 'Pending', 'true'],
    [true, 'Running', undefined],
  ])(
    'with --unverified-approvals=%s and no webhook is %s after an answer [O8.4]',
    async (allow, phase, left) => {
      const test = propose({}, {}, { verified: false, allowUnverified: allow });
      await test.settle();
      test.world.put(test.annotate({ [ANNOTATIONS.approve]: 'true' }));
      expect((await test.settle()).phase).toBe(phase);
      // A remaining annotation would also approve the run's first Approval action.
      expect(test.world.execution().metadata.annotations?.[ANNOTATIONS.approve]).toBe(left);
    },
  );
});
