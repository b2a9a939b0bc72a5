/** The Workloads action, with a second cluster as the old site. No controller of KEDA or Argo Rollouts runs. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { surveySite } from '../../activities/plan/actions/workloads/survey.js';
import { workloadsHandler } from '../../activities/plan/actions/workloads/workloads.js';
import { policyFor } from '../../api/plan/policy.js';
import { keyOf } from '../../kube/client.js';
import { fakePodAnnotations } from '../../local/fake-node/stages.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay } from '../../local/network/relay.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { containing, createActionDriver, openActionTestEnvironment } from '../support/attempts.js';
import { drover } from '../support/drover.js';
import { captureAndRun } from '../support/resource-actions.js';
import { startSecondCluster, type SecondCluster } from '../support/second-cluster.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, openStack, poll } from '../support/stack.js';
import { custom, installCustomKinds } from './custom-kinds.js';
import { cronJob, readState, workload } from './support.js';
import type { KubeObject, ObjectKey } from '../../kube/object.js';
import type { KubeClient } from '../../kube/client.js';
import type { Inventory } from '../../api/plan/application/inventory.js';
import type { ActionDriver } from '../support/attempts.js';

const PAUSE = 'autoscaling.keda.sh/paused';
const POD = { apiVersion: 'v1', kind: 'Pod' };

let second: SecondCluster;
beforeAll(async () => {
  second = await startSecondCluster();
  await installCustomKinds(second.kube);
});
afterAll(() => second.close());

type Test = Pick<TestContext, 'onTestFinished'>;

/** The fields that these tests read. */
type Live = KubeObject & {
  spec: { replicas?: number };
  status: { phase?: string; readyReplicas?: number; lastScheduleTime: string };
};

const listPods = async (namespace: string) =>
  (await second.kube.list<Live>(POD, { namespace })).items.filter(
    ({ status }) => status.phase !== 'Succeeded',
  );
const untilPods = (namespace: string, count: number) =>
  poll(
    () => listPods(namespace),
    (pods) => pods.filter(({ status }) => status.phase === 'Running').length === count,
  );
const read = (object: KubeObject) => second.kube.get<Live>(keyOf(object));
const merge = (object: KubeObject, patch: object, subresource?: string) =>
  second.kube.patch(keyOf(object), patch, { kind: 'merge', subresource });
const createAll = (objects: KubeObject[]) =>
  forEachWithLimit(objects, 16, async (one) => void (await second.kube.create(one)));
const createNamespace = (name: string) =>
  second.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
const job = (namespace: string, name: string, annotations: object) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { namespace, name },
  spec: {
    template: {
      metadata: { annotations },
      spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'job:1' }] },
    },
  },
});

interface DriveOptions {
  inventory?: Inventory;
  runMode?: 'Planned' | 'Emergency';
  exclude?: string[];
  kube?: KubeClient;
  timeoutMs?: number;
}

/** Calls the handler directly. The application is no real object, so that no controller writes its status. */
async function openSite({ onTestFinished }: Test, list: (namespace: string) => KubeObject[]) {
  const env = await openActionTestEnvironment(servers.kubeconfig);
  onTestFinished(() => env.close());
  const { namespace } = env;
  await createNamespace(namespace);
  const objects = list(namespace);
  await createAll(objects);
  const scope = { namespaces: [namespace], exclude: [], covered: [] };
  const survey = (more = {}, kube = second.kube) =>
    surveySite(kube, { ...scope, ...more }, AbortSignal.timeout(60_000));
  function drive(
    operation: string,
    { inventory, runMode = 'Planned', exclude, kube = second.kube, timeoutMs = 120_000 }: DriveOptions = {},
  ) {
    const application = { spec: {}, status: { inventory } };
    const get = (key: ObjectKey, options: object) =>
      key.kind === 'DRApplication' ? Promise.resolve(application) : kube.get(key, options);
    return createActionDriver(
      { ...env, run: { ...env.run, runMode } },
      workloadsHandler,
      { type: 'Workloads', workloads: { operation, namespaces: [namespace], exclude, application: 'shop' } },
      { kube: { ...kube, get }, timeoutMs },
    );
  }
  const takeInventory = async () => ({
    site: 'a',
    takenAt: new Date().toISOString(),
    ...(await survey()).contents,
  });
  return {
    namespace,
    objects,
    survey,
    drive,
    takeInventory,
    readState: () => readState(second.kube, namespace),
  };
}

