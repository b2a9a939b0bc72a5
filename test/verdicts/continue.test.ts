/** Continuations on a real stack, checked against what their targets have received. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { API_VERSION, GROUP, LABELS } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { createClient } from '../../client/api/index.js';
import { grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, http, poll, unique, type Stack } from '../support/stack.js';
import { annotate, untilWaiting } from '../support/steering.js';
import { openBench, readReport, replaceWithBackup, takeBackup, type Bench } from './model/bench.js';

let bench: Bench;
let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [bench, recorder] = await Promise.all([openBench(), startRecorder()]);
  ({ stack } = bench);
});
afterAll(() => Promise.all([recorder.close(), bench.close()]));

const ONCE = { retryPolicy: { limit: 0 } };
const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const post = (name, query = '', more = {}) => ({
  name,
  type: 'HTTP',
  ...ONCE,
  http: { method: 'POST', url: `${recorder.url}/${name}?${query}` },
  rollback: {
    http: { method: 'POST', url: `${recorder.url}/undo-${name}?${query.startsWith('to=') ? query : ''}` },
  },
  ...more,
});
const sent = (name) => recorder.of(`/${name}`);
const keysOf = (name) => sent(name).map(({ key }) => key);
const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const mapKey = (name) => ({ ...MAP, namespace: stack.namespace, name });
const putMap = (name, by = 'before') =>
  stack.create({ ...MAP, metadata: { name, namespace: stack.namespace }, data: { by } });
const writerOf = async (name) => (await stack.kube.get<{ data: { by: string } }>(mapKey(name)))?.data.by;
const write = (name, operation = 'Apply') => ({
  name,
  type: 'KubernetesResource',
  ...ONCE,
  resource: {
    operation,
    manifest: JSON.stringify({
      ...MAP,
      metadata: { name, namespace: stack.namespace },
      data: { by: '{{ .executionName }}' },
    }),
  },
});
/** Waits until the ConfigMap of this name exists. */
const gate = (name, timeout = '10m') => ({
  name,
  type: 'Wait',
  timeout,
  ...ONCE,
  wait: { for: { ...MAP, name }, condition: 'has(object.data)' },
});
const job = (name) => ({
  name,
  type: 'Job',
  job: {
    namespace: stack.namespace,
    readOnly: true,
    template: {
      spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name, image: 'busybox' }] } } },
    },
  },
});
const ask = (more = {}) => ({
  name: 'ask',
  type: 'Approval',
  approval: { message: 'Go on?', approvers: { users: ['ana'] }, ...more },
});
const approve = async (run: DRPlanExecution) =>
  annotate(stack.kube.as({ user: 'ana' }), await untilWaiting(stack, run, 'Approval'), 'approve', 'true');

const plan = async (actions: Action[], spec = {}, name = unique('plan')) =>
  (await stack.simplePlan(name, actions, { plan: spec })).metadata.name;
const start = async (actions: Action[], spec = {}) => stack.execute(await plan(actions, spec));
const fail = async (actions: Action[], spec = {}) => stack.ended(await start(actions, spec));
const next = (run: DRPlanExecution, spec = {}) =>
  stack.execute(run.spec.planRef, { continueExecutionRef: run.metadata.name, reason: 'checked', ...spec });
const finish = async (run: DRPlanExecution, spec = {}) => stack.ended(await next(run, spec));
const revert = async (run: DRPlanExecution, spec = {}) => stack.ended(await stack.revert(run, spec));
const isFull = async (run: DRPlanExecution) => condition(await revert(run), 'FullyReverted').status;
const reach = (run: DRPlanExecution, action: number) =>
  stack.until(run, (now) => now.status?.stageStatuses && actionAt(now, 0, 0, action).phase === 'Running');
const cancelAt = async (run: DRPlanExecution, action: number) =>
  stack.ended(await annotate(stack.kube, await reach(run, action), 'cancel', 'true'));
const named = (name) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  namespace: stack.namespace,
  name,
  metadata: { name, namespace: stack.namespace },
});

/** Backs a run up while it waits at a gate, lets it finish, and restores the backup. */
async function loseSite(run: DRPlanExecution, index: number, gateName: string) {
  const id = run.spec.planRef;
  await poll(() =>
    bench
      .executionsOf(id)
      .some((now) => now.status?.stageStatuses && actionAt(now, 0, 0, index).phase === 'Running'),
  );
  const backup = await takeBackup(bench, id);
  await putMap(gateName);
  await stack.ended(run);
  await replaceWithBackup(bench, id, backup);
  return stack.until(run, ({ status }) => status?.phase === 'Failed' && status.temporal !== undefined);
}

