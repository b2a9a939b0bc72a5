/** Steering real runs (docs/dev/contracts/operations/1-steering.md). */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { GROUP } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { kill, repairStack, restartDeadComponents } from '../support/stack-processes.js';
import { actionAt, condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import {
  annotate,
  eventMessages,
  newestRequestId,
  resultOf,
  steer,
  untilWaiting,
} from '../support/steering.js';
import { crashBridgeAt } from '../faults/bridge-crash.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('steering'), startRecorder()]);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const call = (path: string, query = '', more = {}) =>
  http(path, `${recorder.url}/${path}?${query}`, { retryPolicy: { limit: 0 }, ...more });
const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const arrived = (path: string) =>
  poll(
    () => Promise.resolve(recorder.of(path).length),
    (count) => count > 0,
  );
const start = async (actions: Action[], more = {}, on = stack) =>
  on.execute((await on.simplePlan(unique('plan'), actions, more)).metadata.name);
const failing = async (actions: Action[], plan = {}, workflow = {}) =>
  untilWaiting(stack, await start(actions, { plan: { onFailure: 'Pause', ...plan }, workflow }), 'Failure');
const signal = (execution: DRPlanExecution, name: string, argument: unknown) =>
  stack.temporal.workflow.getHandle(execution.status.temporal.workflowId).signal(name, argument);

async function startStages(stages: Action[][], plan = {}): Promise<DRPlanExecution> {
  const names = stages.map(() => unique('part'));
  for (const [index, actions] of stages.entries()) await stack.workflow(names[index], { actions });
  const spec = { stages: names.map((name) => ({ name, workflows: [{ workflowRef: { name } }] })), ...plan };
  return stack.execute((await stack.plan(unique('plan'), spec)).metadata.name);
}

async function userWith(plan: string, verbs: string[]) {
  const name = unique('user');
  const rules = [
    { apiGroups: [GROUP], resources: ['drplanexecutions'], verbs: ['get', 'patch'] },
    { apiGroups: [GROUP], resources: ['drplans'], resourceNames: [plan], verbs },
  ];
  await grant(stack.kube, { namespace: stack.namespace, name }, rules, { kind: 'User', name });
  return { name, kube: stack.kube.as({ user: name }) };
}

describe('a pause', () => {
  it('lets running actions end and starts no action or stage until the resume [O1.1] [O1.9] [O2.1] [O2.5] [O3.1]', async () => {
    const run = await startStages([[call('p1', 'held'), call('p2', 'held')], [call('p3')]]);
    await arrived('/p1');
    expect(await steer(stack, run, 'pause', 'replica is lagging')).toMatchObject({
      result: 'Applied',
      verified: true,
      reason: 'replica is lagging',
    });
    recorder.release('/p1');
    const paused = await stack.until(run, (now) => actionAt(now, 0, 0, 0).phase === 'Succeeded');
    expect(actionAt(paused, 0, 0, 1).phase).toBe('Pending');
    expect(paused.status).toMatchObject({ phase: 'Running', waitingFor: 'Pause' });
    expect(condition(paused, 'Progressing')).toMatchObject({ status: 'False', reason: 'PausedByUser' });
    expect(paused.metadata.annotations[`${GROUP}/pause`]).toBeUndefined();
    expect((await steer(stack, run, 'pause')).message).toBe('the run was already paused');
    expect(recorder.of('/p2')).toEqual([]);

    expect((await steer(stack, run, 'resume')).waitingSince).toBe(paused.status.interventions[0].time);
    await arrived('/p2');
    expect(await cli('pause', run.metadata.name, '--wait')).toMatchObject({ code: 0 });
    recorder.release('/p2');
    await stack.until(run, ({ status }) => status.stageStatuses[0].phase === 'Succeeded');
    await steer(stack, run, 'pause');
    expect(recorder.of('/p3')).toEqual([]);
    expect(await cli('resume', run.metadata.name, '--wait', '--yes')).toMatchObject({ code: 0 });
    const { status } = await stack.ended(run);
    expect(status.phase).toBe('Succeeded');
    expect(status.waitingFor).toBeUndefined();
    expect(status.interventions.map(({ verb }) => verb)).toEqual([
      'pause',
      'pause',
      'resume',
      'pause',
      'pause',
      'resume',
    ]);
    await poll(
      () => eventMessages(stack, run.metadata.name, 'RequestApplied'),
      ({ length }) => length === 6,
    );
  });

  it('delays a rollback, which then cannot be paused [O2.2] [O1.5]', async () => {
    const undoable = call('r1', '', {
      rollback: { http: { url: `${recorder.url}/r1-back?held`, method: 'POST' } },
    });
    const run = await start([undoable, call('r2', 'held&status=400')], { plan: { onFailure: 'Rollback' } });
    await arrived('/r2');
    await steer(stack, run, 'pause');
    recorder.release('/r2');
    await stack.until(run, ({ status }) => status.stageStatuses[0].phase === 'Failed');
    await steer(stack, run, 'pause');
    expect(recorder.of('/r1-back')).toEqual([]);
    await steer(stack, run, 'resume');
    await arrived('/r1-back');
    expect(await steer(stack, run, 'pause')).toMatchObject({ result: 'Refused', refusal: 'NotWhileUndoing' });
    recorder.release('/r1-back');
    expect(condition(await stack.ended(run), 'RolledBack').status).toBe('True');
  });

  it('holds the next step of a revert, and ends with a cancel [O2.1] [O2.2]', async () => {
    const undoable = (path: string) =>
      call(path, '', { rollback: { http: { url: `${recorder.url}/${path}-back?held`, method: 'POST' } } });
    const revert = await stack.revert(await stack.ended(await start([undoable('v1'), undoable('v2')])));
    await arrived('/v2-back');
    await stack.until(revert, ({ status }) => status?.phase === 'Running');
    await steer(stack, revert, 'pause');
    recorder.release('/v2-back');
    await stack.until(revert, (now) => actionAt(now, 0, 0, 1).phase === 'Succeeded');
    await annotate(stack.kube, revert, 'cancel', 'true');
    expect((await stack.ended(revert)).status.phase).toBe('Cancelled');
    expect(recorder.of('/v1-back')).toEqual([]);
  });
});

describe('a retry with changed parameters', () => {
  const withStatus = (path: string) => ({
    ...call(path),
    http: { url: `${recorder.url}/${path}/{{ .params.endpoint }}?status={{ .params.code }}`, method: 'POST' },
    rollback: { http: { url: `${recorder.url}/${path}-back/{{ .params.endpoint }}`, method: 'POST' } },
  });
  const workflow = {
    parameters: [
      { name: 'endpoint', default: 'db-1' },
      { name: 'code', type: 'number', default: 400 },
      { name: 'fixed', default: 'x' },
    ],
  };
  const plan = { steering: { changeableParams: ['endpoint', 'code'] } };

  it('applies to later actions, and a revert uses the values that each action ran with [O2.3] [O9.1]', async () => {
    const first = {
      ...withStatus('first'),
      http: { url: `${recorder.url}/first/{{ .params.endpoint }}`, method: 'POST' },
    };
    const run = await failing([first, withStatus('promote'), withStatus('last')], plan, workflow);
    const { name } = run.metadata;
    const retried = await cli(
      'retry',
      name,
      '--action',
      'promote',
      '-p',
      'endpoint=db-2',
      '-p',
      'code=200',
      '--reason',
      'typo',
      '--wait',
      '--yes',
    );
    expect(retried.err).toContain('applied: the failed actions run again');
    const ended = await stack.ended(run);
    expect(ended.status.phase).toBe('Succeeded');
    expect(ended.status.stageStatuses[0].workflowExecutions[0].paramOverrides).toMatchObject([
      { params: { endpoint: 'db-2', code: 200 } },
    ]);
    expect((await stack.ended(await stack.revert(ended))).status.phase).toBe('Succeeded');
    expect(
      recorder.requests.map(({ path }) => path).filter((path) => /^\/(first|promote|last)/.test(path)),
    ).toEqual([
      '/first/db-1',
      '/promote/db-1',
      '/promote/db-2',
      '/last/db-2',
      '/last-back/db-2',
      '/promote-back/db-2',
      '/first-back/db-1',
    ]);
  });

  it('needs force after a failure that may have had an effect [O2.3]', async () => {
    const run = await failing(
      [withStatus('doubt')],
      { ...plan, globalParams: [{ name: 'code', value: 500 }] },
      workflow,
    );
    const request = { at: '0/0', reason: 'r', params: { code: 200 } };
    await expect(annotate(stack.kube, run, 'retry', request)).rejects.toThrow(
      /EffectInDoubt.*"doubt" may have taken effect/,
    );
    expect((await steer(stack, run, 'retry', { ...request, force: true })).result).toBe('Applied');
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
  });

  it('is rejected, and changes nothing, if it is malformed or does not fit the run [O1.2] [O1.4] [O2.3]', async () => {
    const run = await failing([call('ok'), withStatus('bad')], plan, workflow);
    const cases: [string, string | object, RegExp][] = [
      ['retry', { at: '0/7' }, /no position "0\/7"; possible now: retry, skip or abort at 0\/0 \(bad\)/],
      ['retry', { at: '0/0/0' }, /action "ok" at 0\/0\/0 is Succeeded/],
      ['retry', { at: '0/0/1', round: 3 }, /for round 3, but the failure at 0\/0\/1 is from round 0/],
      ['retry', 'just a reason', /at is missing/],
      ['retry', '{"at": ', /not a JSON object/],
      ['skip', { at: '0/0/1' }, /reason is missing/],
      ['pause', 'x'.repeat(501), /must be a text of at most 500 characters/],
      [
        'retry',
        { at: '0/0', reason: 'r', params: { fixed: 'y' } },
        /"fixed" may not change.*can change endpoint, code/,
      ],
      [
        'retry',
        { at: '0/0', reason: 'r', params: { code: 'many' } },
        /declared as number, but its value is "many"/,
      ],
      ['clean-up', '', /not holding/],
    ];
    for (const [verb, value, message] of cases)
      await expect(annotate(stack.kube, run, verb, value)).rejects.toThrow(message);
    expect((await stack.get(run)).metadata.annotations[`${GROUP}/requests`]).toBeUndefined();
    await steer(stack, run, 'abort', { at: '0/0' });
    expect((await stack.ended(run)).status.phase).toBe('Failed');
    await expect(annotate(stack.kube, run, 'pause', '')).rejects.toThrow(
      /is Failed; only a running execution/,
    );
  });
});

describe('a skip', () => {
  it('of a failed action needs a reason on the command line', async () => {
    const run = await failing([call('k1', 'status=400')]);
    const command = ['skip', run.metadata.name, '--yes'];
    expect(await cli(...command)).toMatchObject({ code: 64, err: expect.stringContaining('add --reason') });
    expect(await cli(...command, '--reason', 'done by hand')).toMatchObject({ code: 0 });
    expect((await stack.ended(run)).status.interventions).toMatchObject([{ reason: 'done by hand' }]);
  });

  it('applies to a running Wait, a pending action and an action of a later stage, but not to an approval [O2.4] [O1.7]', async () => {
    const sleep = { name: 'sleep', type: 'Wait', wait: { duration: '1h' } };
    const watch = {
      name: 'watch',
      type: 'Wait',
      wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'never' }, ready: true },
    };
    const ask = {
      name: 'ask',
      type: 'Approval',
      when: 'false',
      approval: { message: 'go?', approvers: { users: ['a'] } },
    };
    const run = await startStages([
      [sleep, watch, call('s1'), call('s2')],
      [call('s3'), ask, call('s4')],
    ]);
    const running = (index: number) =>
      stack.until(run, (now) => actionAt(now, 0, 0, index)?.phase === 'Running');
    const skip = (at: string) => steer(stack, run, 'skip', { at, reason: 'not needed' });
    await running(0);
    await expect(skip('1/0/1')).rejects.toThrow('ApprovalNotSkippable');
    for (const at of ['0/0/2', '1/0/0', '0/0/0']) expect((await skip(at)).result).toBe('Applied');
    await running(1);
    const command = ['skip', run.metadata.name, '--action', 'watch', '--wait', '--yes'];
    expect(await cli(...command)).toMatchObject({ code: 64, err: expect.stringContaining('needs a reason') });
    expect(await cli(...command, '--reason', 'not today')).toMatchObject({
      code: 0,
    });
    const ended = await stack.ended(run);
    expect(ended.status.phase).toBe('Succeeded');
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({
      reason: 'SkippedByUser',
      message: expect.stringMatching(/^skipped by \S+: not needed$/),
    });
    expect(actionAt(ended, 0, 0, 1).message).toMatch(/: not today$/);
    expect(['/s1', '/s2', '/s3', '/s4'].map((path) => recorder.of(path).length)).toEqual([0, 1, 0, 1]);
  });
});