describe.concurrent('Stop and Start', () => {
  it('move what runs now, with the permissions that rbac derives [S18.1] [S18.2] [S18.5] [S18.7] [S18.8] [S18.9]', async (test) => {
    const { expect } = test;
    const site = await openSite(test, (ns) => [
      custom('Rollout', ns, 'front', {}),
      custom('ScaledJob', ns, 'orders', {}),
      cronJob(ns, 'report', false),
      cronJob(ns, 'purge', true),
      workload('Deployment', ns, 'web', 3),
      workload('Deployment', ns, 'old', 0),
      workload('StatefulSet', ns, 'db', 1),
      workload('Deployment', ns, 'proxy', 1),
    ]);
    const { namespace, objects, drive } = site;
    const [rollout, scaledJob, report] = objects;
    const kube = await grantDerivedRules(test, namespace);
    await untilPods(namespace, 5);
    const before = await site.readState();
    const inventory = await poll(
      site.takeInventory,
      ({ workloads }) => workloads.filter(({ ready }) => ready).length === 4,
    );
    const options = { inventory, kube, exclude: ['Deployment/proxy'] };

    const stop = drive('Stop', options);
    await stop.capture();
    await second.kube.create(workload('Deployment', namespace, 'payments', 1));
    expect(await stop.run()).toMatchObject({ kind: 'succeeded' });
    expect(await site.readState()).toEqual({
      web: 0,
      old: 0,
      db: 0,
      payments: 0,
      proxy: 1,
      report: false,
      purge: false,
    });
    expect(await listPods(namespace)).toHaveLength(1);
    expect([
      (await read(rollout)).spec.replicas,
      (await read(scaledJob)).metadata.annotations[PAUSE],
    ]).toEqual([0, 'true']);
    expect(await site.survey({ exclude: options.exclude }, kube)).toMatchObject({
      running: [],
      pods: [],
      gaps: [],
    });

    const start = drive('Start', options);
    expect(await captureAndRun(start)).toMatchObject({
      kind: 'succeeded',
      message: containing(`stay stopped: ${namespace}/Deployment/payments`),
    });
    expect(await site.readState()).toEqual({ ...before, payments: 0 });
    expect([
      (await read(rollout)).spec.replicas,
      (await read(scaledJob)).metadata.annotations[PAUSE],
    ]).toEqual([1, undefined]);
    expect(Date.parse((await read(report)).status.lastScheduleTime)).toBeGreaterThan(
      Date.parse(inventory.takenAt) - 1000,
    );

    expect(await start.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await listPods(namespace)).toHaveLength(1);
    expect(await stop.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await site.readState()).toEqual({ ...before, payments: 1 });
  });

  it('find any kind with a scale [S18.2]', async (test) => {
    const { objects, drive, takeInventory } = await openSite(test, (ns) => [
      custom('Pool', ns, 'pool', { size: 4 }),
    ]);
    const inventory = await takeInventory();
    await captureAndRun(drive('Stop'));
    test.expect((await read(objects[0])).spec).toEqual({ size: 0 });
    await captureAndRun(drive('Start', { inventory }));
    test.expect((await read(objects[0])).spec).toEqual({ size: 4 });
  });

  it('wait for a Job while the workloads still run, except in an emergency [S18.2] [S18.4]', async (test) => {
    const { expect } = test;
    const site = await openSite(test, (ns) => [
      job(ns, 'import', { [fakePodAnnotations.hang]: 'yes' }),
      workload('Deployment', ns, 'web', 1),
      cronJob(ns, 'report', false),
    ]);
    const { namespace, drive } = site;
    await untilPods(namespace, 2);
    expect(await captureAndRun(drive('Stop', { timeoutMs: 15_000 }))).toMatchObject({
      reason: 'StillRunning',
      effect: 'Done',
      message: containing('Job/import'),
    });
    expect(await site.readState()).toEqual({ web: 1, report: false });
    expect(await captureAndRun(drive('Stop', { runMode: 'Emergency' }))).toMatchObject({
      kind: 'succeeded',
      outputs: { stopUnconfirmed: [`Job ${namespace}/import`] },
    });
  });

  it('end the pods of a StatefulSet that are all unready, and keep its claims [S18.2]', async (test) => {
    const { expect } = test;
    const site = await openSite(test, (ns) => {
      const set = workload('StatefulSet', ns, 'db', 1);
      const request = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
      set.spec.volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: request }];
      set.spec.persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
      return [set, workload('StatefulSet', ns, 'login', 2)];
    });
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: site.namespace, name: 'data-db-0' },
    };
    await poll(() => read(claim), Boolean);
    const isLogin = ({ metadata, status }: Live) =>
      metadata.name.startsWith('login') && status.phase === 'Running';
    const pods = await poll(
      async () => (await listPods(site.namespace)).filter(isLogin),
      ({ length }) => length === 2,
    );
    for (const pod of pods)
      await merge(
        { ...pod, ...POD },
        { status: { conditions: [{ type: 'Ready', status: 'False' }] } },
        'status',
      );
    await poll(
      () => read(site.objects[1]),
      ({ status }: Live) => status.readyReplicas === undefined,
    );
    expect(await captureAndRun(site.drive('Stop'))).toMatchObject({
      kind: 'succeeded',
      message: containing('Pod/login-1 was deleted'),
    });
    expect(await listPods(site.namespace)).toEqual([]);
    expect((await read(claim)).metadata).not.toHaveProperty('deletionTimestamp');
  });

  it('stop in an undo what KEDA has started since [S18.5] [S18.8]', async (test) => {
    const { expect } = test;
    const site = await openSite(test, (ns) => [
      workload('Deployment', ns, 'consumer', 0),
      custom('ScaledObject', ns, 'consumer', {
        scaleTargetRef: { name: 'consumer' },
        idleReplicaCount: 0,
        minReplicaCount: 2,
      }),
    ]);
    const [consumer, scaledObject] = site.objects;
    const inventory = await site.takeInventory();
    await captureAndRun(site.drive('Stop'));
    const start = site.drive('Start', { inventory });
    expect(await captureAndRun(start)).toMatchObject({ kind: 'succeeded' });
    expect(await site.readState()).toEqual({ consumer: 0 });
    await merge(consumer, { spec: { replicas: 2 } });
    await untilPods(site.namespace, 2);
    expect(await start.undo()).toMatchObject({ kind: 'succeeded' });
    expect([await listPods(site.namespace), (await read(scaledObject)).metadata.annotations[PAUSE]]).toEqual([
      [],
      'true',
    ]);
  });

  it('refuse before the first write, and name the gaps [S18.1] [S18.3] [S18.6] [S18.9] [S18.11]', async (test) => {
    const { expect } = test;
    const site = await openSite(test, (ns) => [workload('Deployment', ns, 'web', 1)]);
    const { namespace, drive } = site;
    await untilPods(namespace, 1);
    const inventory = await site.takeInventory();
    const refuse = (driver: ActionDriver, changes = {}) => workloadsHandler.capture(driver.attempt(changes));
    inventory.workloads.push({ ...inventory.workloads[0], name: 'payments' });
    expect(await refuse(drive('Start', { inventory }))).toMatchObject({
      reason: 'NotFound',
      message: containing('payments'),
    });
    expect(await refuse(drive('Start', { exclude: ['Deployment/web'] }))).toMatchObject({
      reason: 'NothingSelected',
    });
    const policy = policyFor(namespace, [{ kinds: [{ apiGroups: ['batch'], kinds: ['CronJob'] }] }]);
    expect(await refuse(drive('Stop'), { policy })).toMatchObject({ reason: 'PolicyRefused' });

    await createAll([
      { ...POD, metadata: { namespace, name: 'bare' }, spec: { containers: [{ name: 'c', image: 'c:1' }] } },
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { namespace, name: 'files' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
      },
    ]);
    await second.kube.patch(keyOf(site.objects[0]), site.objects[0], {
      kind: 'apply',
      fieldManager: 'kustomize-controller',
    });
    const listReasons = async (...args: Parameters<typeof site.survey>) =>
      (await site.survey(...args)).gaps.map(({ reason }) => reason);
    expect(await listReasons({ namespaces: [namespace, 'absent'] })).toEqual([
      'Contested',
      'MissingNamespace',
      'UnaccountedClaim',
      'UnaccountedPod',
    ]);
    expect(
      await listReasons({
        covered: ['Pod/bare', 'PersistentVolumeClaim/files'],
        exclude: ['Deployment/web'],
      }),
    ).toEqual([]);
    expect(await listReasons({}, second.kube.as({ user: 'nobody' }))).toContain('NotListable');
    expect(await refuse(drive('Stop'))).toMatchObject({
      reason: 'UnaccountedPod',
      message: containing('Pod/bare'),
    });
    expect(await site.readState()).toEqual({ web: 1 });
    expect(await captureAndRun(drive('Stop', { runMode: 'Emergency' }))).toMatchObject({
      reason: 'UnaccountedPod',
      effect: 'Done',
    });
    expect(await site.readState()).toEqual({ web: 0 });
  });
});

