/** Actions that the workflow itself waits for: timers, approvals and nested plans. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import type { ApprovalAnswer } from '../../api/plan/actions/approval-answers.js';
import type { ActionInput, StageInput } from '../../api/plan/snapshot/run.js';
import { planUndo } from '../../api/plan/undo/undo.js';
import {
  action,
  phasesOf,
  stages,
  startScriptedWorker,
  until,
  untilCancelled,
  workflow,
} from '../support/scripted.js';
import type { Script, ScriptedRun, ScriptedWorker } from '../support/scripted.js';
import { servers } from '../support/servers.js';
import type { RunInput } from '../../workflows/plan/contract.js';
import type { NestedTask } from '../../workflows/plan/contract/bridge.js';

let scripted: ScriptedWorker;
beforeAll(async () => {
  scripted = await startScriptedWorker(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

const one = (...actions: (string | ActionInput)[]) => stages({ name: 'one', workflows: [workflow(actions)] });
const timer = (name: string, ms?: number, extra: Partial<ActionInput> = {}) =>
  action(name, {
    type: 'Wait',
    step: { kind: 'timer', ...(ms !== undefined && { ms }) },
    harmless: true,
    ...extra,
  });

/** Waits until a status update contains `text`. */
async function waitForStatusText(run: ScriptedRun, text: string): Promise<void> {
  await pollFor(`status to show ${text}`, () => JSON.stringify(run.recording.mirrors).includes(text));
}

describe('a timed Wait', () => {
  it('runs in order as a timer without an activity, and appears in status [S3.55]', async () => {
    const began = Date.now();
    const run = await scripted.run({ stages: one('a', timer('pause', 1500), 'b') });
    await waitForStatusText(run, 'waiting until');
    const result = await run.result();
    expect(Date.now() - began).toBeGreaterThanOrEqual(1500);
    expect(phasesOf(result.stages)).toEqual([
      'one=Succeeded(Succeeded:a=Succeeded,pause=Succeeded/Elapsed,b=Succeeded)',
    ]);
    expect(result.stages[0]?.workflowExecutions?.[0]?.actionStatuses?.[1]?.message).toBe('waited 1.5s');
    expect(run.recording.events).toEqual(['start a', 'Succeeded a', 'start b', 'Succeeded b']);
  });

  it('ends immediately on a cancel', async () => {
    const run = await scripted.run({ stages: one(timer('pause', 3_600_000), 'b') });
    await waitForStatusText(run, 'waiting until');
    const cancelledAt = Date.now();
    await run.handle.signal('cancel');
    const result = await run.result();
    expect(Date.now() - cancelledAt).toBeLessThan(60_000);
    expect(result.phase).toBe('Cancelled');
    expect(phasesOf(result.stages)).toEqual([
      'one=Failed(Failed:pause=Failed/Cancelled,b=Skipped/Cancelled)',
    ]);
  });

  it('runs to completion after a cancel if it is not interruptible', async () => {
    const run = await scripted.run({ stages: one(timer('pause', 1500, { interruptible: false }), 'b') });
    await waitForStatusText(run, 'waiting until');
    await run.handle.signal('cancel');
    const result = await run.result();
    expect(phasesOf(result.stages)).toEqual([
      'one=Failed(Failed:pause=Succeeded/Elapsed,b=Skipped/Cancelled)',
    ]);
  });

  it('first calls the decide activity if it depends on outputs or a condition', async () => {
    const run = await scripted.run(
      { stages: one(timer('known'), timer('not'), timer('bad'), 'b') },
      {
        'decide known': { kind: 'timer', ms: 10 },
        'decide not': { kind: 'skipped', reason: 'WhenFalse', message: 'when is false: x' },
        'decide bad': { kind: 'failed', reason: 'UndefinedOutput', message: 'no such output' },
      },
    );
    expect(phasesOf((await run.result()).stages)).toEqual([
      'one=Failed(Failed:known=Succeeded/Elapsed,not=Skipped/WhenFalse,bad=Failed/UndefinedOutput,b=Skipped/FailFast)',
    ]);
  });

  it('leaves nothing to undo', async () => {
    const list = one('a', timer('pause', 10));
    const run = await scripted.run({ stages: list });
    const { stages: statuses } = await run.result();
    const [undo] = planUndo({ stages: list, statuses, undone: [] });
    expect(undo?.status.workflowExecutions?.[0]?.actionStatuses?.[1]).toMatchObject({
      phase: 'Skipped',
      reason: 'NothingToUndo',
    });
  });
});