describe.concurrent('a continuation', () => {
  it('keeps what is done, and is one recovery with its predecessor [S9.1] [S9.4] [S9.5] [S9.7]', async ({
    expect,
  }) => {
    await putMap('a-freeze');
    const first = await fail(
      [write('a-freeze'), post('a-promote'), write('a-open', 'Replace'), post('a-dns')],
      { objectives: { rto: '1h' }, report: {} },
    );
    const { name, uid } = first.metadata;
    await putMap('a-open', 'repaired');
    const shown = await cli('continue', name, '--name', 'a-second', '--yes', '--watch');
    expect(shown.code, shown.err).toBe(0);
    expect(shown.err).toMatch(/kept .*a-freeze.*a-promote.*\n +runs .*a-open.*a-dns/);
    const second = await stack.ended(named('a-second'));
    expect([keysOf('a-promote'), keysOf('a-dns'), await writerOf('a-open')]).toEqual([
      [`${uid}/s0/w0/a1/forward/0`],
      [`${uid}/s0/w0/a3/forward/0`],
      name,
    ]);
    expect([actionAt(second, 0, 0, 1).carriedOver, actionAt(second, 0, 0, 2).round]).toEqual([name, 1]);
    expect(second.status.objectives.rto).toMatchObject({
      state: 'Met',
      startTime: first.status.objectives.rto.startTime,
    });
    expect((await readReport(stack, second)).execution.continues).toMatchObject([{ name, phase: 'Failed' }]);

    await expect(next(first)).rejects.toThrow('was already continued');
    await expect(next(second)).rejects.toThrow('has succeeded');
    await expect(stack.revert(first, { force: true })).rejects.toThrow('was continued by "a-second"');
    expect([
      await isFull(second),
      await writerOf('a-freeze'),
      await writerOf('a-open'),
      sent('undo-a-promote').length,
    ]).toEqual(['True', 'before', 'repaired', 1]);
    for (const one of ['a-second', name]) {
      await stack.kube.delete(named(one));
      await poll(async () => (await stack.kube.get(named(one))) === undefined);
    }
  });

  it('starts once if two users ask at the same time [S9.1]', async ({ expect }) => {
    const first = await cancelAt(await start([gate('b-gate'), post('b-dns')]), 0);
    await putMap('b-gate');
    const results = await Promise.allSettled([1, 2, 3].map(() => finish(first)));
    expect([
      results.filter((one) => one.status === 'fulfilled' && one.value.status.phase === 'Succeeded').length,
      sent('b-dns').length,
    ]).toEqual([1, 1]);
  });

  it('is refused after a later run or a revert [S9.1]', async ({ expect }) => {
    const first = await fail([post('c-one'), write('c-missing', 'Replace')]);
    const later = await stack.ended(await stack.execute(first.spec.planRef));
    await expect(next(first)).rejects.toThrow('only the newest can be continued');
    await revert(later);
    await expect(next(later)).rejects.toThrow('undone at least in part');
  });

  it('is refused if its predecessor is missing, ran another plan or has lost its snapshot [S9.1]', async ({
    expect,
  }) => {
    const first = await fail([write('lost-missing', 'Replace')]);
    await expect(next(first, { continueExecutionRef: 'typo' })).rejects.toThrow(
      'there is no DRPlanExecution "typo"',
    );
    const other = await plan([post('lost-other')]);
    await expect(stack.execute(other, { continueExecutionRef: first.metadata.name })).rejects.toThrow(
      `ran plan "${first.spec.planRef}", not "${other}"`,
    );
    await stack.kube.delete({
      ...mapKey(first.status.snapshotRef.name),
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
    });
    await expect(next(first)).rejects.toThrow(`the snapshot of execution "${first.metadata.name}" is lost`);
  });

  it('repeats an unanswered request only on demand, and with its key [S9.3]', async ({ expect }) => {
    const first = await fail([post('d-promote', 'held', { timeout: '5s' }), post('d-dns')]);
    await expect(next(first)).rejects.toThrow(/d-promote\) may have taken effect/);
    const second = await finish(first, { repeatActions: ['d-promote'] });
    expect(keysOf('d-promote')).toEqual(Array(2).fill(`${first.metadata.uid}/s0/w0/a0/forward/0`));
    const client = createClient({ kubeconfig: servers.kubeconfig, namespace: stack.namespace });
    const third = await client.wait(
      await client.continue(second.metadata.name, { skip: ['d-promote'], reason: 'it is promoted' }),
    );
    expect([
      third.phase,
      await isFull(await stack.get(named(third.name))),
      sent('undo-d-promote').length,
    ]).toEqual(['Succeeded', 'True', 1]);
  });

  it('needs the verb override for a choice, and never passes an Approval [S9.1]', async ({ expect }) => {
    const first = await cancelAt(await start([gate('e-gate'), ask()]), 0);
    await expect(next(first, { skipActions: ['ask'] })).rejects.toThrow('only its approvers');
    await expect(next(first, { skipActions: ['e-gate'], reason: ' ' })).rejects.toThrow('needs a reason');
    await grant(
      stack.kube,
      { namespace: stack.namespace, name: 'eve' },
      [{ apiGroups: [GROUP, ''], resources: ['*'], verbs: ['create', 'execute', 'use'] }],
      { kind: 'User', name: 'eve' },
    );
    const { apiVersion, kind, metadata } = named('e-second');
    const asEve = (more) =>
      stack.kube.as({ user: 'eve' }).create(
        {
          apiVersion,
          kind,
          metadata,
          spec: { ...first.spec, continueExecutionRef: first.metadata.name, reason: 'r', ...more },
        },
        { dryRun: true },
      );
    await poll(() => asEve({}).catch(() => undefined));
    await expect(asEve({ skipActions: ['e-gate'] })).rejects.toThrow('override');
  });

  it('takes over a running switchover as an Emergency, and asks for its approval again [S9.2] [S9.3]', async ({
    expect,
  }) => {
    const first = await start([
      ask(),
      post('f-freeze'),
      post('f-fence', '', { when: 'runMode == "Emergency"' }),
      { ...gate('f-drain'), when: 'runMode == "Planned"' },
      post('f-promote'),
    ]);
    await approve(first);
    await expect(next(await reach(first, 3))).rejects.toThrow('is in use');
    const second = await next(first, { runMode: 'Emergency', preempt: true });
    await untilWaiting(stack, second, 'Approval');
    expect(sent('f-fence')).toEqual([]);
    await approve(second);
    expect([(await stack.ended(second)).status.phase, (await stack.get(first)).status.reason]).toEqual([
      'Succeeded',
      'Preempted',
    ]);
    expect(['f-freeze', 'f-fence', 'f-promote'].map((name) => sent(name).length)).toEqual([1, 1, 1]);
  });

  it('undoes each action with the parameter that it ran with [S9.2]', async ({ expect }) => {
    const to = 'to={{ .params.to }}';
    const spec = { globalParams: [{ name: 'to', value: 'a' }], steering: { changeableParams: ['to'] } };
    const first = await cancelAt(
      await start([post('g-one', to), gate('g-gate'), post('g-two', to)], spec),
      1,
    );
    await putMap('g-gate');
    await expect(next(first, { params: [{ name: 'other', value: 'b' }] })).rejects.toThrow(
      '"other" may not change',
    );
    await revert(await finish(first, { params: [{ name: 'to', value: 'b' }] }));
    expect(
      ['g-one', 'g-two', 'undo-g-one', 'undo-g-two'].flatMap((name) => sent(name).map(({ query }) => query)),
    ).toEqual(['?to=a', '?to=b', '?to=a', '?to=b']);
  });

  it('undoes a stage that asked for its approval again after the later ones [S9.5]', async ({ expect }) => {
    const workflows = {
      'l-one': [ask(), post('l-fence')],
      'l-two': [post('l-promote')],
      'l-three': [write('l-missing', 'Replace')],
    };
    for (const [name, actions] of Object.entries(workflows)) await stack.workflow(name, { actions });
    await stack.plan('l', {
      stages: Object.keys(workflows).map((name) => ({ name, workflows: [{ workflowRef: { name } }] })),
    });
    const first = await stack.ended(await approve(await stack.execute('l')));
    await revert(await stack.ended(await approve(await next(first, { runMode: 'Emergency' }))));
    expect(recorder.requests.map(({ path }) => path).filter((path) => path.startsWith('/undo-l-'))).toEqual([
      '/undo-l-promote',
      '/undo-l-fence',
    ]);
  });

  it('evaluates a condition on a failed action again [S9.3]', async ({ expect }) => {
    const actions = [
      write('m-promote', 'Replace'),
      post('m-dns', '', { when: 'phases["m-promote"] == "Succeeded"' }),
      post('m-page'),
    ];
    await stack.simplePlan('m', actions, { workflow: { failurePolicy: 'Continue' } });
    const first = await stack.ended(await stack.execute('m'));
    await putMap('m-promote');
    expect([sent('m-page').length, (await finish(first)).status.phase, sent('m-dns').length]).toEqual([
      1,
      'Succeeded',
      1,
    ]);
  });

  it('selects the objects of a write without effect again [S9.4]', async ({ expect }) => {
    const put = (name, immutable) =>
      stack.create({
        ...MAP,
        metadata: { name, namespace: stack.namespace, labels: { tier: 'n' } },
        data: { by: 'before' },
        immutable,
      });
    await put('n-one', true);
    const resource = {
      operation: 'Patch',
      selector: { matchLabels: { tier: 'n' } },
      manifest: JSON.stringify({ ...MAP, data: { by: 'plan' } }),
    };
    const first = await fail([{ ...write('n'), resource }]);
    await stack.kube.delete(mapKey('n-one'));
    await put('n-two', false);
    const second = await finish(first);
    expect([await writerOf('n-two'), await isFull(second), await writerOf('n-two')]).toEqual([
      'plan',
      'True',
      'before',
    ]);
  });

  it('rolls back the whole chain [S9.5]', async ({ expect }) => {
    await putMap('h-old');
    const actions = [write('h-old'), write('h-new', 'Create'), gate('h-gate'), write('h-missing', 'Replace')];
    const second = await finish(await cancelAt(await start(actions, { onFailure: 'Rollback' }), 2), {
      skipActions: ['h-gate'],
    });
    expect([
      condition(second, 'RolledBack').status,
      await writerOf('h-old'),
      await writerOf('h-new'),
    ]).toEqual(['True', 'before', undefined]);
  });

  it('needs the outputs that its actions read [S9.2]', async ({ expect }) => {
    const read = http('big', `${recorder.url}/i-big?body=${'x'.repeat(2000)}`);
    const use = post('i-use', '', { when: 'size(outputs.big.httpResponse.body) == 2000' });
    const first = await cancelAt(
      await start([
        { ...read, http: { ...read.http, method: 'GET', sensitive: false } },
        gate('i-gate'),
        use,
      ]),
      1,
    );
    await putMap('i-gate');
    await expect(next(first)).rejects.toThrow('too large to keep in status');
    expect([(await finish(first, { repeatActions: ['big'] })).status.phase, sent('i-use').length]).toEqual([
      'Succeeded',
      1,
    ]);
  });

  it.for(['continue', 'retry', 'nested'])('continues a nested plan: %s [S9.6]', async (how, { expect }) => {
    const inner = await plan([write(`${how}-r`), post(`${how}-promote`), write(`${how}-two`, 'Replace')]);
    let run = await start([{ name: 'db', type: 'Plan', plan: { name: inner } }], {
      onFailure: how === 'retry' ? 'Pause' : 'Stop',
    });
    run = await (how === 'retry' ? untilWaiting(stack, run, 'Failure') : stack.ended(run));
    await putMap(`${how}-two`);
    if (how === 'nested')
      await finish(await stack.get(named(actionAt(run, 0, 0, 0).outputs.planExecutionRef.name)));
    if (how === 'retry') {
      expect((await cli('retry', run.metadata.name)).err).toContain('the whole nested plan of db');
      await cli('retry', run.metadata.name, '--continue', '--yes');
    } else run = await next(run);
    expect([(await stack.ended(run)).status.phase, sent(`${how}-promote`).length]).toEqual(['Succeeded', 1]);
    expect([
      await isFull(run),
      await writerOf(`${how}-r`),
      await writerOf(`${how}-two`),
      sent(`undo-${how}-promote`).length,
    ]).toEqual(['True', undefined, 'before', 1]);
  });

  it('adopts the Job and the objects of a restored run [S9.4]', async ({ expect }) => {
    await putMap('j-old');
    const first = await start([write('j-old'), gate('j-gate'), job('j-job'), write('j-new', 'Create')]);
    const copy = await loseSite(first, 1, 'j-gate');
    const listJobs = async () =>
      (
        await stack.kube.list(
          { apiVersion: 'batch/v1', kind: 'Job' },
          { labelSelector: `${LABELS.execution}=${first.metadata.uid}` },
        )
      ).items;
    const { metadata } = (await listJobs())[0]!;
    const second = await finish(copy);
    expect([second.status.phase, actionAt(second, 0, 0, 2).outputs.jobRef.uid]).toEqual([
      'Succeeded',
      metadata.uid,
    ]);
    expect([await isFull(second), await writerOf('j-old'), await writerOf('j-new')]).toEqual([
      'True',
      'before',
      undefined,
    ]);
  });

  it('keeps the key of an unanswered request after a rejection [S9.4]', async ({ expect }) => {
    const retryPolicy = { limit: 1, interval: '1s' };
    const first = await fail([post('m-promote', 'held&status=429', { timeout: '5s', retryPolicy })]);
    recorder.release('/m-promote');
    await finish(first, { repeatActions: ['m-promote'] });
    expect(keysOf('m-promote')).toEqual(Array(4).fill(`${first.metadata.uid}/s0/w0/a0/forward/0`));
  });

  it('does not roll back around an action that may have run [S9.5]', async ({ expect }) => {
    const actions = [post('u-fence'), gate('u-gate', '20s'), post('u-promote')];
    const copy = await loseSite(await start(actions, { onFailure: 'Rollback' }), 1, 'u-gate');
    await stack.kube.delete(mapKey('u-gate'));
    const { status } = await finish(copy, { force: true, skipActions: ['u-promote'] });
    expect([status.message, sent('undo-u-fence')]).toEqual([expect.stringContaining('not rolled back'), []]);
  });

  it('never takes the result of a write for its lost prior state [S9.1] [S9.4]', async ({ expect }) => {
    await putMap('k-old');
    const copy = await loseSite(
      await start(
        [post('k-one'), gate('k-gate'), { ...write('k-old'), emergency: { tolerateFailure: true } }],
        { onFailure: 'Rollback' },
      ),
      1,
      'k-gate',
    );
    await expect(next(copy)).rejects.toThrow('may have undone actions');
    const second = await finish(copy, { force: true, runMode: 'Emergency' });
    expect([second.status.reason, sent('undo-k-one')]).toEqual(['DecisionNeeded', []]);
    const third = await finish(second, { repeatActions: ['k-old'], runMode: 'Emergency' });
    expect([third.status.phase, actionAt(await revert(third), 0, 0, 2).reason]).toEqual([
      'Succeeded',
      'PriorStateMissing',
    ]);
    expect(condition(await revert(third, { skipActions: ['k-old'] }), 'FullyReverted').status).toBe('False');
  });
});

