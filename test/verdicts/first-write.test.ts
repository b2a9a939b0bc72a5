/** The check before a Planned run's first write, with a second cluster as the primary. */
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import type { Action, DRPlanExecutionSpec, DRPlanSpec } from '../../api/plan/types.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay } from '../../local/network/relay.js';
import { checkNow, cronJob, readState, scale, workload } from '../round-trip/support.js';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startSecondCluster, type SecondCluster } from '../support/second-cluster.js';
import { actionAt, http, openStack } from '../support/stack.js';

let second: SecondCluster;
let recorder: Recorder;
beforeAll(async () => {
  [second, recorder] = await Promise.all([startSecondCluster(), startRecorder()]);
});
afterAll(() => Promise.all([second.close(), recorder.close()]));

const [STOP, START, MISSING] = [scale('old', 0), scale('new', 2), scale('gone', 2)];
const SYNC = { apiVersion: 'v1', kind: 'ConfigMap', name: 'sync' };
const objectives = { rpo: '5m', lastSyncFrom: { manifestRef: { ...SYNC, jsonPath: '{.data.last}' } } };
const APPROVE: Action = {
  name: 'move-data',
  type: 'Approval',
  approval: { approvers: { users: ['ana'] }, message: 'Move the data' },
};
const nest = (name: string, plan: object = {}): Action => ({ name, type: 'Plan', plan: { name, ...plan } });
const GATED = { plan: { readiness: undefined } };
const write = (name: string, operation: string, object: object, more: object = {}): Action => ({
  name,
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify(object), ...more },
});

const GONE = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'gone' };
const AWAIT: Action = { name: 'exists', type: 'Wait', timeout: '1s', wait: { for: GONE, ready: true } };
const READ: Action = {
  name: 'read',
  type: 'Wait',
  wait: { for: SYNC, condition: 'true' },
  outputs: { lsn: '7' },
};

/** The plan has the default gate. Its data is years old. */
async function deploy({ onTestFinished }: TestContext, actions: Action[], plan: Partial<DRPlanSpec> = {}) {
  const stack = await openStack('first');
  onTestFinished(() => stack.close());
  const { kube, namespace } = stack;
  await Promise.all([
    stack.create(workload('Deployment', namespace, 'old', 2)),
    stack.create(workload('Deployment', namespace, 'new', 0)),
    stack.create({
      ...SYNC,
      name: undefined,
      metadata: { namespace, name: 'sync' },
      data: { last: '2020-01-01T00:00:00Z' },
    }),
  ]);
  await stack.simplePlan('p', actions, { plan: { readiness: undefined, ...plan } });
  return {
    stack,
    cli: (...args: string[]) => drover(...args, '-n', namespace),
    run: async (spec: Partial<DRPlanExecutionSpec> = {}) => stack.ended(await stack.execute('p', spec)),
    state: () => readState(kube, namespace),
  };
}

