/** An undo is as fine as its write, takes nothing from others, and reports what it could not bring back. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { Action, DRPlanExecution, DRPlanSpec } from '../../api/plan/types.js';
import { listActionStatuses } from '../../api/plan/status-actions.js';
import { keyOf } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { resourceAction } from '../support/resource-actions.js';
import type { ResourceFields } from '../support/resource-actions.js';
import { condition, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { CHECK_REVERT_ANNOTATION } from '../../api/plan/read-back/names.js';

let stack: Stack;
let policy: KubeObject;
beforeAll(async () => {
  stack = await openStack('exact');
  policy = await stack.kube.create({
    apiVersion: API_VERSION,
    kind: 'DRPolicy',
    metadata: { name: unique('crds') },
    spec: { namespaces: [stack.namespace], allow: ['APIExtensions'] },
  });
});
afterAll(async () => {
  await stack.kube.delete(keyOf(policy));
  await stack.close();
});

const build = (apiVersion: string, kind: string, fields: object = {}, metadata: object = {}): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name: unique('o'), namespace: stack.namespace, ...metadata },
  ...fields,
});
const withFields = (
  { apiVersion, kind, metadata: { name, namespace } }: KubeObject,
  fields: object = {},
) => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  ...fields,
});
const write = (
  operation: string,
  manifest: object | object[],
  more: Partial<ResourceFields> = {},
): Action => ({
  name: unique('a'),
  ...resourceAction({ operation, manifest, ...more }),
});
const read = (object: KubeObject) => stack.kube.get(keyOf(object));
const edit = (object: KubeObject, patch: object, kind: 'merge' | 'strategic' = 'merge') =>
  stack.kube.patch(keyOf(object), patch, { kind, fieldManager: 'editor' });

async function start(actions: Action[], plan: Partial<DRPlanSpec> = {}): Promise<DRPlanExecution> {
  const name = unique('plan');
  await stack.simplePlan(name, actions, { plan });
  return stack.execute(name);
}

async function run(actions: Action[], plan: Partial<DRPlanSpec> = {}): Promise<DRPlanExecution> {
  const ended = await stack.ended(await start(actions, plan));
  if (ended.status?.phase !== 'Succeeded') throw new Error(`the run has failed: ${ended.status?.message}`);
  return ended;
}

async function revert(target: DRPlanExecution, spec = {}) {
  const ended = await stack.ended(await stack.revert(target, spec), 60_000);
  const steps = listActionStatuses(ended.status?.stageStatuses);
  return { ended, steps, phase: ended.status?.phase, full: condition(ended, 'FullyReverted') };
}

/** An account with these rules in all namespaces, and no others. */
async function createAccount(rules: Record<string, string[]>): Promise<Partial<DRPlanSpec>> {
  const account = await stack.create(build('v1', 'ServiceAccount'));
  const { name, namespace } = account.metadata;
  const rbac = (kind: string, fields: object) =>
    stack.kube.create({ apiVersion: 'rbac.authorization.k8s.io/v1', kind, metadata: { name }, ...fields });
  await rbac('ClusterRole', {
    rules: Object.entries(rules).map(([resource, verbs]) => ({
      apiGroups: ['*'],
      resources: [resource],
      verbs,
    })),
  });
  await rbac('ClusterRoleBinding', {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  return { serviceAccountName: name };
}

function workload(
  kind: string,
  replicas: number,
  { stop = '0s', namespace = stack.namespace } = {},
): KubeObject {
  const name = unique('w');
  const env = [
    { name: 'DB_PASSWORD', value: 'canary-1' },
    { name: 'DB_HOST', value: 'db-a' },
  ];
  const template = {
    metadata: { labels: { app: name }, annotations: { 'sim.drover.dev/stop': stop } },
    spec: { containers: [{ name: 'app', image: 'shop:1', env }] },
  };
  return build(
    'apps/v1',
    kind,
    { spec: { replicas, selector: { matchLabels: { app: name } }, template } },
    { name, namespace, labels: { app: name } },
  );
}

interface PodSpec {
  containers: object[];
  terminationGracePeriodSeconds?: number;
}
const podSpecOf = ({ spec }: KubeObject): PodSpec => (spec as { template: { spec: PodSpec } }).template.spec;

const app = (fields: object) => ({
  spec: { template: { spec: { containers: [{ name: 'app', ...fields }] } } },
});
const host = (value: string) => ({ env: [{ name: 'DB_HOST', value }] });
const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

describe.concurrent('lists', () => {
  /** A Patch has an automatic undo only with a selector. */
  function changeApp(operation: string, web: KubeObject, fields: object, more = {}): Action {
    if (operation === 'Apply') return write(operation, withFields(web, app(fields)), more);
    const selector = { matchLabels: { app: web.metadata.name } };
    return write(
      operation,
      { apiVersion: web.apiVersion, kind: web.kind, ...app(fields) },
      { selector, ...more },
    );
  }

  it.for([['Apply', {}] as const, ['Patch', { patchType: 'strategic' }] as const])(
    'a release survives the undo of a variable by %s [S3.16]',
    async ([operation, more], { expect }) => {
      const web = await stack.create(workload('Deployment', 0));
      const ran = await run([changeApp(operation, web, host('db-b'), more)]);
      await edit(web, app({ image: 'shop:2' }), 'strategic');
      expect((await revert(ran)).full).toMatchObject({ status: 'True' });
      expect(await read(web)).toMatchObject(
        app({ image: 'shop:2', env: [{ value: 'canary-1' }, { value: 'db-a' }] }),
      );
    },
  );

  it.for([
    ['Apply', 'env[name=DB_HOST].value was "db-b" after the action and is "db-c" now'],
    ['Patch', 'spec.template.spec.containers was'],
  ])(
    'a conflict of %s quotes no field that the plan does not name [S8.19]',
    async ([operation, text], { expect }) => {
      const web = await stack.create(workload('Deployment', 0));
      const more = operation === 'Patch' ? { patchType: 'merge' } : {};
      const ran = await run([changeApp(operation, web, { image: 'shop:1', ...host('db-b') }, more)]);
      await edit(web, app({ env: [...host('db-c').env, { name: 'TOKEN', value: 'canary-2' }] }), 'strategic');
      const { ended, steps } = await revert(ran);
      expect(steps[0]).toMatchObject({ reason: 'Conflict', message: expect.stringContaining(text) });
      expect(JSON.stringify(ended.status)).not.toContain('canary');
    },
  );
});

function buildCrd(): { crd: KubeObject; writer: (version: string, fields?: object) => KubeObject } {
  const group = `${unique('db')}.example.com`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = ['v1beta1', 'v1'].map((name) => ({ name, served: true, storage: name === 'v1', schema }));
  const spec = { group, scope: 'Namespaced', names: { kind: 'Writer', plural: 'writers' }, versions };
  return {
    crd: build(
      'apiextensions.k8s.io/v1',
      'CustomResourceDefinition',
      { spec },
      { name: `writers.${group}`, namespace: undefined },
    ),
    writer: (version, fields) => build(`${group}/${version}`, 'Writer', fields),
  };
}

const isServed = ({ apiVersion = '', kind = '' }: KubeObject): Promise<boolean> =>
  stack.kube.resolve(apiVersion, kind, { refresh: true }).then(
    () => true,
    () => false,
  );

it.concurrent('an undo finds its objects after their API version is retired [S3.74]', async ({ expect }) => {
  const { crd, writer } = buildCrd();
  await stack.kube.create(crd);
  const [created, selected, deleted] = [true, false, false].map((primary) =>
    writer('v1beta1', { spec: { primary } }),
  ) as [KubeObject, KubeObject, KubeObject];
  await poll(() => isServed(created), Boolean);
  await stack.kube.create({ ...selected, metadata: { ...selected.metadata, labels: { tier: 'db' } } });
  await stack.kube.create(deleted);
  const patch = { apiVersion: created.apiVersion, kind: 'Writer', spec: { primary: true } };
  const ran = await run([
    write('Create', created),
    write('Patch', patch, { selector: { matchLabels: { tier: 'db' } } }),
    write('Delete', withFields(deleted)),
  ]);
  await stack.kube.patch(keyOf(crd), [{ op: 'replace', path: '/spec/versions/0/served', value: false }], {
    kind: 'json',
  });
  await poll(
    () => isServed(created),
    (served) => !served,
  );
  expect((await revert(ran)).full).toMatchObject({ status: 'True' });
  const specs = [created, selected, deleted].map(
    async (one) => (await read({ ...one, apiVersion: writer('v1').apiVersion }))?.spec,
  );
  expect(await Promise.all(specs)).toEqual([undefined, { primary: false }, { primary: false }]);
});

const buildNamespace = (): KubeObject => build('v1', 'Namespace', {}, { namespace: undefined });

describe.concurrent('a recreated object [S3.75]', () => {
  it.for(['first', 'last'])(
    'belongs to its recreated owner, which was deleted %s',
    async (when, { expect }) => {
      const owner = await stack.create(build('v1', 'ConfigMap'));
      const { name, uid } = owner.metadata;
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }];
      const secret = await stack.create(build('v1', 'Secret', {}, { ownerReferences }));
      const manifest = (when === 'first' ? [owner, secret] : [secret, owner]).map((one) => withFields(one));
      expect((await revert(await run([write('Delete', manifest)]))).full).toMatchObject({ status: 'True' });
      const now = (await read(owner))?.metadata.uid;
      expect(now).not.toBe(uid);
      expect((await read(secret))?.metadata.ownerReferences).toEqual([{ ...ownerReferences[0], uid: now }]);
    },
  );

  it('is not undone if it is a Namespace, whose contents are lost', async ({ expect }) => {
    const namespace = await stack.kube.create(buildNamespace());
    const { steps, full, phase } = await revert(await run([write('Delete', withFields(namespace))]));
    expect([phase, full?.status, steps[0]?.reason]).toEqual(['Succeeded', 'False', 'PartlyRestored']);
    expect(await read(namespace)).toBeDefined();
  });

  it.for([
    [true, 'True'],
    [false, 'False'],
  ])('is undone only if a claim is bound again: %s', async ([binds, fullyReverted], { expect }) => {
    const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' };
    const claim = build(
      'v1',
      'PersistentVolumeClaim',
      { spec: { ...CLAIM, volumeName: 'orders' } },
      { annotations },
    );
    // The test environment has no volume controllers.
    const bind = () =>
      stack.kube.patch(
        keyOf(claim),
        { status: { phase: 'Bound' } },
        { kind: 'merge', subresource: 'status' },
      );
    await stack.create(claim);
    await Promise.all([bind(), edit(claim, { metadata: { finalizers: null } })]);
    const reverting = revert(await run([{ ...write('Delete', withFields(claim)), timeout: '10s' }]));
    const recreated = await poll(() => read(claim), Boolean);
    if (binds) await bind();
    const { full, steps } = await reverting;
    expect([full?.status, recreated?.metadata.annotations]).toEqual([fullyReverted, undefined]);
    expect(steps[0]?.message?.includes('kubectl patch pv orders')).toBe(!binds);
  });
});

