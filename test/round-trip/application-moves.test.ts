/** Moves of applications with autoscalers, users' workflows, several namespaces, and inside a user's plan. */
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { EXECUTION_TYPE } from '../../client/shared/executions.js';
import { keyOf, type KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { drover } from '../support/drover.js';
import { resourceAction } from '../support/resource-actions.js';
import type { SecondCluster } from '../support/second-cluster.js';
import { servers } from '../support/servers.js';
import { condition, poll, unique } from '../support/stack.js';
import { custom } from './custom-kinds.js';
import { connectSites, startClusters } from './relayed-sites.js';
import { cronJob, readState, workload } from './support.js';

const PAUSE = 'autoscaling.keda.sh/paused';
type Live = KubeObject & { spec: { replicas?: number }; data?: Record<string, string> };

let clusters: SecondCluster[];
let a: KubeClient;
let b: KubeClient;
beforeAll(async () => {
  clusters = await startClusters();
  [a, b] = clusters.map(({ kube }) => kube);
});
afterAll(() => Promise.all(clusters.map((cluster) => cluster.close())));

const merge = (kube: KubeClient, object: KubeObject, patch: object) =>
  kube.patch(keyOf(object), patch, { kind: 'merge' });
const readBoth = (object: KubeObject): Promise<Live[]> =>
  Promise.all([a, b].map((kube) => kube.get<Live>(keyOf(object))));
const readStates = (namespace: string): Promise<Record<string, unknown>[]> =>
  Promise.all([a, b].map((kube) => readState(kube, namespace)));

/** @param list the objects of a site, by whether it is the active one */
async function deploy(list: (namespace: string, isActive: boolean) => KubeObject[]): Promise<string> {
  const name = unique('shop');
  for (const kube of [a, b])
    for (const object of [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      ...list(name, kube === a),
    ])
      await kube.create(object);
  return name;
}

async function open({ expect, onTestFinished }: TestContext) {
  const sites = await connectSites(clusters);
  onTestFinished(() => sites.close());
  const expectSuccess = (run: DRPlanExecution) => {
    expect(run.status.phase, run.status.message).toBe('Succeeded');
    return run;
  };
  return {
    ...sites,
    expectSuccess,
    move: async (to: string, more = {}) => sites.finish(await sites.stack.execute(`shop-to-${to}`, more)),
    awaitReason: (reason: string, name = 'shop') =>
      poll(
        () => sites.readApplication(name),
        (now) => condition(now, 'Ready')?.reason === reason,
      ),
  };
}

describe.concurrent('a move', { timeout: 600_000 }, () => {
  it('is refused for another release, and then moves the counts and suspensions of now [O13.4] [O13.7] [O13.8]', async (test) => {
    const { expect } = test;
    const { createApplication, awaitReason, move, expectSuccess } = await open(test);
    const app = await deploy((ns, isActive) => [
      workload('Deployment', ns, 'web', isActive ? 2 : 0),
      cronJob(ns, 'purge', !isActive),
    ]);
    await createApplication({ namespaces: [app], traffic: [] });
    await awaitReason('ChecksPassed');
    const web = workload('Deployment', app, 'web', 0);
    const template = { spec: { containers: [{ name: 'main', image: 'web:2' }] } };
    await merge(a, web, { spec: { replicas: 12, template } });
    await merge(a, cronJob(app, 'purge', true), { spec: { suspend: true } });
    for (const kube of [a, b]) await kube.create(workload('Deployment', app, 'payments', Number(kube === a)));
    const [live, idle] = [
      { web: 12, payments: 1, purge: false },
      { web: 0, payments: 0, purge: false },
    ];
    expect((await move('site-b')).status.message).toContain('site-b has web:1');
    expect(await readStates(app)).toEqual([live, idle]);

    // The series that raises DroverApplicationNotReady.
    await poll(
      async () => (await fetch(servers.endpoints.metrics.bridge)).text(),
      (page) =>
        /^drover_bridge_applications_by_readiness\{status="False",reason="HasGaps"\} [1-9]/m.test(page),
    );
    await merge(b, web, { spec: { template } });
    expectSuccess(await move('site-b'));
    expect(await readStates(app)).toEqual([idle, live]);
  });

  it('takes a Rollout and a ScaledJob along, goes on if KEDA idles a workload, and is reverted [S18.5] [S18.8]', async (test) => {
    const { expect } = test;
    const { stack, createApplication, awaitReason, finish, expectSuccess } = await open(test);
    const listObjects = (ns: string, isActive = true) => {
      const annotations = isActive ? {} : { [PAUSE]: 'true' };
      const scaler = (name: string, spec = {}) =>
        custom('ScaledObject', ns, name, { scaleTargetRef: { name }, ...spec }, annotations);
      return [
        // The revert waits for this count, which no controller reports here.
        {
          ...custom('Rollout', ns, 'front', { replicas: isActive ? 3 : 0 }),
          status: { HPAReplicas: isActive ? 3 : 0 },
        },
        custom('ScaledJob', ns, 'orders', {}, annotations),
        // At the new site, KEDA acts before a pod is ready.
        workload(
          'Deployment',
          ns,
          'web',
          isActive ? 2 : 0,
          isActive ? {} : { nodeSelector: { pool: 'none' } },
        ),
        workload('Deployment', ns, 'consumer', 0),
        scaler('web', { idleReplicaCount: 0, minReplicaCount: 2 }),
        scaler('consumer'),
      ];
    };
    const app = await deploy(listObjects);
    const [rollout, scaledJob, web, consumer] = listObjects(app);
    const scaleAsKeda = (object: KubeObject, replicas: number) =>
      b.patch(keyOf(object), { spec: { replicas } }, { kind: 'merge', fieldManager: 'keda' });
    const readCustom = async () => [
      ...(await readBoth(rollout)).map(({ spec }) => spec.replicas),
      ...(await readBoth(scaledJob)).map(({ metadata }) => metadata.annotations?.[PAUSE]),
    ];
    await poll(
      async () =>
        (await a.get<{ status: { readyReplicas?: number } }>(keyOf(web))).status.readyReplicas === 2,
    );
    await createApplication({ namespaces: [app], traffic: [] });
    await awaitReason('ChecksPassed');

    const ending = finish(await stack.execute('shop-to-site-b'));
    await poll(async () => (await readState(b, app)).web === 2);
    await scaleAsKeda(web, 0);
    const run = expectSuccess(await ending);
    expect(await readCustom()).toEqual([0, 3, 'true', undefined]);

    await scaleAsKeda(consumer, 2);
    expectSuccess(await stack.ended(await stack.revert(run)));
    expect(await readCustom()).toEqual([3, 0, undefined, 'true']);
    expect(await readStates(app)).toEqual([
      { web: 2, consumer: 0 },
      { web: 0, consumer: 0 },
    ]);
  });

  it('runs the workflows of its entries over two namespaces, also without the old site [O13.1] [O13.7]', async (test) => {
    const { expect } = test;
    const { stack, createApplication, awaitReason, move, setLost, expectSuccess } = await open(test);
    const settings = (namespace: string, data = {}) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace, name: 'settings' },
      data,
    });
    const app = await deploy((ns, isActive) => [workload('Deployment', ns, 'web', isActive ? 2 : 0)]);
    const store = await deploy((ns, isActive) => [
      workload('StatefulSet', ns, 'db', 1),
      workload('StatefulSet', ns, 'cache', Number(isActive)),
      settings(ns, { role: isActive ? 'primary' : 'replica' }),
    ]);
    const write = (name: string, side: string, data: object, more = {}) => ({
      name,
      ...resourceAction({ operation: 'Patch', manifest: settings(store, data) }),
      target: { kubeconfigSecretRef: { name: `{{ .params.${side} }}` } },
      ...more,
    });
    const parameters = (...names: string[]) => names.map((name) => ({ name, required: true }));
    const emergency = { timeout: '10s', retryLimit: 0, tolerateFailure: true, catchUp: true };
    await stack.workflow('promote', {
      parameters: parameters('from', 'to'),
      actions: [
        write('fence', 'from', { role: 'replica' }, { emergency }),
        write('promote', 'to', { role: 'primary' }),
      ],
    });
    await stack.workflow('dns', {
      parameters: parameters('to', 'host'),
      actions: [write('publish', 'to', { record: '{{ .params.host }} at {{ .params.to }}' })],
    });
    await createApplication({
      namespaces: [app, store],
      data: [
        { name: 'db', covers: [`${store}/StatefulSet/db`], workflowRef: { name: 'promote' } },
        { name: 'cache', covers: ['StatefulSet/cache'], disposable: true },
      ],
      traffic: [{ name: 'www', workflowRef: { name: 'dns' }, params: [{ name: 'host', value: 'www' }] }],
    });
    await awaitReason('ChecksPassed');
    const readSites = async (): Promise<Record<string, unknown>[]> => {
      const [front, back, maps] = await Promise.all([
        readStates(app),
        readStates(store),
        readBoth(settings(store)),
      ]);
      return maps.map(({ data }, index) => ({ ...front[index], ...back[index], ...data }));
    };
    const [live, idle] = [
      { web: 2, cache: 1, db: 1, role: 'primary' },
      { web: 0, cache: 0, db: 1, role: 'replica' },
    ];

    // A stray workload at the standby must not make its data the source.
    await merge(b, workload('Deployment', app, 'web', 0), { spec: { replicas: 1 } });
    expect((await move('site-a')).status.unaccepted).toContain('PlanNotReady:shop-to-site-a/data/db');
    await merge(b, workload('Deployment', app, 'web', 0), { spec: { replicas: 0 } });

    const planned = expectSuccess(await move('site-b'));
    expect(await readSites()).toEqual([idle, { ...live, record: 'www at site-b' }]);
    expect((await stack.ended(await stack.revert(planned))).status.message).toContain('fail back instead');
    await awaitReason('ChecksPassed');

    await setLost('site-b', true);
    expectSuccess(await move('site-a', { runMode: 'Emergency' }));
    expect(await readSites()).toMatchObject([{ ...live, record: 'www at site-a' }, live]);
    await setLost('site-b', false);
    await poll(readSites, ([, old]) => old.role === 'replica');
    expect(await readSites()).toMatchObject([live, idle]);
    expect((await awaitReason('ChecksPassed')).status.activeSite).toBe('site-a');
  });

  it('can be nested with others, which one approval releases and whose returned site is stopped [O13.6] [O13.7]', async (test) => {
    const { expect } = test;
    const { stack, createApplication, awaitReason, listRuns, setLost, expectSuccess } = await open(test);
    const names = ['one', 'two', 'three'];
    const apps: string[] = [];
    for (const name of names) {
      apps.push(await deploy((ns, isActive) => [workload('StatefulSet', ns, 'db', Number(isActive))]));
      const data = [{ name: 'db', covers: ['StatefulSet/db'] }];
      await createApplication({ namespaces: apps.slice(-1), data, traffic: [] }, name);
      await awaitReason('ChecksPassed', name);
    }
    for (const site of ['site-a', 'site-b']) {
      for (const name of names)
        await stack.workflow(`${name}-${site}`, {
          actions: [{ name: 'move', type: 'Plan', plan: { name: `${name}-to-${site}` } }],
        });
      const workflows = names.map((name) => ({ workflowRef: { name: `${name}-${site}` } }));
      await stack.plan(`all-to-${site}`, {
        readiness: undefined,
        reversedBy: [site === 'site-a' ? 'all-to-site-b' : 'all-to-site-a'],
        stages: [{ name: 'all', parallel: true, workflows }],
      });
    }
    const moveAll = async (site: string, runMode: 'Planned' | 'Emergency') => {
      const run = await stack.execute(`all-to-${site}`, { runMode });
      await poll(
        async () =>
          (await stack.kube.list<DRPlanExecution>(EXECUTION_TYPE, { namespace: stack.namespace })).items,
        (all) =>
          all.filter(
            ({ spec, status }) => spec.planRef !== run.spec.planRef && status?.waitingFor === 'Approval',
          ).length === names.length,
      );
      const { code, err } = await drover('approve', run.metadata.name, '--yes', '-n', stack.namespace);
      expect(code, err).toBe(0);
      expectSuccess(await stack.ended(run));
    };
    const expectAllAt = async (site: string) => {
      for (const [index, name] of names.entries()) {
        expect((await awaitReason('ChecksPassed', name)).status.activeSite).toBe(site);
        expect(await readStates(apps[index])).toEqual(
          ['site-a', 'site-b'].map((one) => ({ db: Number(one === site) })),
        );
      }
    };

    await setLost('site-a', true);
    await moveAll('site-b', 'Emergency');
    await setLost('site-a', false);
    for (const app of apps) await poll(async () => (await readState(a, app)).db === 0);
    await listRuns();
    await expectAllAt('site-b');
    await moveAll('site-a', 'Planned');
    await expectAllAt('site-a');
  });

  it('keeps the data at the old site if its workflow fails halfway [O13.6] [O13.7]', async (test) => {
    const { expect } = test;
    const { stack, createApplication, awaitReason, move, expectSuccess } = await open(test);
    const role = (namespace: string, value: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace, name: 'db' },
      data: { role: value },
    });
    const app = await deploy((ns, isActive) => [
      workload('Deployment', ns, 'web', Number(isActive)),
      role(ns, isActive ? 'primary' : 'replica'),
    ]);
    const at = (side: string) => ({ kubeconfigSecretRef: { name: `{{ .params.${side} }}` } });
    const db = { apiVersion: 'v1', kind: 'ConfigMap', namespace: app, name: 'db' };
    await stack.workflow('copy', {
      parameters: ['from', 'to'].map((name) => ({ name, required: true })),
      actions: [
        {
          name: 'fence',
          target: at('from'),
          emergency: { timeout: '10s', retryLimit: 0, tolerateFailure: true },
          ...resourceAction({ operation: 'Patch', manifest: role(app, 'fenced') }),
        },
        {
          name: 'has-room',
          type: 'Wait',
          target: at('to'),
          timeout: '2s',
          wait: { for: db, condition: 'object.data.role == "restored"' },
        },
      ],
    });
    await createApplication({
      namespaces: [app],
      traffic: [],
      data: [{ name: 'db', covers: [], workflowRef: { name: 'copy' } }],
    });
    await awaitReason('ChecksPassed');

    const failed = await move('site-b');
    expect((await awaitReason('MoveUnfinished')).status.activeSite).toBe('site-a');
    expect((await move('site-a')).status.unaccepted).toEqual(['PlanNotReady:shop-to-site-a/data/db']);
    expectSuccess(await stack.ended(await stack.revert(failed)));
    expect((await readBoth(role(app, ''))).map(({ data }) => data.role)).toEqual(['primary', 'replica']);
    expect(await readStates(app)).toEqual([{ web: 1 }, { web: 0 }]);
  });

  it('takes along a workload that a release has started at the standby [O13.5]', async (test) => {
    const { stack, createApplication, awaitReason, move, expectSuccess } = await open(test);
    const app = await deploy((ns, isActive) =>
      ['db', 'web'].map((name) => workload('Deployment', ns, name, Number(isActive))),
    );
    await createApplication({ namespaces: [app], traffic: [] });
    await awaitReason('ChecksPassed');
    for (const kube of [a, b])
      await merge(kube, workload('Deployment', app, 'web', 0), { spec: { replicas: Number(kube === b) } });
    expectSuccess(await move('site-b'));
    test.expect(await readStates(app)).toEqual([
      { db: 0, web: 0 },
      { db: 1, web: 1 },
    ]);

    await awaitReason('ChecksPassed');
    for (const kube of [a, b])
      await merge(kube, workload('Deployment', app, 'web', 0), { spec: { replicas: Number(kube === a) } });
    const { code, err } = await drover(
      'failover',
      'shop',
      '--to',
      'site-b',
      '--watch',
      '--yes',
      '-n',
      stack.namespace,
    );
    test.expect(code, err).toBe(0);
    test.expect(await readStates(app)).toEqual([
      { db: 0, web: 0 },
      { db: 1, web: 1 },
    ]);
  });

  it('waits for as many pods as were ready at the old site [S18.5]', async (test) => {
    const { stack, createApplication, awaitReason, finish, expectSuccess } = await open(test);
    const quota = (namespace: string, pods: number) => ({
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { namespace, name: 'pods' },
      spec: { hard: { pods: String(pods) } },
    });
    const app = await deploy((ns, isActive) => [
      quota(ns, isActive ? 2 : 0),
      workload('Deployment', ns, 'web', 0),
    ]);
    const web = workload('Deployment', app, 'web', 0);
    await poll(async () => (await readBoth(quota(app, 0))).every(({ status }) => status.hard !== undefined));
    await merge(a, web, { spec: { replicas: 3 } });
    await poll(async () => (await readBoth(web))[0].status.readyReplicas === 2);
    await createApplication({ namespaces: [app], traffic: [] });
    await awaitReason('ChecksPassed');

    const run = await stack.execute('shop-to-site-b');
    await stack.until(run, ({ status }) => JSON.stringify(status ?? {}).includes('exceeded quota'));
    await merge(b, quota(app, 2), quota(app, 2));
    // The ReplicaSet's backoff would delay the test.
    await merge(b, web, { spec: { template: { metadata: { annotations: { restarted: 'now' } } } } });
    expectSuccess(await finish(run));
    test
      .expect((await readBoth(web))[1])
      .toMatchObject({ spec: { replicas: 3 }, status: { readyReplicas: 2 } });
  });

  it('does not leave behind a workload that is released while the data waits [S18.12]', async (test) => {
    const { expect } = test;
    const { stack, createApplication, awaitReason, finish, expectSuccess } = await open(test);
    const app = await deploy((ns, isActive) => [
      workload('StatefulSet', ns, 'db', Number(isActive)),
      workload('DaemonSet', ns, 'agent', undefined),
    ]);
    await createApplication({
      namespaces: [app],
      traffic: [],
      data: [{ name: 'db', covers: ['StatefulSet/db'] }],
    });
    await awaitReason('ChecksPassed');
    const run = await stack.execute('shop-to-site-b');
    await stack.until(run, ({ status }) => status?.waitingFor === 'Approval');
    const orders = (annotations = {}) => custom('ScaledJob', app, 'orders', {}, annotations);
    for (const kube of [a, b]) {
      await kube.create(workload('Deployment', app, 'pay', kube === a ? 2 : 0));
      await kube.create(orders(kube === a ? {} : { [PAUSE]: 'true' }));
    }

    expect((await finish(run)).status.message).toMatch(
      /ScaledJob\/orders, .*Deployment\/pay has started since the stop/,
    );
    const continued = await finish(
      await stack.execute('shop-to-site-b', { continueExecutionRef: run.metadata.name }),
    );
    expect(continued.status.message).toContain('so begin again');
    await drover('failover', 'shop', '--to', 'site-b', '--name', 'again', '--yes', '-n', stack.namespace);
    expectSuccess(await finish({ metadata: { name: 'again', namespace: stack.namespace } }));
    expect(await readStates(app)).toMatchObject([
      { db: 0, pay: 0 },
      { db: 1, pay: 2 },
    ]);
    expect((await readBoth(orders())).map(({ metadata }) => metadata.annotations?.[PAUSE])).toEqual([
      'true',
      undefined,
    ]);
  });

  it.for(['cancelled', 'preempted'])(
    'owes its stop if the old site was restarted and then lost, after a move that is %s [O12.17] [O13.7]',
    async (end, test) => {
      const { stack, createApplication, awaitReason, finish, surveyNow, listRuns, setLost, expectSuccess } =
        await open(test);
      const app = await deploy((ns, isActive) => [
        workload('StatefulSet', ns, 'db', Number(isActive)),
        cronJob(ns, 'purge', !isActive),
      ]);
      await createApplication({
        namespaces: [app],
        traffic: [],
        data: [{ name: 'db', covers: ['StatefulSet/db'] }],
      });
      await awaitReason('ChecksPassed');
      const first = await stack.execute('shop-to-site-b');
      await stack.until(first, ({ status }) => status?.waitingFor === 'Approval');
      await merge(a, workload('StatefulSet', app, 'db', 0), { spec: { replicas: 1 } });
      if (end === 'cancelled') {
        await finish(first, 'data');
        await surveyNow();
      }
      await setLost('site-a', true);

      const flags = [
        '--to',
        'site-b',
        '--run-mode',
        'Emergency',
        '--name',
        'urgent',
        '--yes',
        '-n',
        stack.namespace,
      ];
      test
        .expect((await drover('failover', 'shop', ...flags, '--preempt', '--reason', 'it is down')).code)
        .toBe(0);
      expectSuccess(await finish({ metadata: { name: 'urgent', namespace: stack.namespace } }));
      // This shows no move back.
      await merge(b, cronJob(app, 'purge', true), { spec: { suspend: true } });
      await setLost('site-a', false);
      await poll(async () => (await readState(a, app)).db === 0);
      await listRuns();
      test.expect(await readStates(app)).toEqual([0, 1].map((db) => ({ db, purge: false })));
    },
  );

  it('cannot be drilled, so no drill asks to switch its traffic [O13.1]', async (test) => {
    const { expect } = test;
    const { stack, createApplication, awaitReason } = await open(test);
    const app = await deploy((ns, isActive) => [workload('Deployment', ns, 'web', Number(isActive))]);
    await createApplication({ namespaces: [app] });
    await awaitReason('ChecksPassed');
    await expect(stack.execute('shop-to-site-b', { runMode: 'Drill' })).rejects.toThrow(/--dry-run/);
    const preview = await stack.ended(await stack.execute('shop-to-site-b', { runMode: 'Preview' }));
    expect(preview.status.phase, preview.status.message).toBe('Succeeded');
    expect(await readStates(app)).toEqual([{ web: 1 }, { web: 0 }]);
  });
});