describe('authorization', () => {
  it('needs steer, and override for a skip, and records the user [O1.3] [O1.9]', async () => {
    const run = await failing([call('a1', 'status=400'), call('a2')]);
    const [reader, steerer, overrider] = await Promise.all(
      ['get', 'steer', 'override'].map((verb) => userWith(run.spec.planRef, [verb])),
    );
    const skip = { at: '0/0', reason: 'done by hand' };
    await expect(annotate(reader.kube, run, 'pause', '')).rejects.toThrow(/may not steer plan/);
    await expect(annotate(steerer.kube, run, 'skip', skip)).rejects.toThrow(/may not override plan/);
    const forged = await annotate(steerer.kube, run, 'requests', '[{"id":"x"}]');
    expect(forged.metadata.annotations[`${GROUP}/requests`]).toBeUndefined();
    expect(await steer(stack, run, 'resume', '', steerer.kube)).toMatchObject({ user: steerer.name });
    expect(await steer(stack, run, 'skip', skip, overrider.kube)).toMatchObject({
      user: overrider.name,
      verified: true,
    });
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
    await poll(
      () => eventMessages(stack, run.metadata.name, 'RequestApplied'),
      (notes) =>
        notes.includes(
          `skip at 0/0 by ${overrider.name}: the failed actions are skipped; reason: done by hand`,
        ),
    );
  });

  it('drops a request that the bridge did not seal, and records a permitted signal as not verified [O1.6] [O1.10]', async () => {
    const run = await failing([call('u1', 'status=400')], { steering: { requireAuthorization: false } });
    const forged = {
      id: 'forged',
      verb: 'skip',
      at: '0/0',
      reason: 'r',
      user: 'admin',
      verified: true,
      time: new Date().toISOString(),
    };
    for (const argument of [forged, { ...forged, seal: 'x' }, null]) await signal(run, 'steer', argument);
    await steer(stack, run, 'resume');
    await signal(run, 'abort', { requestedBy: 'dana', reason: 7 });
    const { status } = await stack.ended(run);
    expect(status.phase).toBe('Failed');
    expect(status.interventions).toMatchObject([
      { verb: 'resume' },
      { verb: 'abort', user: 'dana', verified: false, at: '0/0' },
    ]);
  });

  it('ignores unsealed signals by default [O1.10]', async () => {
    const run = await failing([call('q1', 'status=400')]);
    for (const name of ['skip', 'retry', 'abort']) await signal(run, name, {});
    await steer(stack, run, 'abort', { at: '0/0' });
    const { status } = await stack.ended(run);
    expect(status).toMatchObject({ phase: 'Failed', interventions: [{ verb: 'abort', verified: true }] });
    expect(recorder.of('/q1')).toHaveLength(1);
  });

  it('ignores an annotation that bypassed admission, and the command reports it [O1.4]', async () => {
    const open = await openStack('unadmitted', { admission: 'disabled' });
    onTestFinished(() => open.close());
    const run = await untilWaiting(
      open,
      await start([call('f1', 'fail=1')], { plan: { onFailure: 'Pause' } }, open),
      'Failure',
    );
    const command = (...args: string[]) => drover(...args, run.metadata.name, '--yes', '-n', open.namespace);
    expect(await command('pause')).toMatchObject({
      code: 3,
      err: expect.stringContaining('was not recorded'),
    });
    await poll(
      () => eventMessages(open, run.metadata.name, 'RequestNotVerified'),
      ({ length }) => length > 0,
    );
    expect(await command('retry')).toMatchObject({
      code: 3,
      err: expect.stringContaining('--unverified-approvals'),
    });
    expect(await command('cancel')).toMatchObject({ code: 0 });
    const ended = await open.ended(run);
    expect(ended.status.phase).toBe('Failed');
    expect(ended.status.interventions).toBeUndefined();
    expect(Object.keys(ended.metadata.annotations).filter((name) => /pause|retry/.test(name))).toEqual([]);
  });
});