describe.concurrent('a Namespace or CRD that the run created [S16.4]', () => {
  const within = ({ metadata }: KubeObject) => ({ namespace: metadata.name });
  const isKept = async (object: KubeObject): Promise<boolean> => {
    const found = await read(object);
    return found !== undefined && found.metadata.deletionTimestamp === undefined;
  };
  async function foresee(ran: DRPlanExecution, { metadata }: KubeObject): Promise<string | undefined> {
    await edit(ran, { metadata: { annotations: { [CHECK_REVERT_ANNOTATION]: 'now' } } });
    const checked = await poll(
      () => stack.kube.get<DRPlanExecution>(keyOf(ran)),
      (found) => found?.status?.revertPreview !== undefined,
    );
    return checked?.status?.revertPreview?.steps.find(({ object }) => object === `Namespace ${metadata.name}`)
      ?.undo;
  }
  const WRITES = ['get', 'create', 'patch', 'delete'];

  it('stays if it has a foreign claim, and the rest is undone', async ({ expect }) => {
    const namespace = buildNamespace();
    const [before, own] = [build('v1', 'ConfigMap'), build('v1', 'ConfigMap', {}, within(namespace))];
    const ran = await run([write('Create', before), write('Apply', [namespace, own])]);
    const claim = await stack.kube.create(
      build('v1', 'PersistentVolumeClaim', { spec: CLAIM }, within(namespace)),
    );
    const { phase, full, steps } = await revert(ran);
    expect([phase, full?.status, steps[1]?.reason]).toEqual(['Succeeded', 'False', 'LeftInUse']);
    expect(steps[1]?.outputs?.unaccepted).toEqual([`DeletesObject:Namespace/${namespace.metadata.name}`]);
    expect(await Promise.all([namespace, claim, own, before].map(isKept))).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });

  it.for([
    ['spoils the revert while another run has an object in it', false],
    ['stays without harm once the other run is reverted', true],
  ])('%s, if the plan may not list', async ([_, isReverted], { expect }) => {
    const namespace = buildNamespace();
    const ran = await run([write('Apply', namespace)], await createAccount({ namespaces: WRITES }));
    const other = await run([write('Apply', build('v1', 'ConfigMap', {}, within(namespace)))]);
    if (isReverted) await revert(other);
    expect(await foresee(ran, namespace)).toBe('Leave');
    const { steps, full } = await revert(ran);
    expect(steps[0]?.message).toContain(
      isReverted ? 'the account cannot list' : `written by execution "${other.metadata.name}"`,
    );
    expect([await isKept(namespace), full?.status]).toEqual([true, isReverted ? 'True' : 'False']);
  });

  it('is deleted with the pods and claims of its own workloads', async ({ expect }) => {
    const namespace = buildNamespace();
    const [web, db] = ['Deployment', 'StatefulSet'].map((kind) =>
      workload(kind, 1, { stop: '2s', ...within(namespace) }),
    ) as [KubeObject, KubeObject];
    Object.assign(db.spec as object, { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }] });
    const ran = await run([write('Apply', namespace), write('Apply', [web, db])]);
    const claim = build(
      'v1',
      'PersistentVolumeClaim',
      {},
      { ...within(namespace), name: `data-${db.metadata.name}-0` },
    );
    await poll(() => read(claim), Boolean);
    await edit(claim, { metadata: { finalizers: null } });
    expect(await foresee(ran, namespace)).toBe('Delete');
    expect((await revert(ran)).full).toMatchObject({ status: 'True' });
    expect(await read(namespace)).toBeUndefined();
  });

  it.for([true, false])('stays only if a CRD has a foreign instance: %s', async (hasForeign, { expect }) => {
    const { crd, writer } = buildCrd();
    const ran = await run([write('Apply', [crd, writer('v1')])]);
    if (hasForeign) await stack.kube.create(writer('v1'));
    expect((await revert(ran)).full?.status).toBe(hasForeign ? 'False' : 'True');
    expect(await isKept(crd)).toBe(hasForeign);
  });
});

