/** A Wait passes only on evidence about what the run asked for, and shows no more of a target than it must. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { installCrd } from '../recipes/fake-operators.js';
import { drover } from '../support/drover.js';
import { actionAt, condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { annotate, createDrillNamespace, steer } from '../support/steering.js';
import { readReport } from './model/bench.js';

const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment' };
const APPLICATION = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application' };

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('waits');
});
afterAll(() => stack.close());

const keyOf = (type: { apiVersion: string; kind: string }, name: string) => ({
  ...type,
  namespace: stack.namespace,
  name,
});
const put = (type, name, fields = {}) =>
  stack.create({ ...type, metadata: { name, namespace: stack.namespace, labels: { name } }, ...fields });
const patch = (type: typeof MAP, name: string, fields, subresource?: string) =>
  stack.kube.patch(keyOf(type, name), fields, { kind: 'merge', subresource });
const workload = (name, replicas) => ({
  spec: {
    replicas,
    selector: { matchLabels: { name } },
    template: { metadata: { labels: { name } }, spec: { containers: [{ name: 'app', image: 'shop' }] } },
  },
});

const write = (name, manifest, resource = {}) => ({
  name,
  type: 'KubernetesResource',
  resource: { operation: 'Apply', manifest: JSON.stringify(manifest), ...resource },
});
const scale = (name, replicas, more = {}) =>
  write(
    `scale-to-${replicas}`,
    { ...DEPLOYMENT, metadata: { name }, spec: { replicas } },
    { operation: 'Patch', subresource: 'scale', ...more },
  );
const waitFor = (name, watched, wait = {}, timeout = '5m') => ({
  name,
  type: 'Wait',
  timeout,
  wait: { for: watched, ...wait },
});
const up = (watched, timeout?: string) => waitFor('up', watched, { ready: true }, timeout);
const switchTraffic = (name) => write('switch', { ...MAP, metadata: { name: `${name}-traffic` } });
const isSwitched = async (name) => (await stack.kube.get(keyOf(MAP, `${name}-traffic`))) !== undefined;

async function createPlan(name: string, stages: object[][], spec = {}): Promise<void> {
  for (const [n, actions] of stages.entries()) await stack.workflow(`${name}-${n}`, { actions });
  await stack.plan(name, {
    stages: stages.map((_, n) => ({ name: `s${n}`, workflows: [{ workflowRef: { name: `${name}-${n}` } }] })),
    objectives: { rto: '1h' },
    ...spec,
  });
}
const untilMessage = (run: DRPlanExecution, stage: number, action: number, text: string) =>
  stack.until(run, (now) => actionAt(now, stage, 0, action)?.message?.includes(text) === true);
const untilPhase = (run: DRPlanExecution, stage: number, action: number, phase: string) =>
  stack.until(run, (now) => actionAt(now, stage, 0, action)?.phase === phase);

describe.concurrent('a workload at zero replicas', () => {
  const bySelector = (name) => ({ selector: { matchLabels: { name } } });
  const named = (name) => ({ name });
  const whole = (name, operation) =>
    write('start', { ...DEPLOYMENT, metadata: { name }, ...workload(name, 2) }, { operation });

  it.for([
    ['a scale', true, (name) => scale(name, 2), named],
    ['selectors', true, (name) => scale(undefined, 2, bySelector(name)), bySelector],
    ['an Apply that creates it', false, (name) => whole(name, 'Apply'), named],
    ['a Create', false, (name) => whole(name, 'Create'), named],
  ] as const)(
    'is not ready after %s in an earlier stage [S8.15]',
    async ([, exists, start, watch], { expect }) => {
      const name = unique('web');
      if (exists) await put(DEPLOYMENT, name, workload(name, 0));
      await createPlan(name, [
        [start(name), waitFor('gate', { ...MAP, name }, { ready: true })],
        [up({ ...DEPLOYMENT, ...watch(name) }), switchTraffic(name)],
      ]);
      const run = await untilPhase(await stack.execute(name), 0, 1, 'Running');
      await patch(DEPLOYMENT, name, { spec: { replicas: 0 } });
      await put(MAP, name);
      await untilMessage(
        run,
        1,
        0,
        `${name} is scaled to zero, but action "${start(name).name}" asked for 2 replicas`,
      );
      expect(await isSwitched(name)).toBe(false);
      await patch(DEPLOYMENT, name, { spec: { replicas: 1 } });
      expect((await stack.ended(run)).status.phase).toBe('Succeeded');
      expect(await stack.kube.get(keyOf(DEPLOYMENT, name))).toMatchObject({ status: { readyReplicas: 1 } });
    },
  );

  it('is not ready if it is scaled back during the wait, also in a continuation [S8.15]', async ({
    expect,
  }) => {
    const name = unique('web');
    await put(DEPLOYMENT, name, { spec: { ...workload(name, 0).spec, minReadySeconds: 300 } });
    // Otherwise the read-back would refuse the continuation before it reaches the Wait.
    const start = scale(name, 2, { readBack: false });
    await createPlan(name, [[start, up({ ...DEPLOYMENT, name }), switchTraffic(name)]]);
    const first = await untilMessage(await stack.execute(name), 0, 1, 'of 2 replicas');
    await patch(DEPLOYMENT, name, { spec: { replicas: 0 } });
    await untilMessage(first, 0, 1, 'is scaled to zero');
    await stack.ended(await annotate(stack.kube, first, 'cancel', 'true'));
    const second = await stack.execute(name, { continueExecutionRef: first.metadata.name });
    await stack.until(
      second,
      (now) =>
        actionAt(now, 0, 0, 1)?.phase === 'Running' &&
        /is scaled to zero/.test(actionAt(now, 0, 0, 1).message),
    );
    const ended = await stack.ended(await annotate(stack.kube, second, 'cancel', 'true'));
    expect([ended.status.objectives.rto.state, await isSwitched(name)]).toEqual(['Missed', false]);
  });

  it.for([
    ['left alone', () => []],
    ['scaled up and then down', (name) => [scale(name, 2), scale(name, 0)]],
    [
      'would have scaled up under another condition',
      (name) => [{ ...scale(name, 2), when: 'runMode == "Emergency"' }],
    ],
  ] as const)('is ready if the run %s [S8.15]', async ([, before], { expect }) => {
    const [name, other] = [unique('web'), unique('other')];
    for (const one of [name, other]) await put(DEPLOYMENT, one, workload(one, 0));
    await createPlan(name, [
      [...before(name), { ...scale(other, 1), name: 'other' }],
      [up({ ...DEPLOYMENT, name })],
    ]);
    const ended = await stack.ended(await stack.execute(name));
    expect(actionAt(ended, 1, 0, 0)).toMatchObject({
      phase: 'Succeeded',
      message: `Deployment ${stack.namespace}/${name}: ready`,
    });
  });
});

describe.concurrent('a Wait', () => {
  it('continues until Argo CD has compared the new source [S8.15]', async ({ expect, onTestFinished }) => {
    const source = { type: 'object', properties: { repoURL: { type: 'string' }, path: { type: 'string' } } };
    const crd = await installCrd(stack.kube, { ...APPLICATION, spec: { source } });
    onTestFinished(async () => {
      await stack.kube.delete(crd);
      await poll(async () => (await stack.kube.get(crd)) === undefined);
    });
    const sourceAt = (path) => ({ source: { repoURL: 'https://git.example/shop', path } });
    const reconcile = (path) =>
      patch(
        APPLICATION,
        'shop',
        { status: { health: { status: 'Healthy' }, sync: { status: 'Synced', comparedTo: sourceAt(path) } } },
        'status',
      );
    await put(APPLICATION, 'shop', { spec: sourceAt('standby') });
    await reconcile('standby');
    const activate = write('activate', {
      ...APPLICATION,
      metadata: { name: 'shop' },
      spec: { source: { path: 'active' } },
    });
    await createPlan('argo', [[activate, up({ ...APPLICATION, name: 'shop' }), switchTraffic('argo')]]);
    const run = await untilMessage(
      await stack.execute('argo'),
      0,
      1,
      'its status is stale: spec.source differs',
    );
    expect(await isSwitched('argo')).toBe(false);
    await reconcile('active');
    expect([(await stack.ended(run)).status.phase, await isSwitched('argo')]).toEqual(['Succeeded', true]);
  });

  it("shows a Secret's value neither in status, nor in Events, nor in the report [S3.73]", async ({
    expect,
  }) => {
    const secret = { apiVersion: 'v1', kind: 'Secret' };
    await put(secret, 'db', { stringData: { uri: 'canary-2' } });
    await createPlan(
      'rotated',
      [[waitFor('rotated', { ...secret, name: 'db' }, { jsonPath: '{.data.uri}', value: 'bmV3' }, '2s')]],
      { report: {} },
    );
    const run = await stack.execute('rotated');
    const ended = await stack.ended(run);
    const report = JSON.stringify(await readReport(stack, ended));
    const events = await poll(
      async () =>
        JSON.stringify(
          await stack.kube.list({ apiVersion: 'v1', kind: 'Event' }, { namespace: stack.namespace }),
        ),
      (text) => text.includes('Secret'),
    );
    for (const text of [JSON.stringify(ended.status), report, events]) {
      expect(text).toContain('it is a hidden value');
      expect(text).not.toMatch(/canary|Y2FuYXJ5/);
    }
  });
});

describe.concurrent('the RTO', () => {
  const skip = (run: DRPlanExecution, at: string) => steer(stack, run, 'skip', { at, reason: 'hurry' });

  it('is not measured after a skipped health check [O6.1]', async ({ expect }) => {
    await createPlan('skipped', [[switchTraffic('skipped'), up({ ...DEPLOYMENT, name: 'new' }, '1s')]], {
      onFailure: 'Pause',
    });
    const run = await untilPhase(await stack.execute('skipped'), 0, 1, 'Failed');
    await stack.until(run, ({ status }) => status.waitingFor !== undefined);
    await skip(run, '0/0/1');
    const ended = await stack.ended(run);
    expect(ended.status).toMatchObject({ phase: 'Succeeded', objectives: { rto: { state: 'NotMeasured' } } });
    expect(condition(ended, 'ObjectiveMet')).toMatchObject({
      status: 'Unknown',
      message: expect.stringContaining('health check "up" was skipped'),
    });
  });

  it('is not measured after a health check was skipped in a nested plan [O6.1]', async ({ expect }) => {
    await createPlan('inner', [[switchTraffic('inner'), up({ ...DEPLOYMENT, name: 'new' }, '10m')]], {
      objectives: undefined,
    });
    await createPlan('outer', [[{ name: 'shop', type: 'Plan', plan: { name: 'inner' } }]]);
    const run = await stack.execute('outer');
    const started = await stack.until(
      run,
      (one) => actionAt(one, 0, 0, 0)?.outputs?.planExecutionRef !== undefined,
    );
    const name = String(actionAt(started, 0, 0, 0).outputs.planExecutionRef.name);
    const nested = await stack.kube.get<DRPlanExecution>(
      keyOf({ apiVersion: run.apiVersion, kind: run.kind }, name),
    );
    await skip(await untilPhase(nested, 0, 1, 'Running'), '0/0/1');
    const ended = await stack.ended(run);
    expect(ended.status).toMatchObject({ phase: 'Succeeded', objectives: { rto: { state: 'NotMeasured' } } });
    expect(condition(ended, 'ObjectiveMet').message).toContain('health check "up" was skipped');
  });

  it('is met after a skipped timer [O6.1]', async ({ expect }) => {
    await createPlan('timer', [
      [switchTraffic('timer'), { name: 'ttl', type: 'Wait', wait: { duration: '10m' } }],
    ]);
    const run = await untilPhase(await stack.execute('timer'), 0, 1, 'Running');
    await skip(run, '0/0/1');
    expect((await stack.ended(run)).status.objectives.rto.state).toBe('Met');
  });

  it('of a drill with a skipped health check does not count for readiness [O5.2]', async ({ expect }) => {
    const namespace = await createDrillNamespace(stack.kube);
    await createPlan(
      'drilled',
      [
        [
          write('start', { ...MAP, metadata: { name: 'copy', namespace } }),
          waitFor('up', { ...MAP, name: 'copy', namespace }, { jsonPath: '{.data.up}' }),
        ],
      ],
      { drill: { fence: { namespaces: [namespace] }, default: 'Run' }, readiness: {} },
    );
    const run = await untilPhase(await stack.execute('drilled', { runMode: 'Drill' }), 0, 1, 'Running');
    await skip(run, '0/0/1');
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
    await drover('ready', 'drilled', '--now', '-n', stack.namespace);
    expect((await stack.getPlan('drilled')).status.readiness.checks).toContainEqual(
      expect.objectContaining({
        name: 'DrillWithinRTO',
        status: 'Unknown',
        message: expect.stringContaining('has no recovery time'),
      }),
    );
  });
});