describe('a request during an outage', () => {
  it('takes effect once if the bridge crashes before it records the result [O1.7] [O11.3]', async () => {
    onTestFinished(repairStack);
    const run = await failing([call('c1', 'status=400')]);
    const crashed = await crashBridgeAt(stack.kube, {
      resource: 'drplanexecutions/status',
      matches: ({ object }) =>
        object.metadata.uid === run.metadata.uid &&
        JSON.stringify(object.status).includes('"result":"Applied"'),
      write: 'lost',
    });
    const id = newestRequestId(await annotate(stack.kube, run, 'retry', { at: '0/0' }));
    await crashed();
    await restartDeadComponents();
    expect((await resultOf(stack, run, id)).result).toBe('Applied');
    await stack.until(
      run,
      (now) => actionAt(now, 0, 0, 0).round === 1 && now.status.waitingFor === 'Failure',
    );
    await steer(stack, run, 'abort', { at: '0/0', round: 1 });
    expect((await stack.ended(run)).status.interventions).toHaveLength(2);
    expect(recorder.of('/c1')).toHaveLength(2);
  });

  it('takes effect once, although a restarted bridge sends it again [O1.7] [O1.8] [O11.3]', async () => {
    onTestFinished(repairStack);
    const run = await failing([call('o1', 'status=400')]);
    await kill('worker');
    const id = newestRequestId(await annotate(stack.kube, run, 'retry', { at: '0/0' }));
    for (let count = 1; count < 20; count += 1) await annotate(stack.kube, run, 'resume', String(count));
    await expect(annotate(stack.kube, run, 'resume', '')).rejects.toThrow('TooManyRequests');
    await kill('bridge');
    await restartDeadComponents();
    expect((await resultOf(stack, run, id)).result).toBe('Applied');
    await stack.until(
      run,
      (now) =>
        now.status.interventions.length === 20 &&
        actionAt(now, 0, 0, 0).round === 1 &&
        now.status.waitingFor === 'Failure',
    );
    await steer(stack, run, 'abort', { at: '0/0', round: 1 });
    await stack.ended(run);
    expect(recorder.of('/o1')).toHaveLength(2);
  });

  it('is refused with RunEnded if the run closes first [O1.5]', async () => {
    onTestFinished(repairStack);
    const run = await failing([call('e1', 'status=400')]);
    await kill('worker');
    await annotate(stack.kube, run, 'retry', { at: '0/0' });
    await stack.temporal.workflow.getHandle(run.status.temporal.workflowId).terminate('test');
    await annotate(stack.kube, run, 'cancel', 'true');
    await restartDeadComponents();
    expect((await stack.ended(run)).status.interventions).toMatchObject([
      { result: 'Refused', refusal: 'RunEnded' },
    ]);
  });
});