describe.concurrent('an undo that stops workloads [S3.77]', () => {
  const scale = (object: KubeObject, replicas: number): Action =>
    write('Patch', withFields(object, { spec: { replicas } }), { subresource: 'scale' });
  const listPods = async ({ metadata: { name, namespace } }: KubeObject): Promise<KubeObject[]> =>
    (await stack.kube.list({ apiVersion: 'v1', kind: 'Pod' }, { namespace, labelSelector: `app=${name}` }))
      .items;

  async function switchOver(kind: string, stop: string, timeout: string, plan = {}) {
    const [old, next] = await Promise.all([
      stack.create(workload(kind, 1)),
      stack.create(workload(kind, 0, { stop })),
    ]);
    const wait = { for: { apiVersion: 'apps/v1', kind, name: next.metadata.name }, ready: true };
    const ran = await run([scale(old, 0), scale(next, 1), { name: 'up', type: 'Wait', timeout, wait }], plan);
    await poll(
      () => listPods(old),
      (pods) => pods.length === 0,
    );
    return { old, next, ran };
  }

  it.for(['StatefulSet', 'Deployment'])(
    'starts the old %s after the new one has stopped',
    async (kind, { expect }) => {
      const { old, next, ran } = await switchOver(kind, '4s', '40s');
      const reverting = revert(ran);
      await poll(
        () => listPods(old),
        (pods) => pods.length > 0,
      );
      expect(await listPods(next)).toEqual([]);
      expect((await reverting).full).toMatchObject({ status: 'True' });
      expect(await read(old)).toMatchObject({ status: { readyReplicas: 1 } });
    },
  );

  it('fails its revert while pods still run, and resumes it', async ({ expect }) => {
    const { old, next, ran } = await switchOver('StatefulSet', '25s', '12s');
    const { phase, steps } = await revert(ran);
    expect([phase, steps[1]?.reason]).toEqual(['Failed', 'StillRunning']);
    expect(await read(old)).toMatchObject({ spec: { replicas: 0 } });
    for (const { metadata } of await listPods(next))
      await stack.kube.delete({ apiVersion: 'v1', kind: 'Pod', ...metadata }, { gracePeriodSeconds: 0 });
    expect((await revert(ran)).full).toMatchObject({ status: 'True' });
    expect(await read(old)).toMatchObject({ spec: { replicas: 1 } });
  });

  it.for([
    ['Create', 'Deployment'],
    ['Apply', 'StatefulSet'],
    ['Patch', 'Deployment'],
  ])('waits for the pods of %s %s in a plan without a Wait', async ([operation, kind], { expect }) => {
    const isScaled = operation === 'Patch';
    const next = workload(kind, isScaled ? 0 : 1, { stop: '5s' });
    const old = await stack.create(workload(kind, 1));
    if (isScaled) await stack.create(next);
    // Without the permission to list pods, the deletion of a workload still shows when they have ended.
    const rules = { [`${kind.toLowerCase()}s`]: ['*'], [`${kind.toLowerCase()}s/scale`]: ['*'] };
    const account = isScaled ? {} : await createAccount(rules);
    const ran = await run([scale(old, 0), isScaled ? scale(next, 1) : write(operation, next)], account);
    await poll(
      async () => (await listPods(old)).length === 0 && (await read(next)).status?.readyReplicas === 1,
    );
    const reverting = revert(ran);
    await poll(async () => (await read(old)).spec.replicas === 1, undefined, 60_000);
    expect(await listPods(next)).toEqual([]);
    expect((await reverting).full).toMatchObject({ status: 'True' });
  });

  async function revertAndListPods(ran: DRPlanExecution, old: KubeObject, next: KubeObject) {
    await poll(async () => (await read(next)).status?.readyReplicas === 1);
    const reverting = revert(ran);
    await poll(async () => (await read(old)).spec.replicas === 1, undefined, 60_000);
    return { pods: await listPods(next), full: (await reverting).full?.status };
  }

  it.for(['Patch', 'Delete'])(
    'waits for the pods that a custom rollback stops with %s',
    async (operation, { expect }) => {
      const [old, next] = [
        await stack.create(workload('Deployment', 1)),
        workload('Deployment', 1, { stop: '6s' }),
      ];
      const rollback = write(
        operation,
        withFields(next, operation === 'Patch' ? { spec: { replicas: 0 } } : {}),
      );
      const ran = await run([scale(old, 0), { ...write('Apply', next), rollback }]);
      expect(await revertAndListPods(ran, old, next)).toEqual({ pods: [], full: 'True' });
    },
  );

  it.for([true, false])(
    'waits for the pods of a custom resource, if it may list pods: %s',
    { timeout: 120_000 },
    async (mayList, { expect }) => {
      const { crd, writer } = buildCrd();
      const [db, next] = [writer('v1'), workload('Deployment', 1, { stop: '6s' })];
      await stack.kube.create(crd);
      await poll(() => isServed(db), Boolean);
      const old = await stack.create(workload('Deployment', 1));
      const rules = {
        writers: ['*'],
        deployments: ['get'],
        'deployments/scale': ['*'],
        persistentvolumeclaims: ['list'],
      };
      const ran = await run([scale(old, 0), write('Create', db)], mayList ? {} : await createAccount(rules));
      const { name, uid } = (await read(db)).metadata;
      const owner = { apiVersion: db.apiVersion, kind: db.kind, name, uid, blockOwnerDeletion: true };
      await stack.create({ ...next, metadata: { ...next.metadata, ownerReferences: [owner] } });
      expect(await revertAndListPods(ran, old, next)).toEqual({ pods: [], full: 'True' });
    },
  );

  it.for(['Create', 'Patch', 'custom rollback'])(
    'waits for the pods of a custom resource that do not block its deletion, after %s',
    { timeout: 120_000 },
    async (how, { expect }) => {
      const { crd, writer } = buildCrd();
      const [db, next] = [
        writer('v1', { spec: { replicas: 0 } }),
        workload('Deployment', 1, { stop: '10s' }),
      ];
      await stack.kube.create(crd);
      await poll(() => isServed(db), Boolean);
      if (how === 'Patch') await stack.kube.create(db);
      const old = await stack.create(workload('Deployment', 1));
      const begin = write(how === 'Patch' ? how : 'Create', withFields(db, { spec: { replicas: 1 } }));
      const rollback = how === 'custom rollback' ? write('Delete', withFields(db)) : undefined;
      const ran = await run([scale(old, 0), { ...begin, rollback }]);
      const { name, uid } = (await read(db)).metadata;
      const owner = { apiVersion: db.apiVersion, kind: db.kind, name, uid, blockOwnerDeletion: false };
      await stack.create({ ...next, metadata: { ...next.metadata, ownerReferences: [owner] } });
      const reverting = revertAndListPods(ran, old, next);
      if (how === 'Patch') {
        // The test plays the operator.
        await poll(async () => (await read(db)).spec.replicas === 0);
        await edit(next, { spec: { replicas: 0 } });
      }
      expect(await reverting).toEqual({ pods: [], full: 'True' });
    },
  );

  it('waits for the pods of a workload that a user has just deleted', async ({ expect }) => {
    const [old, next] = [
      await stack.create(workload('Deployment', 1)),
      workload('Deployment', 1, { stop: '15s' }),
    ];
    const ran = await run([scale(old, 0), write('Create', next)]);
    await poll(async () => (await read(next)).status?.readyReplicas === 1);
    await stack.kube.delete(keyOf(next));
    const reverting = revert(ran);
    await poll(async () => (await read(old)).spec.replicas === 1, undefined, 60_000);
    expect([await listPods(next), (await reverting).full?.status]).toEqual([[], 'True']);
  });

  it('fails while the pods of a deleted workload run, also in the next revert', async ({ expect }) => {
    const next = workload('Deployment', 1, { stop: '10m' });
    podSpecOf(next).terminationGracePeriodSeconds = 600;
    const wait = {
      for: { apiVersion: 'apps/v1', kind: 'Deployment', name: next.metadata.name },
      ready: true,
    };
    const ran = await run([
      { ...write('Create', next), timeout: '4s' },
      { name: 'up', type: 'Wait', timeout: '12s', wait },
    ]);
    for (let round = 0; round < 2; round += 1)
      expect((await revert(ran)).steps[0].reason).toBe('StillRunning');
    for (const { metadata } of await listPods(next))
      await stack.kube.delete({ apiVersion: 'v1', kind: 'Pod', ...metadata }, { gracePeriodSeconds: 0 });
    expect((await revert(ran)).full).toMatchObject({ status: 'True' });
  });

  it('reverts without the permission to list pods', async ({ expect }) => {
    const account = await createAccount({ deployments: ['get'], 'deployments/scale': ['get', 'patch'] });
    const { old, next, ran } = await switchOver('Deployment', '4s', '40s', account);
    const { phase, ended } = await revert(ran);
    // Only Kubernetes 1.35 and later count the terminating pods of a Deployment.
    const counts = 'terminatingReplicas' in ((await read(next)).status as object);
    expect([phase, condition(ended, 'StopUnconfirmed')?.status]).toEqual([
      'Succeeded',
      counts ? undefined : 'True',
    ]);
    expect(await read(old)).toMatchObject({ spec: { replicas: 1 } });
  });
});