describe.concurrent('a Planned run', () => {
  it('is refused for all causes at once, and starts with consent [O5.20] [O3.6]', async (test) => {
    const { cli, run, state } = await deploy(test, [STOP, MISSING], { objectives });
    const accept = ['PlanNotReady:p/stage/p/start-gone', 'PlanNotReady:p/rpo'];
    const { code, err } = await cli('run', 'p', '--yes', '--name', 'first');
    test.expect([code, await state()], err).toEqual([1, { old: 2, new: 0 }]);
    test.expect(err).toContain(accept.map((entry) => `--accept ${entry}`).join(' '));
    await test.expect(run({ continueExecutionRef: 'first' })).rejects.toThrow('run the plan again');
    test
      .expect((await run({ accept: [...accept, 'PlanNotReady:p/typo'] })).status?.message)
      .toContain('matches nothing');
    test.expect(actionAt(await run({ accept }), 0, 0, 1)?.phase).toBe('Failed');
    test.expect(await state()).toEqual({ old: 0, new: 0 });
  });

  it('is refused for a missing permission, whatever comes before [O5.21]', async (test) => {
    const actions = [STOP, APPROVE, http('promote', recorder.url), START];
    const { stack, run, state } = await deploy(test, actions, { serviceAccountName: 'dr', readiness: {} });
    const apps = { apiGroups: ['apps'], resources: ['deployments', 'deployments/scale'] };
    await createAccount(stack.kube, { namespace: stack.namespace, name: 'dr' }, [
      { ...apps, verbs: ['get', 'list', 'watch'] },
      { ...apps, verbs: ['*'], resourceNames: ['old'] },
    ]);
    test.expect((await checkNow(stack, 'p')).code).toBe(1);
    test
      .expect([(await run()).status?.unaccepted, await state()])
      .toEqual([['PlanNotReady:p/stage/p/start-new'], { old: 2, new: 0 }]);
  });

  it('is refused for a permission that no dry run shows [O5.21]', async (test) => {
    const wait = { name: 'up', type: 'Wait', wait: { for: SYNC, condition: 'object != null' } };
    const { stack, run } = await deploy(test, [STOP, wait], { serviceAccountName: 'dr', readiness: {} });
    await createAccount(stack.kube, { namespace: stack.namespace, name: 'dr' }, [
      { apiGroups: ['apps'], resources: ['deployments', 'deployments/scale'], verbs: ['*'] },
    ]);
    test.expect((await run()).status?.unaccepted).toEqual(['PlanNotReady:p/stage/p/up']);
    test.expect((await checkNow(stack, 'p')).code).toBe(1);
  });

  it.for<[string, () => Action[], Partial<DRPlanSpec>]>([
    ['the plan has no gate', () => [STOP, MISSING], { readiness: { gate: false }, objectives }],
    ['its stage may fail', () => [STOP, MISSING], { failurePolicy: 'Continue' }],
    ['a Wait names it', () => [STOP, AWAIT, MISSING], {}],
    [
      'a Wait runs beside the step',
      () => [STOP, { ...MISSING, dependsOn: [STOP.name] }, { ...AWAIT, dependsOn: [STOP.name] }],
      {},
    ],
    ['its condition is open', () => [STOP, { ...MISSING, when: 'phases["stop-old"] == "Succeeded"' }], {}],
  ])('is not refused for a missing object if %s [O5.21]', async ([, actions, plan], test) => {
    const { stack, run, state } = await deploy(test, actions(), plan);
    test.expect((await run()).status?.reason).not.toBe('Refused');
    test.expect(await state()).toEqual({ old: 0, new: 0 });
    test.expect((await stack.getPlan('p')).status?.readiness).toBeUndefined();
  });

  it.for<[string, () => Action[], Partial<DRPlanSpec>]>([
    ['an Approval comes first', () => [STOP, APPROVE, MISSING], {}],
    ['a request announces the stop', () => [http('tell', recorder.url), STOP, MISSING], {}],
    ['a request follows the stop', () => [STOP, http('promote', recorder.url), MISSING], {}],
    [
      'a request comes before a Delete',
      () => [
        http('tell', recorder.url),
        write('stop', 'Delete', workload('Deployment', '', 'old', 2)),
        MISSING,
      ],
      {},
    ],
    ['the plan pauses on failure', () => [STOP, MISSING], { onFailure: 'Pause' }],
    [
      'a request follows it by its place in the list',
      () => [STOP, { ...MISSING, dependsOn: [STOP.name] }, http('tell', recorder.url)],
      {},
    ],
  ])(
    'agrees with ready and preflight about a missing object if %s [O5.21]',
    async ([, actions, plan], test) => {
      const { stack, cli, run, state } = await deploy(test, actions(), { readiness: {}, ...plan });
      test.expect([(await checkNow(stack, 'p')).code, (await cli('preflight', 'p')).code]).toEqual([1, 1]);
      test
        .expect([(await run()).status?.unaccepted, await state()])
        .toEqual([['PlanNotReady:p/stage/p/start-gone'], { old: 2, new: 0 }]);
    },
  );

  it('agrees with ready and preflight about an object that a Wait names [O5.21]', async (test) => {
    const actions = [http('provision', recorder.url), AWAIT, STOP, MISSING];
    const { stack, cli, run } = await deploy(test, actions, { readiness: {} });
    test.expect([(await checkNow(stack, 'p')).code, (await cli('preflight', 'p')).code]).toEqual([0, 0]);
    test.expect(actionAt(await run(), 0, 0, 1)?.reason).toBe('Timeout');
  });

  it('agrees with ready and preflight about an object that no nested plan creates [O5.21]', async (test) => {
    const { stack, cli, state } = await deploy(test, [STOP]);
    await stack.simplePlan('outer', [nest('p'), MISSING], { plan: { readiness: {} } });
    test
      .expect([(await checkNow(stack, 'outer')).code, (await cli('preflight', 'outer')).code])
      .toEqual([1, 1]);
    const { status } = await stack.ended(await stack.execute('outer'));
    test
      .expect([status?.unaccepted, await state()])
      .toEqual([['PlanNotReady:outer/stage/outer/start-gone'], { old: 2, new: 0 }]);
  });

  it('passes what a nested plan creates [O5.21]', async (test) => {
    const { stack } = await deploy(test, [write('create', 'Create', workload('Deployment', '', 'gone', 0))]);
    await stack.simplePlan('outer', [nest('p'), MISSING], { plan: { readiness: {} } });
    test.expect((await checkNow(stack, 'outer')).code).toBe(0);
    test.expect((await stack.ended(await stack.execute('outer'))).status?.phase).toBe('Succeeded');
  });

  it('passes what an earlier step creates [O5.21]', async (test) => {
    const create = write('create', 'Create', workload('Deployment', '', 'gone', 0));
    const { stack, cli } = await deploy(test, [STOP, create, MISSING]);
    const { code, err } = await cli('run', 'p', '--yes', '--name', 'first');
    test.expect([code, err]).toEqual([0, test.expect.not.stringContaining('may still be refused')]);
    const ended = await stack.ended({
      metadata: { name: 'first' },
      spec: { planRef: 'p', operationType: 'Execute' },
    });
    test.expect(ended.status?.phase).toBe('Succeeded');
  });

  it('agrees with ready, preflight and a preview about old data, which stops no Emergency run [O5.22] [O5.24]', async (test) => {
    const { cli, run, state } = await deploy(test, [STOP, START], { objectives, readiness: {} });
    for (const args of [
      ['ready', 'p', '--now'],
      ['preflight', 'p'],
      ['run', 'p', '--dry-run', '--watch'],
    ]) {
      const { code, out, err } = await cli(...args);
      test.expect([code, out + err]).toEqual([1, test.expect.stringContaining('RPO')]);
    }
    test.expect([(await run()).status?.reason, await state()]).toEqual(['Refused', { old: 2, new: 0 }]);
    test.expect((await run({ runMode: 'Emergency' })).status?.phase).toBe('Succeeded');
  });

  it.for<[string, Partial<Action>]>([
    ['waits for', { wait: { for: SYNC, condition: 'object.data.last != ""' } }],
    ['declares', { wait: { duration: '1ms' }, accept: ['PlanNotReady:{{ .planName }}/rpo'] }],
  ])('ignores the age of its data if it %s a final sync [O5.22]', async ([, step], test) => {
    const actions = [STOP, { name: 'sync', type: 'Wait', ...step }, START];
    const { stack, run } = await deploy(test, actions, { objectives, readiness: {} });
    test.expect((await checkNow(stack, 'p')).code).toBe(0);
    test.expect((await run()).status?.phase).toBe('Succeeded');
  });

  it('is refused for the old data of a nested plan before its own stop [O5.25]', async (test) => {
    const { stack, cli, state } = await deploy(test, [START], { objectives });
    await stack.simplePlan('outer', [STOP, nest('p')]);
    const preview = await cli('run', 'outer', '--dry-run', '--watch');
    test.expect([preview.code, preview.out + preview.err]).toEqual([1, test.expect.stringContaining('RPO')]);
    const { status } = await stack.ended(await stack.execute('outer'));
    test
      .expect([status?.reason, status?.unaccepted, await state()])
      .toEqual(['Refused', ['PlanNotReady:p/rpo'], { old: 2, new: 0 }]);
    const accepted = await stack.ended(await stack.execute('outer', { accept: status?.unaccepted }));
    test.expect([accepted.status?.phase, await state()]).toEqual(['Succeeded', { old: 0, new: 2 }]);
  });

  it('is refused for the old data of a nested plan that takes an output [O5.25]', async (test) => {
    const { stack, state } = await deploy(test, [START]);
    await stack.simplePlan('inner', [START], {
      workflow: { parameters: [{ name: 'lsn', type: 'number', required: true }] },
      plan: { readiness: undefined, objectives },
    });
    const params = [{ name: 'lsn', value: '{{ .outputs.read.values.lsn }}' }];
    await stack.simplePlan('outer', [STOP, READ, nest('inner', { params })], GATED);
    const { status } = await stack.ended(await stack.execute('outer'));
    test
      .expect([status?.reason, status?.unaccepted, await state()])
      .toEqual(['Refused', ['PlanNotReady:inner/rpo'], { old: 2, new: 0 }]);
    const accepted = await stack.ended(await stack.execute('outer', { accept: status?.unaccepted }));
    test
      .expect([accepted.status?.phase, await state()], accepted.status?.message)
      .toEqual(['Succeeded', { old: 0, new: 2 }]);
  });

  it.for(['p', 'other'])(
    'is refused for a nested plan that plan %s has left Executed [O5.25]',
    async (first, test) => {
      const { stack, state } = await deploy(test, [START]);
      await stack.simplePlan('other', [nest('p')], GATED);
      await stack.simplePlan('outer', [STOP, READ, nest('p')], GATED);
      await stack.ended(await stack.execute(first));
      const { status } = await stack.ended(await stack.execute('outer'));
      test.expect(status?.message).toContain('would fail with PlanExecuted');
      test
        .expect([status?.unaccepted, await state()])
        .toEqual([['PlanNotReady:outer/stage/outer/p'], { old: 2, new: 2 }]);
      const again = await stack.ended(await stack.execute('outer', { rerun: 'Allowed' }));
      test.expect(again.status?.phase, again.status?.message).toBe('Succeeded');
    },
  );

  it('passes an Executed nested plan that its action may repeat [O5.25]', async (test) => {
    const { stack, run } = await deploy(test, [START]);
    await stack.simplePlan('outer', [STOP, nest('p', { rerun: 'Allowed' })], GATED);
    await run();
    test.expect((await stack.ended(await stack.execute('outer'))).status?.phase).toBe('Succeeded');
  });

  it('is refused for a nested plan that is in use [O5.25]', async (test) => {
    const { stack, state } = await deploy(test, [APPROVE]);
    await stack.simplePlan('outer', [STOP, nest('p')], GATED);
    await stack.until(await stack.execute('p'), ({ status }) => status?.waitingFor === 'Approval');
    const { status } = await stack.ended(await stack.execute('outer'));
    test
      .expect([status?.message, await state()])
      .toEqual([test.expect.stringContaining('would fail with PlanBusy'), { old: 2, new: 0 }]);
  });

  it('is refused for a failure two plans below, after a nested stop [O5.25]', async (test) => {
    const { stack, state } = await deploy(test, [MISSING]);
    await stack.simplePlan('stop', [STOP], GATED);
    await stack.simplePlan('middle', [nest('p')], GATED);
    await stack.simplePlan('outer', [nest('stop'), nest('middle')], GATED);
    const { status } = await stack.ended(await stack.execute('outer'));
    test
      .expect([status?.reason, status?.unaccepted, await state()])
      .toEqual(['Refused', ['PlanNotReady:p/stage/p/start-gone'], { old: 2, new: 0 }]);
  });

  it('passes what it prepares for a nested plan, which is not checked again [O5.25]', async (test) => {
    const { stack, state } = await deploy(test, [MISSING, START], { objectives });
    const create = write('create', 'Create', workload('Deployment', '', 'gone', 0));
    const sync: Action = {
      name: 'sync',
      type: 'Wait',
      wait: { for: SYNC, condition: 'object.data.last != ""' },
    };
    await stack.simplePlan('prepare', [create], GATED);
    await stack.simplePlan('outer', [STOP, sync, nest('prepare'), nest('p')], GATED);
    const { status } = await stack.ended(await stack.execute('outer'));
    test
      .expect([status?.phase, await state()], status?.message)
      .toEqual(['Succeeded', { old: 0, new: 2, gone: 2 }]);
  });

  it('leaves a plan whose name only a run knows to its own check [O5.25]', async (test) => {
    const { stack, state } = await deploy(test, [STOP, START], { objectives });
    const pick: Action = {
      name: 'pick',
      type: 'Wait',
      wait: { for: SYNC, condition: 'true' },
      outputs: { plan: '"p"' },
    };
    await stack.simplePlan(
      'outer',
      [pick, { ...nest('{{ .outputs.pick.values.plan }}'), name: 'move' }],
      GATED,
    );
    const ended = await stack.ended(await stack.execute('outer'));
    test
      .expect([actionAt(ended, 0, 0, 1)?.phase, ended.status?.unaccepted, await state()])
      .toEqual(['Failed', ['PlanNotReady:p/rpo'], { old: 2, new: 0 }]);
  });

  it('leaves a workload unchecked that it awaits after a request, and no other [O5.10]', async (test) => {
    const { stack } = await deploy(test, [START]);
    const { namespace } = stack;
    await second.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await Promise.all([
      second.kube.create(workload('Deployment', namespace, 'new', 2)),
      second.kube.create(workload('Deployment', namespace, 'old', 2)),
      stack.create({
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace, name: 'primary' },
        stringData: { kubeconfig: second.kubeconfig },
      }),
    ]);
    const wait = { for: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'new' }, ready: true };
    const protects = { namespace, from: { kubeconfigSecretRef: { name: 'primary' } } };
    await stack.simplePlan('move', [http('sync', recorder.url), { name: 'up', type: 'Wait', wait }], {
      plan: { readiness: { protects } },
    });
    test.expect(await checkNow(stack, 'move')).toMatchObject({
      results: { 'Deployment/new': 'NotChecked', 'Deployment/old': 'RunsOnBoth' },
    });
  });

  it('is refused for a gap beside steps that read outputs, which an outage does not hide [O5.10] [O5.23]', async (test) => {
    const { stack, state } = await deploy(test, [START]);
    const { namespace } = stack;
    const relay = await startRelay(parseKubeconfig(second.kubeconfig));
    test.onTestFinished(relay.close);
    await second.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await Promise.all([
      second.kube.create(workload('Deployment', namespace, 'new', 2)),
      second.kube.create(workload('Deployment', namespace, 'payments', 1)),
      stack.create(workload('Deployment', namespace, 'payments', 0)),
      stack.create(cronJob(namespace, 'billing', true)),
      stack.create({
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace, name: 'primary' },
        stringData: { kubeconfig: relay.kubeconfig },
      }),
    ]);
    const billing = { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'billing' } };
    const last = '{{ .outputs.read.values.last }}';
    const actions = [
      {
        name: 'read',
        type: 'Wait',
        wait: { for: SYNC, condition: 'true' },
        outputs: { last: 'object.data.last' },
      },
      write('copy', 'Patch', { ...billing, status: { lastScheduleTime: last } }, { subresource: 'status' }),
      write('note', 'Apply', {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'note' },
        data: { last },
      }),
      START,
    ];
    const protects = {
      namespace,
      from: { kubeconfigSecretRef: { name: 'primary' } },
      exclude: ['Deployment/old'],
    };
    await stack.simplePlan('move', actions, { plan: { readiness: { protects } } });
    const gap = { code: 1, results: { 'Deployment/payments': 'NotStarted' } };
    test.expect(await checkNow(stack, 'move')).toMatchObject(gap);
    const { status } = await stack.ended(await stack.execute('move'));
    test
      .expect([status?.unaccepted, (await state()).new])
      .toEqual([['PlanNotReady:move/Deployment/payments'], 0]);

    relay.fail('refused');
    const outage = await checkNow(stack, 'move');
    test.expect(outage).toMatchObject(gap);
    test.expect(outage.out).toContain('last seen at');
    test.expect((await stack.ended(await stack.execute('move'))).status?.phase).toBe('Succeeded');
  });
});