describe('an optional notification', () => {
  it('is skipped if it cannot be delivered, and its dependents still run [S3.56]', async () => {
    const notify = action('tell', { type: 'Notify', optional: true, harmless: true });
    const run = await scripted.run(
      { stages: one(notify, action('b', { dependsOn: ['tell'] })) },
      { tell: { phase: 'Failed', reason: 'Unreachable', message: 'connection refused' } },
    );
    const result = await run.result();
    expect(result.phase).toBe('Succeeded');
    expect(phasesOf(result.stages)).toEqual([
      'one=Succeeded(Succeeded:tell=Skipped/NotDelivered,b=Succeeded)',
    ]);
    const [notification] = result.stages[0]?.workflowExecutions?.[0]?.actionStatuses ?? [];
    expect(notification?.message).toBe('connection refused');
  });

  it('fails the run when it is required', async () => {
    const run = await scripted.run(
      { stages: one(action('tell', { type: 'Notify' }), 'b') },
      { tell: { phase: 'Failed' } },
    );
    expect(phasesOf((await run.result()).stages)).toEqual([
      'one=Failed(Failed:tell=Failed/Test,b=Skipped/FailFast)',
    ]);
  });
});

describe('an approval', () => {
  const approval = (name = 'ok') =>
    action(name, { type: 'Approval', step: { kind: 'approval' }, harmless: true });
  const approvalRequest = (more: object = {}) => ({
    kind: 'approval' as const,
    message: 'switch to b?',
    approvers: { users: ['alice', 'bob'], groups: ['ops'] },
    quorum: 1,
    excludeRequester: true,
    defaultOutcome: 'Reject' as const,
    ...more,
  });
  let answers = 0;
  const answer = (run: ScriptedRun, user: string, more: Partial<ApprovalAnswer> = {}) =>
    scripted.signal(`${run.handle.workflowId}/s0`, 'answer', {
      id: `answer-${(answers += 1)}`,
      at: '0/0/1',
      decision: 'Approve',
      user,
      groups: [],
      time: new Date().toISOString(),
      verified: true,
      ...more,
    });
  const start = async (more: object = {}) => {
    const run = await scripted.run(
      { run: { requestedBy: 'alice' } as never, stages: one('a', approval(), 'b') },
      { 'decide ok': approvalRequest(more) },
    );
    await waitForStatusText(run, 'waiting for approval (0/');
    return run;
  };
  const ended = async (run: ScriptedRun) => {
    const { stages: list } = await run.result();
    return list[0]?.workflowExecutions?.[0]?.actionStatuses?.[1];
  };

  it('waits for a quorum of distinct approvers, excluding the requester', async () => {
    const run = await start({ quorum: 2 });
    await answer(run, 'alice');
    await waitForStatusText(run, 'alice requested this execution and cannot approve it');
    await answer(run, 'mallory', { groups: ['dev'] });
    await waitForStatusText(run, 'mallory is not among the approvers');
    await answer(run, 'bob', { comment: 'fine', id: 'once' });
    await waitForStatusText(run, 'waiting for approval (1/2)');
    await answer(run, 'bob', { id: 'once' });
    await answer(run, 'bob');
    await waitForStatusText(run, 'bob has already answered');
    expect(run.recording.events).not.toContain('start b');
    await answer(run, 'carol', { groups: ['ops'] });
    expect(await ended(run)).toMatchObject({
      phase: 'Succeeded',
      message: 'approved by bob, carol',
      outputs: {
        approval: {
          message: 'switch to b?',
          answers: [
            { user: 'bob', decision: 'Approve', comment: 'fine', verified: true },
            { user: 'carol', decision: 'Approve' },
          ],
        },
      },
    });
    expect(run.recording.events.at(-1)).toBe('Succeeded b');
  });

  it('ends with the first rejection', async () => {
    const run = await start({ quorum: 2 });
    await answer(run, 'bob');
    await answer(run, 'alice', { decision: 'Reject', comment: 'not today' });
    expect(await ended(run)).toMatchObject({
      phase: 'Failed',
      reason: 'Rejected',
      message: 'rejected by alice: not today',
      effect: 'None',
    });
    expect(run.recording.events).not.toContain('start b');
  });

  it.each([
    ['Reject', 'Failed'],
    ['Approve', 'Succeeded'],
  ])('expires with the default outcome %s', async (defaultOutcome, phase) => {
    const run = await start({ timeoutMs: 1000, defaultOutcome });
    expect(await ended(run)).toMatchObject({
      phase,
      message: expect.stringContaining('0 of 1 had approved after 1s'),
    });
  });

  it('ignores answers that were sent before it started waiting', async () => {
    let release = (): void => undefined;
    const before = new Promise<object>((resolve) => {
      release = () => {
        resolve({});
      };
    });
    const run = await scripted.run(
      { run: { requestedBy: 'alice' } as never, stages: one('a', approval()) },
      {
        a: () => Promise.race([untilCancelled(), before]),
        'decide ok': approvalRequest({ timeoutMs: 1500 }),
      },
    );
    await waitForStatusText(run, 'Running');
    await answer(run, 'bob', { id: 'early' });
    release();
    await waitForStatusText(run, 'waiting for approval (0/');
    await answer(run, 'bob', { id: 'early' });
    expect(await ended(run)).toMatchObject({ phase: 'Failed', reason: 'ApprovalExpired' });
  });

  it('ends immediately on a cancel', async () => {
    const run = await start();
    await run.handle.signal('cancel');
    expect(await ended(run)).toMatchObject({ phase: 'Failed', reason: 'Cancelled' });
    expect((await run.result()).phase).toBe('Cancelled');
  });
});

