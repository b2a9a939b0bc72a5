/** No action, undo or clean-up deletes a bound claim or the work of others without consent. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { LABELS } from '../../api/core/group.js';
import { buildContinuationSpec } from '../../api/plan/continuation.js';
import { CHECK_REVERT_ANNOTATION } from '../../api/plan/read-back/names.js';
import { listOwedSteps } from '../../api/plan/runs/owed-steps.js';
import { listActionStatuses } from '../../api/plan/status-actions.js';
import type { Action, DRPlanExecution, DRPlanExecutionSpec, DRPlanSpec } from '../../api/plan/types.js';
import type { Workload } from '../../api/plan/workloads.js';
import { keyOf } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { resourceAction } from '../support/resource-actions.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';

type Live = KubeObject & {
  spec: Workload['spec'] & { persistentVolumeClaimRetentionPolicy: { whenScaled: string } };
  status: { replicas: number };
  data: Record<string, string>;
};

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('loss');
});
afterAll(() => stack.close());

const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const build = (kind: string, fields = {}, metadata = {}): Live => ({
  apiVersion: ['StatefulSet', 'Deployment'].includes(kind) ? 'apps/v1' : 'v1',
  kind,
  metadata: { name: unique('o'), namespace: kind === 'Namespace' ? undefined : stack.namespace, ...metadata },
  ...fields,
});
const buildClaim = (metadata?: object) => build('PersistentVolumeClaim', { spec: CLAIM }, metadata);
function buildWorkload(kind: string, spec?: object, metadata?: object) {
  const labels = { app: unique('app') };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'shop:1' }] } };
  return build(
    kind,
    { spec: { replicas: 2, selector: { matchLabels: labels }, template, ...spec } },
    metadata,
  );
}
const buildSet = (policy?: object, spec?: object, metadata?: object) =>
  buildWorkload(
    'StatefulSet',
    {
      podManagementPolicy: 'Parallel',
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }],
      persistentVolumeClaimRetentionPolicy: policy,
      ...spec,
    },
    metadata,
  );
const claimOf = ({ metadata: { name, namespace } }: KubeObject, ordinal: number) =>
  buildClaim({ namespace, name: `data-${name}-${ordinal}` });
const only = ({ apiVersion, kind, metadata: { name, namespace } }: KubeObject, fields?: object) => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  ...fields,
});
const write = (operation: string, manifest: object, more?: object): Action => ({
  name: unique('a'),
  ...resourceAction({ operation, manifest, ...more }),
});
const scale = (set: Live, replicas: number, more?: object) =>
  write('Patch', only(set, { spec: { replicas } }), { subresource: 'scale', ...more });
const dataOf = ({ metadata }: KubeObject) => `DeletesData:${metadata.namespace}/${metadata.name}`;
const objectOf = ({ kind, metadata }: KubeObject) =>
  `DeletesObject:${[kind, metadata.namespace, metadata.name].filter(Boolean).join('/')}`;

const read = (object: KubeObject) => stack.kube.get<Live>(keyOf(object));
const edit = (object: KubeObject, patch: object) =>
  stack.kube.patch(keyOf(object), patch, { kind: 'merge', fieldManager: 'kubectl-edit' });
const isKept = async (object: KubeObject) => {
  const found = await read(object);
  return found !== undefined && found.metadata.deletionTimestamp === undefined;
};
const areKept = (...objects: KubeObject[]) => Promise.all(objects.map(isKept));
async function bind(claim: KubeObject) {
  await poll(() => read(claim), Boolean);
  const options = { kind: 'merge', subresource: 'status' } as const;
  return stack.kube.patch(keyOf(claim), { status: { phase: 'Bound' } }, options);
}
const createBound = async (metadata?: object) => bind(await stack.kube.create(buildClaim(metadata)));
const bindClaims = (set: Live) => Promise.all([0, 1].map((ordinal) => bind(claimOf(set, ordinal))));
/** The garbage collector has gone through everything that was deleted before. */
async function collectGarbage() {
  const owner = await stack.kube.create(build('ConfigMap'));
  const dependent = await stack.kube.create(build('ConfigMap', {}, ownedBy(owner)));
  await stack.kube.delete(keyOf(owner));
  await poll(async () => (await read(dependent)) === undefined);
}
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: KubeObject) => ({
  ownerReferences: [{ apiVersion, kind, name, uid }],
});
async function waitForPods(set: Live, count: number) {
  await poll(async () => (await read(set)).status.replicas === count);
  await collectGarbage();
}