describe.concurrent('a Patch without patchType and rollback [S3.51]', () => {
  it('keeps the other containers and variables, and is undone exactly', async ({ expect }) => {
    const manifest = workload('Deployment', 0);
    podSpecOf(manifest).containers.push({ name: 'proxy', image: 'proxy:1' });
    const web = await stack.create(manifest);
    const [app, proxy] = podSpecOf(web).containers;
    const template = { spec: { containers: [{ name: 'app', image: 'mirror/shop:1' }] } };
    const ran = await run([write('Patch', withFields(web, { spec: { template } }))]);
    expect(podSpecOf(await read(web)).containers).toEqual([{ ...app, image: 'mirror/shop:1' }, proxy]);
    expect((await revert(ran)).full).toMatchObject({ status: 'True' });
    expect((await read(web)).spec).toEqual(web.spec);
  });

  it('merges lists in a custom rollback too', async ({ expect }) => {
    const web = await stack.create(workload('Deployment', 0));
    const setImage = (image: string) =>
      write(
        'Patch',
        withFields(web, { spec: { template: { spec: { containers: [{ name: 'app', image }] } } } }),
      );
    await revert(await run([{ ...setImage('mirror/shop:1'), rollback: setImage('shop:1') }]));
    expect((await read(web)).spec).toEqual(web.spec);
  });
});