describe('a nested plan', () => {
  const nested = (extra: Partial<ActionInput> = {}) =>
    action('sub', { type: 'Plan', step: { kind: 'plan' }, ...extra });
  const ref = (phase: string) => ({ name: 'child', uid: 'u', plan: 'inner', phase });
  const waiting = (phase: string) => ({ kind: 'waiting', ref: ref(phase), message: `child is ${phase}` });
  const endedWith = (outcome: object) => ({ kind: 'ended', outcome });
  const succeeded = endedWith({ phase: 'Succeeded', outputs: { planExecutionRef: ref('Succeeded') } });
  /** Answers polls in order and repeats the last answer. Polls that request a stop are answered from `stopped`. */
  const scriptPolls = (answers: object[], stopped?: object[]) => {
    const left = [...answers];
    const ending = [...(stopped ?? [])];
    return (task: unknown) => {
      const list = (task as NestedTask).stop === true && stopped !== undefined ? ending : left;
      const answer = list.length > 1 ? list.shift() : list[0];
      return Promise.resolve(answer as never);
    };
  };
  const signalRefresh = (run: ScriptedRun, part = 's0') =>
    scripted.signal(`${run.handle.workflowId}/${part}`, 'look', undefined);

  it('runs in order, appears in status and is polled on a refresh signal', async () => {
    const run = await scripted.run(
      { stages: one('a', nested(), 'b') },
      { 'look sub': scriptPolls([waiting('Pending'), waiting('Running'), succeeded]) },
    );
    await waitForStatusText(run, 'child is Pending');
    const began = Date.now();
    await signalRefresh(run);
    await waitForStatusText(run, 'child is Running');
    await signalRefresh(run);
    const result = await run.result();
    // Without the signals, two polls would take twice the minimum interval of two seconds.
    expect(Date.now() - began).toBeLessThan(3900);
    expect(phasesOf(result.stages)).toEqual([
      'one=Succeeded(Succeeded:a=Succeeded,sub=Succeeded,b=Succeeded)',
    ]);
    expect(result.stages[0]?.workflowExecutions?.[0]?.actionStatuses?.[1]?.outputs).toEqual({
      planExecutionRef: ref('Succeeded'),
    });
    expect(run.recording.events).toEqual([
      ...['start a', 'Succeeded a', 'look sub', 'look sub', 'look sub', 'start b', 'Succeeded b'],
    ]);
  });

  it('is polled periodically without a refresh signal', async () => {
    const run = await scripted.run(
      { stages: one(nested()) },
      { 'look sub': scriptPolls([waiting('Running'), succeeded]) },
    );
    expect((await run.result()).phase).toBe('Succeeded');
  });

  it('fails the run when it fails', async () => {
    const run = await scripted.run(
      { stages: one(nested(), 'b') },
      {
        'look sub': scriptPolls([
          endedWith({ phase: 'Failed', reason: 'PlanBusy', message: 'busy', effect: 'None' }),
        ]),
      },
    );
    expect(phasesOf((await run.result()).stages)).toEqual([
      'one=Failed(Failed:sub=Failed/PlanBusy,b=Skipped/FailFast)',
    ]);
  });

  const cancelledChild = endedWith({
    phase: 'Failed',
    reason: 'PlanCancelled',
    message: 'was cancelled',
    effect: 'Done',
  });

  it('is stopped by a cancel, and the run waits until it has ended [S3.58]', async () => {
    const run = await scripted.run(
      { stages: one(nested(), 'b') },
      {
        'look sub': scriptPolls(
          [waiting('Running')],
          [waiting('Running'), waiting('Running'), cancelledChild],
        ),
      },
    );
    await waitForStatusText(run, 'child is Running');
    await run.handle.signal('cancel');
    const result = await run.result();
    expect(result.phase).toBe('Cancelled');
    expect(phasesOf(result.stages)).toEqual(['one=Failed(Failed:sub=Failed/Cancelled,b=Skipped/Cancelled)']);
    expect(result.stages[0]?.workflowExecutions?.[0]?.actionStatuses?.[0]).toMatchObject({
      effect: 'Done',
      message: 'cancelled while running; was cancelled',
    });
    expect(run.recording.events.filter((event) => event === 'look sub stop')).toHaveLength(3);
  });

  it('counts as succeeded if it succeeds just as the cancel arrives', async () => {
    const run = await scripted.run(
      { stages: one(nested(), 'b') },
      { 'look sub': scriptPolls([waiting('Running')], [succeeded]) },
    );
    await waitForStatusText(run, 'child is Running');
    await run.handle.signal('cancel');
    expect(phasesOf((await run.result()).stages)).toEqual([
      'one=Failed(Failed:sub=Succeeded,b=Skipped/Cancelled)',
    ]);
  });

  it('is stopped when it times out', async () => {
    const run = await scripted.run(
      { stages: one(nested({ step: { kind: 'plan', timeoutMs: 1000 } })) },
      { 'look sub': scriptPolls([waiting('Running')], [cancelledChild]) },
    );
    const [status] = (await run.result()).stages[0]?.workflowExecutions?.[0]?.actionStatuses ?? [];
    expect(status).toMatchObject({
      phase: 'Failed',
      reason: 'Timeout',
      message: 'timed out after 1s; was cancelled',
    });
  });

  it('is stopped when another workflow fails with FailFast', async () => {
    const run = await scripted.run(
      {
        stages: stages({
          name: 'one',
          parallel: true,
          failurePolicy: 'FailFast',
          workflows: [workflow([nested()]), workflow(['bad'])],
        }),
      },
      { 'look sub': scriptPolls([waiting('Running')], [cancelledChild]), bad: { phase: 'Failed' } },
    );
    expect(phasesOf((await run.result()).stages)[0]).toContain('sub=Failed/StageFailed');
  });

  it('receives a forced cancel, even after an earlier cancel', async () => {
    let forced = 0;
    const run = await scripted.run(
      { stages: one(nested(), 'b') },
      {
        'look sub': (task) => {
          const { force } = task as unknown as NestedTask;
          if (force === true) forced += 1;
          return Promise.resolve((force === true ? cancelledChild : waiting('Running')) as never);
        },
      },
    );
    await waitForStatusText(run, 'child is Running');
    await run.handle.cancel();
    await until(run, 'look sub stop');
    expect(forced).toBe(0);
    await run.handle.signal('cancel', { force: true });
    expect((await run.result()).phase).toBe('Cancelled');
    expect(forced).toBe(1);
  });

  it('continues after a cancel if it is not interruptible', async () => {
    const run = await scripted.run(
      { stages: one(nested({ interruptible: false }), 'b') },
      { 'look sub': scriptPolls([waiting('Running'), succeeded], [cancelledChild]) },
    );
    await waitForStatusText(run, 'child is Running');
    await run.handle.signal('cancel');
    expect(phasesOf((await run.result()).stages)).toEqual([
      'one=Failed(Failed:sub=Succeeded,b=Skipped/Cancelled)',
    ]);
  });

  /** Runs the stages with a nested plan that succeeds, then starts a Revert of that run. */
  async function startRevert(list: StageInput[], script: Script, more: Partial<RunInput> = {}) {
    const target = await scripted.run({ stages: list }, { 'look sub': scriptPolls([succeeded]) });
    const { stages: statuses } = await target.result();
    const undo = planUndo({ stages: list, statuses, undone: [] });
    return scripted.run(
      {
        run: { operation: 'Revert', target: { name: 'target', uid: 'uid' } } as never,
        undo,
        undoStatuses: undo.map((item) => item.status),
        ...more,
      },
      script,
    );
  }

  it('is undone within its own timeout or the undo timeout, whichever is longer [S3.58] [S5.55]', async () => {
    const bounds = { undoStepMs: 1000, settleMs: 60_000, pauseReminderMs: 500 };
    const list = one(nested({ step: { kind: 'plan', timeoutMs: 500 } }));
    const run = await startRevert(
      list,
      { 'look undo sub': scriptPolls([waiting('Running')], [cancelledChild]) },
      { bounds },
    );
    const result = await run.result();
    expect(result.phase).toBe('Failed');
    expect(result.stages[0]?.workflowExecutions?.[0]?.actionStatuses?.[0]).toMatchObject({
      phase: 'Failed',
      reason: 'Timeout',
      message: 'timed out after 1s; was cancelled',
    });
  });

  it('that is being undone is stopped by a cancel', async () => {
    const run = await startRevert(one(nested()), {
      'look undo sub': scriptPolls([waiting('Running')], [cancelledChild]),
    });
    await waitForStatusText(run, 'child is Running');
    await run.handle.signal('cancel');
    expect((await run.result()).phase).toBe('Cancelled');
  });

  it("is undone in order, appears in status meanwhile and is not limited by the action's shorter timeout", async () => {
    const list = one('a', nested({ step: { kind: 'plan', timeoutMs: 500 } }), action('z', { type: 'Job' }));
    const run = await startRevert(list, {
      'look undo sub': scriptPolls([waiting('Running'), succeeded], [cancelledChild]),
    });
    await waitForStatusText(run, 'child is Running');
    const result = await run.result();
    expect(result.phase).toBe('Succeeded');
    expect(run.recording.events).toEqual([
      ...['start undo z', 'Succeeded undo z', 'look undo sub', 'look undo sub'],
    ]);
  });
});