async function finish(execution: Promise<DRPlanExecution>) {
  const ended = await stack.ended(await execution, 90_000);
  const steps = listActionStatuses(ended.status.stageStatuses);
  return {
    ended,
    steps,
    phase: ended.status.phase,
    full: condition(ended, 'FullyReverted')?.status,
    unaccepted: steps.flatMap(({ outputs }) => outputs?.unaccepted ?? []).sort(),
  };
}
async function run(
  actions: Action[],
  { plan, ...spec }: Partial<DRPlanExecutionSpec> & { plan?: Partial<DRPlanSpec> } = {},
) {
  const name = unique('plan');
  await stack.simplePlan(name, actions, { plan });
  return finish(stack.execute(name, spec));
}
const revert = ({ ended }: { ended: DRPlanExecution }, spec?: object) => finish(stack.revert(ended, spec));
async function foresee({ ended }: { ended: DRPlanExecution }) {
  await edit(ended, { metadata: { annotations: { [CHECK_REVERT_ANNOTATION]: 'now' } } });
  return (await poll(async () => (await stack.get(ended)).status.revertPreview)).steps;
}

async function createAccount(rules: Record<string, string[]>) {
  const { name, namespace } = (await stack.create(build('ServiceAccount'))).metadata;
  const rbac = (kind: string, fields: object) =>
    stack.kube.create({ apiVersion: 'rbac.authorization.k8s.io/v1', kind, metadata: { name }, ...fields });
  await rbac('ClusterRole', {
    rules: Object.entries(rules).map(([one, verbs]) => ({ apiGroups: ['*'], resources: [one], verbs })),
  });
  await rbac('ClusterRoleBinding', {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  return { serviceAccountName: name };
}
const SCALE_ONLY = { statefulsets: ['get'], 'statefulsets/scale': ['get', 'patch'] };

describe.concurrent('an undo [S16.1] [S16.3] [S16.5]', { timeout: 120_000 }, () => {
  it('keeps a bound claim and an edited Secret until a later revert accepts each', async ({ expect }) => {
    const [claim, pending, secret] = [
      buildClaim(),
      buildClaim(),
      build('Secret', { stringData: { a: '1' } }),
    ];
    const ran = await run([write('Apply', [claim, pending]), write('Create', secret)]);
    await Promise.all([bind(claim), edit(secret, { stringData: { b: '2' } })]);
    const unaccepted = [dataOf(claim), objectOf(secret)];
    const left = (await foresee(ran)).filter(({ undo }) => undo === 'Leave');
    expect(left.flatMap((step) => step.unaccepted).sort()).toEqual(unaccepted);
    expect(await revert(ran)).toMatchObject({ phase: 'Succeeded', full: 'False', unaccepted });
    expect(await areKept(claim, pending, secret)).toEqual([true, false, true]);
    expect(await revert(ran, { accept: [objectOf(secret)] })).toMatchObject({ full: 'False' });
    expect(await areKept(claim, secret)).toEqual([true, false]);
    expect(await revert(ran, { accept: [dataOf(claim)] })).toMatchObject({ full: 'True' });
    expect(await read(claim)).toBeUndefined();
  });

  it('deletes a workload that was scaled, labelled and restarted', async ({ expect }) => {
    const web = buildWorkload('Deployment');
    const ran = await run([write('Apply', web)]);
    const template = { metadata: { annotations: { restartedAt: 'now' } } };
    await edit(web, { metadata: { labels: { team: 'a' } }, spec: { replicas: 1, template } });
    expect([(await revert(ran)).full, await read(web)]).toEqual(['True', undefined]);
  });

  it.for(['overwriteActions', 'accept'])(
    'stops at an edited workload without %s',
    async (way, { expect }) => {
      const [fence, web] = [build('ConfigMap'), buildWorkload('Deployment')];
      const actions = [write('Create', fence), write('Create', web)];
      const ran = await run(actions);
      await edit(web, { spec: { minReadySeconds: 3 } });
      expect((await foresee(ran))[0]).toMatchObject({ undo: 'Conflict', canOverwrite: true });
      const { phase, steps, unaccepted } = await revert(ran);
      expect([phase, steps[1].reason, unaccepted]).toEqual(['Failed', 'Conflict', [objectOf(web)]]);
      expect(await areKept(fence, web)).toEqual([true, true]);
      const { full } = await revert(ran, { [way]: way === 'accept' ? unaccepted : [actions[1].name] });
      expect([full, ...(await areKept(fence, web))]).toEqual(['True', false, false]);
    },
  );

  it('stops at a workload that another client has created again', async ({ expect }) => {
    const [fence, web] = [build('ConfigMap'), buildWorkload('Deployment')];
    const ran = await run([write('Create', fence), write('Apply', web)]);
    await stack.kube.delete(keyOf(web));
    await stack.kube.create(web);
    expect((await foresee(ran))[0]).toMatchObject({ undo: 'Conflict', unaccepted: [objectOf(web)] });
    const { phase, steps, unaccepted } = await revert(ran);
    expect([phase, steps[1].reason, unaccepted]).toEqual(['Failed', 'Conflict', [objectOf(web)]]);
    expect(await areKept(fence, web)).toEqual([true, true]);
    const { full } = await revert(ran, { accept: unaccepted });
    expect([full, ...(await areKept(fence, web))]).toEqual(['True', false, false]);
  });

  it('passes a workload that was created again without replicas', async ({ expect }) => {
    const web = buildWorkload('Deployment');
    const ran = await run([write('Apply', web)]);
    await stack.kube.delete(keyOf(web));
    await stack.kube.create(buildWorkload('Deployment', { replicas: 0 }, web.metadata));
    expect([(await revert(ran)).full, await isKept(web)]).toEqual(['True', true]);
  });

  it('leaves nothing that blocks the same Create in the next run [S3.9]', async ({ expect }) => {
    const [namespace, claim, secret] = [
      build('Namespace'),
      buildClaim(),
      build('Secret', { stringData: { a: '1' } }),
    ];
    const ran = await run([write('Create', namespace), write('Create', [claim, secret])]);
    await stack.kube.create(build('Secret', {}, { namespace: namespace.metadata.name }));
    await Promise.all([bind(claim), edit(secret, { stringData: { b: '2' } })]);
    await revert(ran);
    const again = (runMode: string) => finish(stack.execute(ran.ended.spec.planRef, { runMode }));
    expect(JSON.stringify((await again('Preview')).ended.status.preflight)).not.toContain('AlreadyExists');
    const next = await again('Emergency');
    expect([next.phase, next.steps[1].message]).toEqual([
      'Succeeded',
      expect.stringContaining('an earlier run'),
    ]);
    expect((await revert(next)).full).toBe('True');
    expect(await areKept(namespace, claim, secret)).toEqual([true, true, true]);
    expect((await run([write('Create', claim)], { runMode: 'Emergency' })).steps[0].reason).toBe(
      'AlreadyExists',
    );
  });

  it("gives an edited ConfigMap the manifest's values in the next run [S3.9]", async ({ expect }) => {
    const config = build('ConfigMap', { data: { pool: '10' } });
    const ran = await run([write('Create', config)]);
    await edit(config, { data: { pool: '50', added: 'kept' } });
    expect((await revert(ran)).full).toBe('False');
    const again = (runMode: string) => finish(stack.execute(ran.ended.spec.planRef, { runMode }));
    const preview = JSON.stringify((await again('Preview')).ended.status.preflight);
    expect(preview).toContain("the manifest's values replace");
    expect((await read(config)).data.pool).toBe('50');
    const next = await again('Emergency');
    expect([next.phase, (await read(config)).data]).toEqual(['Succeeded', { pool: '10', added: 'kept' }]);
    expect([(await revert(next)).full, await isKept(config)]).toEqual(['False', true]);
  });

  it.for(['Create', 'Apply'])(
    'leaves no claim with a data source that the next %s would use [S3.9]',
    async (operation, { expect }) => {
      const dataSourceRef = { apiGroup: 'volsync.backube', kind: 'ReplicationDestination', name: 'orders' };
      const claim = build('PersistentVolumeClaim', { spec: { ...CLAIM, dataSourceRef } });
      const ran = await run([write(operation, claim)]);
      const { uid } = (await bind(claim)).metadata;
      await revert(ran);
      const again = (runMode: string) => finish(stack.execute(ran.ended.spec.planRef, { runMode }));
      const wayOut = `kubectl delete pvc ${claim.metadata.name}`;
      expect(JSON.stringify((await again('Preview')).ended.status.preflight)).toContain(wayOut);
      const { phase, steps } = await again('Emergency');
      expect([phase, steps[0].message]).toEqual(['Failed', expect.stringContaining(wayOut)]);
      expect((await read(claim)).metadata.uid).toBe(uid);
      await stack.kube.delete(keyOf(claim));
      await poll(async () => (await read(claim)) === undefined);
      expect((await again('Emergency')).phase).toBe('Succeeded');
    },
  );

  it.for([{ subresource: 'scale' }, {}])(
    'returns to zero from the count of an autoscaler after a Patch %j [S3.16]',
    async (how, { expect }) => {
      const web = await stack.kube.create(buildWorkload('Deployment', { replicas: 0 }));
      const ran = await run([write('Patch', only(web, { spec: { replicas: 1 } }), how)]);
      const options = {
        kind: 'merge',
        subresource: 'scale',
        fieldManager: 'kube-controller-manager',
      } as const;
      await stack.kube.patch(keyOf(web), { spec: { replicas: 3 } }, options);
      expect((await foresee(ran))[0].undo).toBe('Restore');
      expect([(await revert(ran)).full, (await read(web)).spec.replicas]).toEqual(['True', 0]);
    },
  );

  it("keeps a Namespace with another team's Secret [S16.4]", async ({ expect }) => {
    const namespace = build('Namespace');
    const ran = await run([write('Apply', namespace)]);
    const secret = await stack.kube.create(build('Secret', {}, { namespace: namespace.metadata.name }));
    const { full, unaccepted } = await revert(ran);
    expect([full, unaccepted, await isKept(secret)]).toEqual(['False', [objectOf(namespace)], true]);
    const claim = await createBound({ namespace: namespace.metadata.name });
    expect((await revert(ran, { accept: unaccepted })).unaccepted).toEqual([dataOf(claim)]);
    expect(await isKept(namespace)).toBe(true);
  });

  it('lets a custom rollback delete only the claims that it names', async ({ expect }) => {
    const labels = { tier: unique('t') };
    const [named, matched] = await Promise.all([createBound(), createBound({ labels })]);
    const withRollback = ({ type, resource }: Action) => ({
      ...write('Create', build('ConfigMap')),
      rollback: { type, resource },
    });
    const any = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
    const ran = await run([
      withRollback(write('Delete', only(named))),
      withRollback(write('Delete', any, { selector: { matchLabels: labels } })),
    ]);
    expect(await revert(ran)).toMatchObject({ full: 'False', unaccepted: [dataOf(matched)] });
    expect(await areKept(named, matched)).toEqual([false, true]);
  });
});

describe.concurrent('a StatefulSet whose policy deletes claims [S16.2]', { timeout: 120_000 }, () => {
  const stopped = (set: Live) => ({ ...set, spec: { ...set.spec, replicas: 0 } });
  it.for<[string, (set: Live) => Action]>([
    ['its scale', (set: Live) => scale(set, 0)],
    ['a Patch', (set: Live) => write('Patch', only(set, { spec: { replicas: 0 } }), { onConflict: 'Fail' })],
    ['an Apply that has the policy', (set: Live) => write('Apply', stopped(set))],
    ['a Replace', (set: Live) => write('Replace', stopped(set))],
  ])('is stopped through %s, and keeps them', async ([, stop], { expect }) => {
    const set = buildSet({ whenScaled: 'Delete' });
    await stack.kube.create(set);
    const claims = await bindClaims(set);
    const ran = await run([stop(set)]);
    expect(ran.steps[0].message).toContain('was set to Retain');
    await waitForPods(set, 0);
    expect((await revert(ran)).full).toBe('True');
    await waitForPods(set, 2);
    expect(await Promise.all(claims.map(read))).toMatchObject(
      claims.map(({ metadata: { uid } }) => ({ metadata: { uid } })),
    );
    expect(await areKept(...claims)).toEqual([true, true]);
  });

  it.for<[string, (set: Live) => Action, boolean?]>([
    ['scale', (set: Live) => scale(set, 2)],
    ['Apply', (set: Live) => write('Apply', only(set, { spec: { replicas: 2 } }))],
    ['creation', (set: Live) => write('Apply', set), true],
  ])('keeps them in the undo of its %s', async ([, start, isNew], { expect }) => {
    const set = buildSet({ whenScaled: 'Delete', whenDeleted: 'Delete' });
    if (!isNew) await stack.kube.create(stopped(set));
    const ran = await run([start(set)]);
    const claims = await bindClaims(set);
    expect((await foresee(ran))[0].message).toContain('would be set to Retain');
    const { full, steps } = await revert(ran);
    expect([full, steps[0].message]).toEqual(['True', expect.stringContaining('was set to Retain')]);
    await poll(async () => !(await read(set))?.status.replicas);
    await collectGarbage();
    expect(await areKept(...claims)).toEqual([true, true]);
  });

  const policy = (whenScaled: string) => ({ spec: { persistentVolumeClaimRetentionPolicy: { whenScaled } } });
  it.for<[string, (set: Live) => Action[], ((set: Live) => Promise<unknown>)?]>([
    ['one scale-down', (set: Live) => [scale(set, 0)]],
    ['two scale-downs', (set: Live) => [scale(set, 1), scale(set, 0)]],
    [
      'a stop, its revert and a stop',
      (set: Live) => [scale(set, 0)],
      async (set: Live) => revert(await run([scale(set, 0)])),
    ],
    ["the plan's own Retain", (set: Live) => [write('Patch', only(set, policy('Retain'))), scale(set, 0)]],
    ["a user's Retain", (set: Live) => [scale(set, 0)], (set: Live) => edit(set, policy('Retain'))],
  ])('keeps them if Delete is put back after %s', async ([, stop, before], { expect }) => {
    const set = await stack.kube.create(buildSet({ whenScaled: 'Delete' }), {
      fieldManager: 'argocd-controller',
    });
    const claims = await bindClaims(set);
    await before?.(set);
    const pods = [0, 1].map((ordinal) => build('Pod', {}, { name: `${set.metadata.name}-${ordinal}` }));
    await poll(async () => !(await areKept(...pods)).includes(false));
    const setFinalizers = (finalizers: string[] | null) =>
      Promise.all(pods.map((pod) => edit(pod, { metadata: { finalizers } })));
    const listOwners = async (): Promise<string[]> =>
      (await Promise.all(claims.map(read)))
        .flatMap(({ metadata }: KubeObject) => metadata.ownerReferences ?? [])
        .map(({ kind }) => kind);
    // As on a dead node, the pods outlast the run.
    await setFinalizers(['example.com/dead-node']);
    const ran = await run(stop(set), { runMode: 'Emergency' });
    expect(ran.phase).toBe('Succeeded');
    await stack.kube.patch(keyOf(set), policy('Delete'), {
      kind: 'merge',
      fieldManager: 'argocd-controller',
    });
    await poll(async () => (await listOwners()).filter((kind) => kind === 'Pod').length === 2);
    await setFinalizers(null);
    await waitForPods(set, 0);
    expect(await areKept(...claims)).toEqual([true, true]);
    await poll(async () => !(await listOwners()).includes('Pod'));
    expect([(await revert(ran)).full, await listOwners()]).toEqual(['True', []]);
  });

  it.for<[string, string, number]>([
    ['kustomize-controller', 'Planned', 2],
    ['kustomize-controller', 'Emergency', 0],
    ['kubectl-create', 'Planned', 0],
  ])(
    'of %s, whose claims cannot be held, has after a run in mode %s %i replicas',
    async ([fieldManager, runMode, replicas], { expect }) => {
      const set = await stack.kube.create(buildSet({ whenScaled: 'Delete' }), { fieldManager });
      const plan = await createAccount({ ...SCALE_ONLY, statefulsets: ['get', 'patch'] });
      const { ended } = await run([scale(set, 0)], { plan, runMode });
      expect(JSON.stringify(ended.status)).toContain('may not list and patch its claims');
      expect((await read(set)).spec.replicas).toBe(replicas);
    },
  );

  it('is fully reverted although the undo leaves the Retain that the run wrote [S14.4]', async ({
    expect,
  }) => {
    const set = await stack.kube.create(buildSet({ whenScaled: 'Delete' }, { replicas: 0 }));
    const spec = { replicas: 2, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } };
    const ran = await run([write('Patch', only(set, { spec }))]);
    const claims = await bindClaims(set);
    expect([(await revert(ran)).full, ...(await areKept(...claims))]).toEqual(['True', true, true]);
  });

  it.for([undefined, { whenScaled: 'Retain' }])(
    'does not write to the claims of one whose manifest has the policy %j',
    async (own, { expect }) => {
      const set = await stack.kube.create(buildSet(own), { fieldManager: 'argocd-controller' });
      const claims = await bindClaims(set);
      const ran = await run([scale(set, 1), write('Patch', only(set, { spec: { replicas: 0 } }))]);
      expect(ran.phase).toBe('Succeeded');
      for (const claim of claims) expect((await read(claim)).metadata.ownerReferences).toBeUndefined();
    },
  );

  it('loses them with keepClaims: false', async ({ expect }) => {
    const set = await stack.kube.create(buildSet({ whenScaled: 'Delete' }));
    const claims = await bindClaims(set);
    await poll(async () => (await read(set)).status.replicas === 2);
    expect((await run([scale(set, 0, { keepClaims: false })])).phase).toBe('Succeeded');
    expect((await read(set)).spec.persistentVolumeClaimRetentionPolicy.whenScaled).toBe('Delete');
    await poll(async () => !(await areKept(...claims)).includes(true));
  });

  it.for([
    ['Retain', 'Succeeded', 0],
    ['Delete', 'Failed', 2],
  ])('with %s and a role that may only scale: %s', async ([whenScaled, phase, replicas], { expect }) => {
    const set = await stack.kube.create(buildSet({ whenScaled }));
    const ran = await run([scale(set, 0)], { plan: await createAccount(SCALE_ONLY) });
    expect([ran.phase, (await read(set)).spec.replicas]).toEqual([phase, replicas]);
  });
});

describe.concurrent('a forward Delete [S16.1] [S16.6]', { timeout: 120_000 }, () => {
  it('is left out of an Emergency run, which owes it', async ({ expect }) => {
    const owner = await stack.kube.create(build('ConfigMap'));
    const middle = await stack.kube.create(build('Secret', {}, ownedBy(owner)));
    const [claim, later] = [await createBound(ownedBy(middle)), build('ConfigMap')];
    const actions = [write('Delete', only(owner)), write('Create', later)];
    expect((await run(actions)).phase).toBe('Failed');
    expect(await areKept(owner, later)).toEqual([true, false]);

    const { ended, phase, unaccepted } = await run(actions, { runMode: 'Emergency' });
    expect([phase, unaccepted]).toEqual(['Succeeded', [dataOf(claim)]]);
    expect(await areKept(owner, later)).toEqual([true, true]);
    const repeatActions = listOwedSteps(ended).map(({ position }) => position);
    const spec = { ...buildContinuationSpec(ended), repeatActions, accept: unaccepted, reason: 'copied' };
    expect((await finish(stack.execute(ended.spec.planRef, spec))).phase).toBe('Succeeded');
    await poll(async () => !(await isKept(claim)));
  });

  it('of a Namespace needs consent for the claims that the plan does not name', async ({ expect }) => {
    const namespace = await stack.kube.create(build('Namespace'));
    const within = { namespace: namespace.metadata.name };
    const [named, other] = await Promise.all([createBound(within), createBound(within)]);
    const actions = [write('Delete', only(named)), write('Delete', only(namespace))];
    const preview = JSON.stringify((await run(actions, { runMode: 'Preview' })).ended.status.preflight);
    expect(preview).toContain(`claim ${within.namespace}/${other.metadata.name} would be lost`);
    expect(preview).not.toContain(`${named.metadata.name} would be lost`);
    const plan = await createAccount({ namespaces: ['get', 'delete'] });
    expect((await run([actions[1]], { plan })).phase).toBe('Failed');
    expect(await areKept(namespace, named, other)).toEqual([true, true, true]);
    expect((await run([actions[0], { ...actions[1], accept: [dataOf(other)] }])).phase).toBe('Succeeded');
    expect(await read(namespace)).toBeUndefined();
  });

  it("is not part of a hook's clean-up", async ({ expect }) => {
    const claim = await createBound();
    const hook = { ...write('Create', only(claim, { spec: CLAIM })), hookCleanup: { beforeCreate: true } };
    const { phase, unaccepted } = await run([hook], { runMode: 'Emergency' });
    expect([phase, unaccepted]).toEqual(['Succeeded', [dataOf(claim)]]);
    expect((await read(claim)).metadata).toEqual(claim.metadata);
  });
});

describe.concurrent('a drill [S16.7]', { timeout: 120_000 }, () => {
  it.for(['creates', 'scales up'])(
    'deletes only the claims that it has caused if it %s a StatefulSet',
    async (how, { expect }) => {
      const labels = { [LABELS.drillTarget]: 'allowed' };
      const { name: namespace } = (await stack.kube.create(build('Namespace', {}, { labels }))).metadata;
      const set = buildSet(undefined, {}, { namespace });
      const [older, caused] = [await createBound(claimOf(set, 0).metadata), claimOf(set, 1)];
      if (how !== 'creates') await stack.kube.create({ ...set, spec: { ...set.spec, replicas: 0 } });
      const until = { for: keyOf(caused), condition: 'object != null && object.status.phase == "Bound"' };
      const drill = run(
        [
          how === 'creates' ? write('Apply', set) : scale(set, 2),
          { name: 'test', type: 'Wait', wait: until },
        ],
        { runMode: 'Drill', plan: { drill: { fence: { namespaces: [namespace] }, default: 'Run' } } },
      );
      await bind(caused);
      expect((await drill).phase).toBe('Succeeded');
      expect([await isKept(older), await read(caused)]).toEqual([true, undefined]);
    },
  );
});