const target = { kubeconfigSecretRef: { name: 'primary' } };
const emergency = { timeout: '10s', retryLimit: 0, tolerateFailure: true };
const move = (namespace: string, more = {}) => [
  {
    name: 'stop',
    type: 'Workloads',
    target,
    emergency,
    workloads: { operation: 'Stop', namespaces: [namespace] },
  },
  { name: 'start', type: 'Workloads', workloads: { operation: 'Start', namespaces: [namespace], ...more } },
];

/** Returns a client that has only what `drover rbac` prints for a Stop and a Start. */
async function grantDerivedRules({ onTestFinished }: Test, namespace: string) {
  const folder = await mkdtemp(join(tmpdir(), 'drover-workloads-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const common = { apiVersion: 'dr.bkbcs.tencent.com/v1alpha1', metadata: { namespace, name: 'move' } };
  const actions = move(namespace, { application: 'shop' }).map(({ target: _, ...action }) => action);
  const stages = [{ name: 'move', workflows: [{ workflowRef: { name: 'move' } }] }];
  const documents = [
    { ...common, kind: 'DRWorkflow', spec: { actions } },
    { ...common, kind: 'DRPlan', spec: { serviceAccountName: 'mover', stages } },
  ];
  await writeFile(join(folder, 'plan.yaml'), documents.map((one) => JSON.stringify(one)).join('\n---\n'));
  const { code, out, err } = await drover('rbac', folder);
  if (code !== 0 || err.includes('assumed')) throw new Error(err);
  await createAll(
    parseAllDocuments(out)
      .map((one) => one.toJS() as KubeObject | null)
      .filter((one) => one?.kind.includes('Role')),
  );
  return second.kube.as({ user: `system:serviceaccount:${namespace}:mover` });
}

/** Delays every byte by half of the round trip, in each direction. */
async function addLatency({ onTestFinished }: Test, url: string, roundTripMs: number): Promise<string> {
  const pass = (from: Socket, to: Socket) =>
    from
      .on('data', (chunk) => setTimeout(() => to.write(chunk), roundTripMs / 2))
      .on('close', () => setTimeout(() => to.destroy(), roundTripMs))
      .on('error', () => undefined);
  const server = createServer((client) => {
    const upstream = connect(Number(new URL(url).port), '127.0.0.1');
    pass(client, upstream);
    pass(upstream, client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function deploy(test: Test, names: string[], roundTripMs = 0) {
  const stack = await openStack('workloads');
  const { namespace } = stack;
  const relay = await startRelay(parseKubeconfig(second.kubeconfig));
  test.onTestFinished(() => (relay.close(), stack.close()));
  const url = roundTripMs === 0 ? relay.url : await addLatency(test, relay.url, roundTripMs);
  await createNamespace(namespace);
  await createAll(names.map((name) => workload('Deployment', namespace, name, 1)));
  await stack.create(workload('Deployment', namespace, 'web', 0));
  const stringData = { kubeconfig: relay.kubeconfig.replace(relay.url, url) };
  await stack.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: 'primary' },
    stringData,
  });
  await untilPods(namespace, names.length);
  const readStates = () => Promise.all([second.kube, stack.kube].map((kube) => readState(kube, namespace)));
  return { stack, namespace, relay, readStates };
}

const numbered = (count: number) => Array.from({ length: count }, (_, index) => `w${index}`);

describe.concurrent('a run', () => {
  it('is previewed, moves, is read back and is reverted [S18.8] [S18.9]', async (test) => {
    const { expect } = test;
    const { stack, namespace, readStates } = await deploy(test, ['web']);
    await stack.simplePlan('move', move(namespace));
    const preview = await stack.ended(await stack.execute('move', { runMode: 'Preview' }));
    expect([preview.status.phase, await readStates()]).toEqual(['Succeeded', [{ web: 1 }, { web: 0 }]]);
    const run = await stack.ended(await stack.execute('move'));
    expect([run.status.phase, await readStates()], run.status.message).toEqual([
      'Succeeded',
      [{ web: 0 }, { web: 1 }],
    ]);
    expect(actionAt(run, 0, 0, 1).message).toContain('there is no inventory');
    expect(condition(run, 'EffectsHold')).toMatchObject({ status: 'True', message: '2 writes hold' });
    const revert = await stack.ended(await stack.revert(run));
    expect([revert.status.phase, await readStates()], revert.status.message).toEqual([
      'Succeeded',
      [{ web: 1 }, { web: 0 }],
    ]);
  });

  it.for(['before', 'during'])(
    'owes the Stop of a site that is lost %s it, and then also stops a new workload [S18.4] [S18.9]',
    async (when, test) => {
      const { expect } = test;
      const { stack, namespace, relay, readStates } = await deploy(test, ['web']);
      await stack.simplePlan('move', move(namespace));
      if (when === 'before') relay.fail('refused');
      else relay.failAt(({ method, url }) => method === 'PATCH' && !url.includes('dryRun'), 'silent');
      const run = await stack.ended(await stack.execute('move', { runMode: 'Emergency' }));
      expect([run.status.phase, actionAt(run, 0, 0, 0).phase], run.status.message).toEqual([
        'Succeeded',
        'Skipped',
      ]);
      await second.kube.create(workload('Deployment', namespace, 'payments', 1));
      await relay.restore();
      await poll(readStates, ([old]) => old.payments === 0);
      await poll(
        () => stack.getPlan('move'),
        (plan) => condition(plan, 'EffectsHold')?.status === 'True',
      );
      expect(await readStates()).toEqual([{ web: 0, payments: 0 }, { web: 1 }]);
    },
  );
});

describe('a site that throttles its clients', () => {
  it('slows a Start down, and does not fail it [S3.6]', { timeout: 360_000 }, async (test) => {
    const site = await openSite(test, (ns) =>
      numbered(30).map((name) => workload('Deployment', ns, name, 0)),
    );
    const { namespace: name } = site;
    const [metadata, apiVersion] = [{ name }, 'flowcontrol.apiserver.k8s.io/v1'];
    const limited = {
      nominalConcurrencyShares: 1,
      borrowingLimitPercent: 0,
      limitResponse: { type: 'Reject' },
    };
    const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] };
    await createAll([
      { apiVersion, kind: 'PriorityLevelConfiguration', metadata, spec: { type: 'Limited', limited } },
      {
        apiVersion,
        kind: 'FlowSchema',
        metadata,
        spec: {
          priorityLevelConfiguration: { name },
          rules: [{ subjects: [{ kind: 'User', user: { name } }], resourceRules: [everything] }],
        },
      },
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRoleBinding',
        metadata,
        roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ kind: 'User', name }],
      },
    ]);
    const kube = second.kube.as({ user: name });
    await poll(
      () => second.kube.get({ apiVersion, kind: 'FlowSchema', name }),
      (schema) => schema.status?.conditions !== undefined,
    );
    test
      .expect(await captureAndRun(site.drive('Start', { kube, timeoutMs: 300_000 })))
      .toMatchObject({ kind: 'succeeded' });
    test.expect(await site.readState()).toEqual(Object.fromEntries(numbered(30).map((one) => [one, 1])));
    const metrics = await second.kube.text({ method: 'GET', path: '/metrics' }, 2 ** 24);
    test
      .expect(
        metrics
          .split('\n')
          .filter((line) =>
            line.startsWith(`apiserver_flowcontrol_rejected_requests_total{flow_schema="${name}"`),
          ),
      )
      .not.toEqual([]);
  });
});