it('continues and reverts one item of a forEach over a nested plan, although another ran later [S9.6]', async ({
  expect,
}) => {
  const [inner, outer] = [unique('inner'), unique('outer')];
  const call = (path: string) => ({
    http: { method: 'POST', url: `${recorder.url}/${path}-{{ .params.item }}` },
  });
  const parameters = [{ name: 'item' }];
  await putMap('item-y');
  await stack.workflow(inner, {
    parameters,
    actions: [
      { name: 'call', type: 'HTTP', ...call('item'), rollback: call('undo-item') },
      { ...write('item-{{ .params.item }}', 'Replace'), name: 'write' },
    ],
  });
  await stack.plan(inner, { stages: [{ name: 's', workflows: [{ workflowRef: { name: inner } }] }] });
  const params = [{ name: 'item', value: '{{ .params.item }}' }];
  await stack.workflow(outer, {
    parameters,
    actions: [{ name: 'n', type: 'Plan', plan: { name: inner, rerun: 'Allowed', params } }],
  });
  const forEach = { param: 'item', items: ['x', 'y'] };
  await stack.plan(outer, {
    failurePolicy: 'Continue',
    stages: [{ name: 's', workflows: [{ workflowRef: { name: outer }, forEach }] }],
  });
  const first = await stack.ended(await stack.execute(outer));
  expect([first.status.phase, sent('item-y').length]).toEqual(['Failed', 1]);

  await putMap('item-x');
  const second = await finish(first);
  expect(second.status.phase, second.status.message).toBe('Succeeded');
  expect(await isFull(second)).toBe('True');
  expect(['item-x', 'item-y', 'undo-item-x', 'undo-item-y'].map((name) => sent(name).length)).toEqual([
    1, 1, 1, 1,
  ]);
  expect([await writerOf('item-x'), await writerOf('item-y')]).toEqual(['before', 'before']);
});
