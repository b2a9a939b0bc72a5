/** Decisions by users and run tasks about a Terraform run: approvals, gates and overrides. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { ConfirmedRequest } from '../../../workflows/terraform/contract/bridge.js';
import {
  pinnedTask,
  planned,
  startScriptedTerraform,
  mergeRunUpdates,
} from '../../support/scripted-terraform.js';
import type { ScriptedTerraform, ScriptedTfRun } from '../../support/scripted-terraform.js';
import { servers } from '../../support/servers.js';

let scripted: ScriptedTerraform;
beforeAll(async () => {
  scripted = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

const answerFrom = (answer: 'approve' | 'reject', user: string, permitted: boolean): ConfirmedRequest => ({
  kind: 'answer',
  answer,
  user,
  at: 'now',
  comment: 'seen',
  permitted,
});
const waitForApplyPending = (run: ScriptedTfRun) =>
  run.until('the run is waiting for approval', ({ progress }) => progress?.phase === 'apply_pending');
const short = { quorum: 1, timeoutMs: 4000 };

describe.concurrent('an approval', () => {
  it('takes effect once the quorum is reached [T6.4]', async ({ expect }) => {
    const run = await scripted.run({
      pin: { approval: { quorum: 2, timeoutMs: 120_000 } },
      confirm: (id) => answerFrom('approve', id, id === 'cid'),
    });
    await waitForApplyPending(run);
    expect(await run.request('bob')).toMatchObject({
      kind: 'done',
      message: expect.stringContaining('more approvals are required'),
    });
    await run.until('the approval is reported', ({ answers }) => answers?.[0]?.user === 'bob');
    expect(run.recording.events).not.toContain('start apply');
    // The bridge repeats a request until it receives the response.
    expect(await run.request('bob')).toMatchObject({ kind: 'done' });
    await run.request('cid');
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect(mergeRunUpdates(run.recording).answers).toMatchObject([{ user: 'bob' }, { user: 'cid' }]);
  });

  it('has no effect if it is for another plan or was not recorded [T6.5] [T1.8]', async ({ expect }) => {
    const run = await scripted.run({
      pin: { approval: short },
      confirm: (id, { planDigest }) =>
        id === 'other' && planDigest === 'd1gest'
          ? { kind: 'refused', reason: 'PlanDigestMismatch', message: 'that is not the plan' }
          : { kind: 'refused', reason: 'Unverified', message: 'no such record' },
    });
    await waitForApplyPending(run);
    expect(await run.request('other')).toMatchObject({ kind: 'refused', reason: 'PlanDigestMismatch' });
    expect(await run.request('forged')).toMatchObject({ kind: 'refused', reason: 'Unverified' });
    await expect(run.request('')).rejects.toThrow();
    expect(await run.result()).toMatchObject({ phase: 'cancelled', reason: 'ApprovalTimeout' });
    expect(run.recording.events).not.toContain('start apply');
  });

  it('is denied by a single rejection [T6.4]', async ({ expect }) => {
    const run = await scripted.run({ confirm: () => answerFrom('reject', 'bob', false) });
    await waitForApplyPending(run);
    await run.request('1');
    expect(await run.result()).toMatchObject({
      phase: 'cancelled',
      reason: 'Rejected',
      message: 'rejected by bob: seen',
    });
    expect(run.recording.events).toContain('slot free');
  });

  it('that times out cancels the run and sends notifications [T6.4] [T11.1]', async ({ expect }) => {
    const run = await scripted.run({
      pin: {
        approval: short,
        notifications: [{ name: 'ops', events: ['approval_timeout', 'task_cancelled'] }],
      },
    });
    expect(await run.result()).toMatchObject({ phase: 'cancelled', reason: 'ApprovalTimeout' });
    await run.until(
      'both notifications are sent',
      () => run.recording.events.filter((event) => event.startsWith('tell')).length === 2,
    );
  });

  it('does not count before the plan or after the decision [T6.5]', async ({ expect }) => {
    const run = await scripted.run({ turn: 'test', confirm: () => answerFrom('approve', 'bob', true) });
    expect(await run.request('early')).toMatchObject({ kind: 'refused', reason: 'NotApplyPending' });
    await run.handle.signal('granted', {});
    await waitForApplyPending(run);
    expect(await run.request('now')).toMatchObject({ kind: 'done' });
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect(mergeRunUpdates(run.recording).answers).toHaveLength(1);
  });

  it('must acknowledge the in-doubt resources that the plan creates [T8.9]', async ({ expect }) => {
    let doubted: string[] | undefined;
    const run = await scripted.run({
      pin: { inDoubt: ['a.one', 'a.two', 'a.gone'], approval: short },
      confirm: (_, { inDoubtCreated }) => {
        doubted = inDoubtCreated;
        return { kind: 'refused', reason: 'Acknowledge', message: 'ack=InDoubt' };
      },
    });
    await waitForApplyPending(run);
    expect(await run.request('1')).toMatchObject({ reason: 'Acknowledge' });
    expect(doubted).toEqual(['a.one']);
    await run.result();
  });
});

describe.concurrent('a task', () => {
  it('is called before the step that its stage guards [T10.6]', async ({ expect }) => {
    const run = await scripted.run({
      pin: {
        autoApply: true,
        tasks: (['pre_plan', 'post_plan', 'pre_apply', 'post_apply'] as const).map((stage) =>
          pinnedTask(stage, stage),
        ),
      },
      tasks: (stage) => (stage === 'post_apply' ? 'failed' : 'passed'),
    });
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    const order = run.recording.events.filter(
      (event) => event.startsWith('ask') || event.startsWith('start') || event === 'slot free',
    );
    expect(order).toEqual([
      'ask pre_plan pre_plan',
      'start plan-1',
      'ask post_plan post_plan',
      'ask pre_apply pre_apply',
      'start apply',
      'ask post_apply post_apply',
      'slot free',
    ]);
    expect(mergeRunUpdates(run.recording)).toMatchObject({
      progress: { stage: 'post_apply_run_tasks' },
      tasks: [
        { status: 'passed' },
        { status: 'passed' },
        { status: 'passed' },
        { name: 'post_apply', status: 'failed' },
      ],
    });
  });

  it.for(['failed', 'error', 'timeout', 'unreachable', 'cancelled'] as const)(
    'fails the run if it is mandatory and its status is %s [T10.6]',
    async (status, { expect }) => {
      const run = await scripted.run({
        pin: { tasks: [pinnedTask('gate', 'pre_plan')] },
        tasks: () => status,
      });
      expect(await run.result()).toMatchObject({
        phase: 'failed',
        reason: 'RunTaskFailed',
        message: expect.stringContaining(`"gate" (${status}`),
      });
      expect(run.recording.events).not.toContain('start plan-1');
    },
  );

  it('is only reported if it is advisory, and an override records the user [T10.6]', async ({ expect }) => {
    let level = '';
    const run = await scripted.run({
      pin: { tasks: [pinnedTask('hint', 'post_plan', { enforcementLevel: 'advisory' })], approval: short },
      tasks: () => 'failed',
      confirm: (_, { overridable }) => {
        level = overridable?.join() ?? '';
        return { kind: 'override', task: 'hint', user: 'ann', at: 'now', comment: 'known' };
      },
    });
    await waitForApplyPending(run);
    expect(await run.request('1')).toMatchObject({ kind: 'done' });
    expect(level).toBe('hint');
    await run.result();
    expect(mergeRunUpdates(run.recording).tasks).toMatchObject([
      { name: 'hint', status: 'overridden', overrideBy: 'ann' },
    ]);
  });

  it('blocks the run until it is overridden or times out, if it is overridable [T10.6]', async ({
    expect,
  }) => {
    const gate = { tasks: [pinnedTask('gate', 'post_plan', { overridable: true })], autoApply: true };
    const confirm = (_: string, { overridable }: { overridable?: string[] }): ConfirmedRequest =>
      overridable?.includes('gate') === true
        ? { kind: 'override', task: 'gate', user: 'ann', at: 'now', comment: 'known' }
        : { kind: 'refused', reason: 'NotOverridable', message: 'no' };
    const run = await scripted.run({ pin: gate, tasks: () => 'failed', confirm });
    await run.until('it waits', ({ progress }) => progress?.waiting?.reason === 'RunTaskFailed');
    expect(await run.request('1')).toMatchObject({ kind: 'done' });
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    const never = await scripted.run({ pin: gate, tasks: () => 'failed', confirm });
    expect(await never.result()).toMatchObject({ phase: 'failed', reason: 'RunTaskFailed' });
    expect(never.recording.events).not.toContain('start apply');
  });

  it('is awaited if it is slow, and a result forged by a signal is ignored [T10.6]', async ({ expect }) => {
    let status: 'running' | 'passed' = 'running';
    const run = await scripted.run({
      pin: { type: 'plan_only', tasks: [pinnedTask('slow', 'pre_plan')] },
      tasks: () => status,
      ends: { 'plan-1': planned() },
    });
    await run.until('the task is called', ({ tasks }) => tasks?.[0]?.status === 'running');
    const forged = {
      name: 'slow',
      stage: 'pre_plan',
      enforcementLevel: 'mandatory',
      status: 'overridden',
      overrideBy: 'eve',
    };
    await run.handle.signal('tasks', [forged]);
    await run.until('the forged one is seen', () => true);
    expect(run.recording.events).not.toContain('start plan-1');
    status = 'passed';
    expect(await run.result()).toMatchObject({ phase: 'success' });
    expect(mergeRunUpdates(run.recording).tasks).toMatchObject([{ name: 'slow', status: 'passed' }]);
  });
});