describe.concurrent('an Apply on a terminating object [S3.79]', () => {
  async function createTerminating(): Promise<{ object: KubeObject; action: Action }> {
    const object = await stack.create(build('v1', 'ConfigMap', {}, { finalizers: ['example.com/balancer'] }));
    await stack.kube.delete(keyOf(object));
    return { object, action: write('Apply', withFields(object, { data: { site: 'b' } })) };
  }

  it('waits and creates it, and its undo deletes it', async ({ expect }) => {
    const { object, action } = await createTerminating();
    const started = await start([action]);
    await stack.until(started, ({ status }) => JSON.stringify(status ?? {}).includes('example.com/balancer'));
    await edit(object, { metadata: { finalizers: null } });
    const ended = await stack.ended(started);
    expect([ended.status?.phase, (await read(object))?.data]).toEqual(['Succeeded', { site: 'b' }]);
    await revert(ended);
    expect(await read(object)).toBeUndefined();
  });

  it('fails after its timeout, without a write', async ({ expect }) => {
    const { object, action } = await createTerminating();
    const { status } = await stack.ended(
      await start([{ ...action, timeout: '3s', retryPolicy: { limit: 0 } }]),
    );
    expect(listActionStatuses(status?.stageStatuses)).toMatchObject([
      { reason: 'StillTerminating', effect: 'None' },
    ]);
    expect((await edit(object, { metadata: { finalizers: null } })).data).toBeUndefined();
  });
});