describe('an Emergency run on a site that answers slowly', () => {
  it('stops 200 workloads before it starts one [S18.4] [S3.69]', { timeout: 360_000 }, async (test) => {
    const { stack, namespace } = await deploy(test, numbered(200), 150);
    await stack.simplePlan('move', move(namespace));
    const run = await stack.ended(await stack.execute('move', { runMode: 'Emergency' }), 240_000);
    const [stop, start] = [actionAt(run, 0, 0, 0), actionAt(run, 0, 0, 1)];
    test
      .expect([stop.phase, stop.message, run.status.phase])
      .toEqual(['Succeeded', '200 objects stopped', 'Succeeded']);
    test.expect(Date.parse(start.startTime)).toBeGreaterThanOrEqual(Date.parse(stop.completionTime));
    test.expect(await listPods(namespace)).toEqual([]);
  });

  it('finishes a KubernetesResource action that outlasts its limit [S18.10] [S3.69]', async (test) => {
    const { stack, relay, readStates } = await deploy(test, numbered(40));
    const manifest = JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', spec: { replicas: 0 } });
    const resource = {
      operation: 'Patch',
      subresource: 'scale',
      selector: { matchLabels: { 'part-of': 'shop' } },
      manifest,
    };
    await stack.simplePlan('move', [
      { name: 'stop', type: 'KubernetesResource', target, emergency, resource },
    ]);
    relay.fail('slow');
    const run = await stack.ended(await stack.execute('move', { runMode: 'Emergency' }));
    test.expect(actionAt(run, 0, 0, 0), run.status.message).toMatchObject({ phase: 'Succeeded' });
    test.expect(new Set(Object.values((await readStates())[0]))).toEqual(new Set([0]));
  });
});