describe.concurrent('a Job without a rollback [S3.78]', () => {
  const job = (readOnly?: boolean): Action => ({
    name: 'promote',
    type: 'Job',
    job: { namespace: stack.namespace, readOnly, script: { image: 'db-tools:1', source: 'true' } },
  });
  const WORK = { status: 'False', reason: 'WorkNotUndone' };

  it('leaves its work also if a manifest has created it', async ({ expect }) => {
    const containers = [{ name: 'promote', image: 'db-tools:1' }];
    const object = build('batch/v1', 'Job', {
      spec: { template: { spec: { restartPolicy: 'Never', containers } } },
    });
    const fail = write('Replace', build('v1', 'ConfigMap'));
    const ended = await stack.ended(await start([write('Create', object), fail], { onFailure: 'Rollback' }));
    expect(condition(ended, 'RolledBack')).toMatchObject(WORK);
    expect(await read(object)).toBeUndefined();
  });

  it.for([
    [undefined, WORK],
    [true, { status: 'True' }],
  ])(
    'with readOnly %s is deleted by a rollback, which reports %j',
    async ([readOnly, expected], { expect }) => {
      const fail = write('Replace', build('v1', 'ConfigMap'));
      const ended = await stack.ended(await start([job(readOnly), fail], { onFailure: 'Rollback' }));
      expect(condition(ended, 'RolledBack')).toMatchObject(expected);
      const name = listActionStatuses(ended.status?.stageStatuses)[0]?.outputs?.jobRef?.name;
      await poll(
        () => read(build('batch/v1', 'Job', {}, { name })),
        (found) => found === undefined,
      );
    },
  );

  it.for(['Rollback', 'Stop'] as const)(
    'in a nested plan that has failed stops the undo of a parent with onFailure %s [S16.8]',
    async (onFailure, { expect }) => {
      const [inner, own] = [unique('inner'), build('v1', 'ConfigMap')];
      await stack.simplePlan(inner, [job(), write('Replace', build('v1', 'ConfigMap'))], {
        plan: { onFailure: 'Rollback' },
      });
      const nested: Action = { name: 'inner', type: 'Plan', plan: { name: inner } };
      const ended = await stack.ended(await start([write('Create', own), nested], { onFailure }), 60_000);
      const { unaccepted: accept } = (await revert(ended)).ended.status;
      expect(accept).toEqual([`NoRollback:${inner}/stage/${inner}/promote`]);
      expect(await read(own)).toBeDefined();
      expect(await revert(ended, { accept })).toMatchObject({
        phase: 'Succeeded',
        full: { status: 'False' },
      });
      expect(await read(own)).toBeUndefined();
    },
  );

  it.for(['own', 'nested'])(
    'in its %s plan is still not undone when a revert is resumed',
    async (where, { expect }) => {
      const fence = await stack.create(build('v1', 'ConfigMap', { data: { writable: 'true' } }));
      const inner = unique('inner');
      if (where === 'nested') await stack.simplePlan(inner, [job()]);
      const promote: Action =
        where === 'own' ? job() : { name: 'inner', type: 'Plan', plan: { name: inner } };
      const ran = await run([write('Apply', withFields(fence, { data: { writable: 'false' } })), promote]);
      const { reason, unaccepted: accept } = (await revert(ran)).ended.status;
      expect([reason, (await read(fence))?.data]).toEqual(['NoRollback', { writable: 'false' }]);
      await edit(fence, { data: { writable: 'maybe' } });
      expect((await revert(ran, { accept })).ended.status.reason).toBe('UndoFailed');
      const again = { overwriteActions: ['0/0/0'], accept };
      const { phase, full } = await revert(ran, again);
      expect([phase, full, (await read(fence))?.data]).toMatchObject([
        'Succeeded',
        { status: 'False' },
        { writable: 'true' },
      ]);
    },
  );
});
