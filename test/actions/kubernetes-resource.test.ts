import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createKubernetesResourceHandler } from '../../activities/plan/actions/objects/kubernetes-resource.js';
import type { Action } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { containing, matching, openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment, ActionDriver } from '../support/attempts.js';
import { servers } from '../support/servers.js';

const KEY = 'dr.bkbcs.tencent.com/key';
const handler = createKubernetesResourceHandler({ finalizerWaitMs: 2000 });
let testEnv: ActionTestEnvironment;

beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
});
afterAll(() => testEnv.close());

const resourceAction = (
  operation: string,
  manifest: string,
  more: Partial<NonNullable<Action['resource']>> = {},
  options = {},
): ActionDriver =>
  createActionDriver(
    testEnv,
    handler,
    { type: 'KubernetesResource', resource: { operation, manifest, ...more } },
    options,
  );

const configMap = (name: string, data: Record<string, string>): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data });

interface ConfigMap extends KubeObject {
  data?: Record<string, string>;
}
const get = (name: string): Promise<ConfigMap | undefined> =>
  testEnv.kube.get<ConfigMap>({ apiVersion: 'v1', kind: 'ConfigMap', namespace: testEnv.namespace, name });
const put = (name: string, data: Record<string, string>, metadata = {}): Promise<ConfigMap> =>
  testEnv.kube.create<ConfigMap>(
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: testEnv.namespace, ...metadata },
      data,
    },
    { fieldManager: 'somebody' },
  );
const edit = (name: string, patch: unknown): Promise<unknown> =>
  testEnv.kube.patch({ apiVersion: 'v1', kind: 'ConfigMap', namespace: testEnv.namespace, name }, patch, {
    kind: 'merge',
    fieldManager: 'somebody',
  });
const erase = (name: string): Promise<boolean> =>
  testEnv.kube.delete({ apiVersion: 'v1', kind: 'ConfigMap', namespace: testEnv.namespace, name });

describe('Create', () => {
  it("creates a marked object in the execution's namespace, and deletes it on undo [S3.7]", async () => {
    const action = resourceAction(
      'Create',
      configMap('made', { a: '{{ .params.x }}' }),
      {},
      { params: { x: 'one' } },
    );
    const result = await action.run();
    const made = await get('made');
    expect(made).toMatchObject({
      data: { a: 'one' },
      metadata: {
        labels: { 'dr.bkbcs.tencent.com/execution': testEnv.run.uid },
        annotations: { [KEY]: containing(testEnv.run.uid) },
      },
    });
    const reference = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      namespace: testEnv.namespace,
      name: 'made',
      uid: made?.metadata.uid,
    };
    expect(result).toEqual({
      kind: 'succeeded',
      outputs: { resourceRef: reference, resourceRefs: [reference], created: [reference] },
    });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('made')).toBeUndefined();
    expect(await action.undo()).toMatchObject({
      kind: 'succeeded',
      message: containing('gone'),
    });
  });

  it('adopts an object created by a lost attempt, even in a later round [S3.9]', async () => {
    const action = resourceAction('Create', configMap('adopted', { a: '1' }));
    await action.run();
    const { uid } = (await get('adopted'))?.metadata ?? {};
    expect(await action.settle()).toMatchObject({ kind: 'succeeded', outputs: { created: [{ uid }] } });
    expect(await action.run()).toMatchObject({ kind: 'succeeded', outputs: { created: [{ uid }] } });
    expect(await action.run(1)).toMatchObject({ kind: 'succeeded', outputs: { created: [{ uid }] } });
  });

  it('fails without changing anything if an object exists and is not its own [S3.9]', async () => {
    await put('foreign', { a: 'theirs' });
    const before = await get('foreign');
    const action = resourceAction(
      'Create',
      `${configMap('first', { a: '1' })}\n---\n${configMap('foreign', { a: 'ours' })}`,
    );
    expect(await action.run()).toMatchObject({
      kind: 'failed',
      reason: 'AlreadyExists',
      effect: 'None',
      message: containing(
        `ConfigMap ${testEnv.namespace}/foreign already exists and does not belong to this action`,
      ),
    });
    expect(await get('foreign')).toEqual(before);
    expect(await get('first')).toBeUndefined();
    expect(await action.settle()).toMatchObject({ kind: 'failed', effect: 'None' });
  });

  it('does not delete another object that has taken the name of the created one [S3.52] [S5.47]', async () => {
    const action = resourceAction('Create', configMap('retaken', { a: '1' }));
    await action.run();
    await erase('retaken');
    await put('retaken', { a: 'theirs' });
    expect(await action.undo()).toMatchObject({
      kind: 'succeeded',
      message: containing('recreated by another client'),
    });
    expect((await get('retaken'))?.data).toEqual({ a: 'theirs' });
  });

  it('reports partial progress when a later object fails, and undoes it [S3.45]', async () => {
    const bad = JSON.stringify({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'bad' },
      spec: { ports: [{ port: -1 }] },
    });
    const action = resourceAction('Create', `${configMap('partial', { a: '1' })}\n---\n${bad}`);
    const result = await action.run();
    expect(result).toMatchObject({
      kind: 'failed',
      reason: 'Invalid',
      effect: 'Done',
      outputs: { created: [{ name: 'partial' }], resourceRefs: [{ name: 'partial' }] },
      message: containing('already done: 1 of 2'),
    });
    expect(result).not.toHaveProperty('outputs.resourceRef');
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('partial')).toBeUndefined();
  });

  it('undoes a lost attempt by its mark', async () => {
    const action = resourceAction('Create', configMap('lost', { a: '1' }));
    await handler.run(action.attempt());
    await action.settle();
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('lost')).toBeUndefined();
  });

  it('accepts a CRD and its objects in any order, and sets no namespace on cluster-scoped kinds [S3.45]', async () => {
    const { definition: crd, thing } = buildCrdAndObject('early');
    const action = resourceAction('Create', `${JSON.stringify(thing)}\n---\n${JSON.stringify(crd)}`);
    const result = await action.run();
    expect(result).toMatchObject({
      kind: 'succeeded',
      outputs: {
        // In manifest order, regardless of creation order.
        resourceRefs: [{ kind: 'Thing', namespace: testEnv.namespace }, { kind: 'CustomResourceDefinition' }],
        created: [{ kind: 'CustomResourceDefinition' }, { kind: 'Thing' }],
      },
    });
    expect(result).not.toHaveProperty('outputs.resourceRefs[1].namespace');
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it('waits until a CRD is served, so that the next action can use it', async () => {
    const { definition: crd, thing } = buildCrdAndObject('next');
    // An earlier failed lookup must not make the kind appear missing later.
    expect(await resourceAction('Create', JSON.stringify(thing)).run()).toMatchObject({
      reason: 'KindNotFound',
    });
    const first = resourceAction('Apply', JSON.stringify(crd));
    await first.capture();
    expect(await first.run()).toMatchObject({ kind: 'succeeded' });
    const second = resourceAction('Apply', JSON.stringify(thing));
    await second.capture();
    expect(await second.run()).toMatchObject({ kind: 'succeeded' });
    expect(await second.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await first.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it('reports why a CRD is never served', async () => {
    const { definition: crd } = buildCrdAndObject('taken');
    const other = structuredClone(crd);
    other.metadata.name = `others.${other.spec.group}`;
    other.spec.names.plural = 'others';
    const action = resourceAction('Create', `${JSON.stringify(crd)}\n---\n${JSON.stringify(other)}`);
    expect(await action.run()).toMatchObject({
      kind: 'failed',
      reason: 'NotServed',
      message: containing('is already in use'),
    });
    await action.undo();
  });

  it('accepts a namespace and its contents in any order, and expands a List [S3.45]', async () => {
    const namespace = `${testEnv.namespace}-inner`;
    const list = {
      apiVersion: 'v1',
      kind: 'List',
      items: [
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'inside', namespace } },
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
      ],
    };
    const action = resourceAction('Create', JSON.stringify(list));
    expect(await action.run()).toMatchObject({ kind: 'succeeded', outputs: { created: { length: 2 } } });
    await testEnv.kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: namespace });
  });
});

/** Builds a CRD that is unique to this test, and an object of that kind. */
function buildCrdAndObject(prefix: string) {
  const group = `${prefix}-${testEnv.namespace.slice(-8)}.example.org`;
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `things.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'things', kind: 'Thing' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  };
  return { definition: crd, thing: { apiVersion: `${group}/v1`, kind: 'Thing', metadata: { name: 'one' } } };
}

describe('schema validation', () => {
  const deployment = (name: string, spec: object, metadata = {}): string =>
    JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name, ...metadata }, spec });
  const secret = (more: object): string =>
    JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'bad' }, ...more });

  it.each<[string, string, string, RegExp, object?]>([
    ['Create', 'an unknown field', JSON.stringify({ ...JSON.parse(configMap('bad', {})), dta: {} }), /"dta"/],
    [
      'Patch',
      'an unknown field',
      JSON.stringify({ ...JSON.parse(configMap('typed', {})), datas: {} }),
      /"datas"/,
    ],
    [
      'Replace',
      'an unknown field',
      JSON.stringify({ ...JSON.parse(configMap('typed', {})), dta: {} }),
      /"dta"/,
    ],
    ['Apply', 'an unknown field', deployment('bad', { replica: 3 }), /\.spec\.replica\b/],
    ['Apply', 'a wrong type', deployment('bad', { replicas: 'three' }), /\.spec\.replicas/],
    [
      'Apply',
      'a non-string label',
      deployment('bad', {}, { labels: { v: 1.1 } }),
      /metadata\.labels\.v.*in quotes/,
    ],
    [
      'Create',
      'a non-string annotation',
      deployment('bad', {}, { annotations: { on: true } }),
      /metadata\.annotations\.on.*in quotes/,
    ],
    [
      'Patch',
      'a wrong type',
      JSON.stringify({ ...JSON.parse(configMap('typed', {})), data: { a: 1 } }),
      /not a string: data\.a/,
    ],
    [
      'Patch',
      'an unknown field',
      JSON.stringify({ ...JSON.parse(configMap('typed', {})), datas: {} }),
      /"datas"/,
      { patchType: 'strategic' },
    ],
    [
      'Patch',
      'a wrong type',
      JSON.stringify({ ...JSON.parse(configMap('typed', {})), data: { a: 1 } }),
      /not a string: data\.a/,
      { patchType: 'strategic' },
    ],
    ['Create', 'a non-string Secret value', secret({ stringData: { pin: 918273 } }), /stringData\.pin/],
    ['Apply', 'a non-string Secret value', secret({ stringData: { pin: 918273 } }), /stringData\.pin/],
  ])(
    '%s with %s fails immediately as Invalid, reporting the path but not the value [S3.50]',
    async (operation, _, manifest, message, more = {}) => {
      if (operation === 'Patch' || operation === 'Replace') {
        await put('typed', { password: 'hunter2-canary' }).catch(() => undefined);
      }
      const action = resourceAction(operation, manifest, more);
      await action.capture();
      const result = await action.run();
      expect(result).toMatchObject({
        kind: 'failed',
        reason: 'Invalid',
        effect: 'None',
        message: matching(message),
      });
      expect(JSON.stringify(result)).not.toMatch(/hunter2|aHVudGVy|918273/);
    },
  );

  it('drops unknown fields with fieldValidation: Warn, and never blocks an undo [S3.50]', async () => {
    const lenient = { fieldValidation: 'Warn' as const };
    const manifest = JSON.stringify({ ...JSON.parse(configMap('lenient', { a: '1' })), dta: {} });
    const action = resourceAction('Create', manifest, lenient);
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect((await get('lenient'))?.data).toEqual({ a: '1' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it('explains a conflict caused by a uid or resourceVersion in the manifest', async () => {
    const action = resourceAction(
      'Apply',
      deployment('pinned', {}, { uid: 'aaaa-bbb', resourceVersion: '1' }),
    );
    await action.capture();
    expect(await action.run()).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: containing('remove them unless that is intended'),
    });
  });
});

describe('bad input', () => {
  it.each([
    [
      'a kind that is not installed',
      JSON.stringify({ apiVersion: 'nowhere.io/v1', kind: 'Nothing', metadata: { name: 'x' } }),
      'KindNotFound',
    ],
    [
      'an object without a name',
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: {} }),
      'InvalidManifest',
    ],
    ['an empty manifest', '# nothing', 'InvalidManifest'],
    ['a duplicate object', `${configMap('twice', {})}\n---\n${configMap('twice', {})}`, 'InvalidManifest'],
  ])('rejects %s', async (_name, manifest, reason) => {
    expect(await resourceAction('Create', manifest).run()).toMatchObject({
      kind: 'failed',
      reason,
      effect: 'None',
    });
  });

  it('rejects invalid YAML and unknown operations', async () => {
    await expect(resourceAction('Create', 'a: [').run()).rejects.toThrow(/line 1/);
    expect(await resourceAction('Upsert', configMap('x', {})).run()).toMatchObject({
      reason: 'InvalidOperation',
    });
  });

  it('fails as Forbidden on a 403 [S3.6]', async () => {
    const nobody = testEnv.kube.as({ user: `system:serviceaccount:${testEnv.namespace}:nobody` });
    const action = resourceAction('Create', configMap('forbidden', {}), {}, { kube: nobody });
    expect(await action.run()).toMatchObject({ kind: 'failed', reason: 'Forbidden', effect: 'None' });
    expect(await get('forbidden')).toBeUndefined();
  });
});

describe('Apply', () => {
  it('creates a missing object and deletes it on undo', async () => {
    const action = resourceAction('Apply', configMap('applied', { a: '1' }));
    await action.capture();
    const result = await action.run();
    expect(result).toMatchObject({
      kind: 'succeeded',
      outputs: { created: [{ name: 'applied' }], priorRef: { name: action.prior()?.name } },
    });
    expect(await action.run()).toMatchObject({ outputs: { created: [{ name: 'applied' }] } });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('applied')).toBeUndefined();
  });

  it('takes ownership of fields, reports their previous manager, and restores them [S3.15] [S3.45] [S3.48]', async () => {
    await put('shared', { a: 'theirs', b: 'kept' });
    const action = resourceAction('Apply', configMap('shared', { a: 'ours', c: 'new' }));
    await action.capture();
    const result = await action.run();
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: containing('"somebody" owns data.a'),
    });
    expect(result).not.toHaveProperty('outputs.created');
    expect((await get('shared'))?.data).toEqual({ a: 'ours', b: 'kept', c: 'new' });
    await edit('shared', { data: { d: 'later' }, metadata: { labels: { later: 'yes' } } });
    // A capture that is repeated after the effect must not replace the stored prior state.
    await action.capture();
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    const restored = await get('shared');
    expect(restored?.data).toEqual({ a: 'theirs', b: 'kept', d: 'later' });
    expect(restored?.metadata.labels).toEqual({ later: 'yes' });
    expect(restored?.metadata.annotations ?? {}).not.toHaveProperty([KEY]);
    expect(await action.undo()).toMatchObject({
      kind: 'succeeded',
      message: containing('already'),
    });
  });

  it('respects ownership with force: false [S3.45] [S3.48]', async () => {
    await put('owned', { a: 'theirs' });
    const action = resourceAction('Apply', configMap('owned', { a: 'ours' }), { force: false });
    await action.capture();
    expect(await action.run()).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      effect: 'None',
      message: matching(/"somebody" owns data\.a.*force is false/),
    });
    expect((await get('owned'))?.data).toEqual({ a: 'theirs' });
  });

  it('keeps the fields that another action has applied [S3.46]', async () => {
    const first = resourceAction('Apply', configMap('shared-out', { a: '1' }));
    await first.capture();
    await first.run();
    const second = resourceAction('Apply', configMap('shared-out', { b: '2' }));
    await second.capture();
    const result = await second.run();
    expect(result).toMatchObject({ kind: 'succeeded' });
    expect(result).not.toHaveProperty('message');
    expect((await get('shared-out'))?.data).toEqual({ a: '1', b: '2' });
    expect(await first.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it('takes over fields applied by earlier releases without removing any [S3.47]', async () => {
    const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: testEnv.namespace, name: 'inherited' };
    const { apiVersion, kind, ...metadata } = key;
    const before = { apiVersion, kind, metadata, data: { a: '1', b: '1' } };
    await testEnv.kube.patch(key, before, { kind: 'apply', fieldManager: 'drover', force: true });
    const action = resourceAction('Apply', configMap('inherited', { a: '2' }), { force: false });
    await action.capture();
    const result = await action.run();
    expect(result).toMatchObject({ kind: 'succeeded' });
    expect(result).not.toHaveProperty('message');
    expect((await get('inherited'))?.data).toEqual({ a: '2', b: '1' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await get('inherited'))?.data).toEqual({ a: '1', b: '1' });
  });

  it('conflicts with another Drover action, and names that action when forced [S3.48]', async () => {
    const first = resourceAction('Apply', configMap('rivals', { a: '1' }), {}, { name: 'first' });
    await first.capture();
    await first.run();
    const polite = resourceAction('Apply', configMap('rivals', { a: '2' }), { force: false });
    await polite.capture();
    expect(await polite.run()).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: matching(/"drover\/plan\/first\/[0-9a-f]{12}" owns data\.a, and force is false/),
    });
    const forced = resourceAction('Apply', configMap('rivals', { a: '2' }), { force: true });
    await forced.capture();
    expect(await forced.run()).toMatchObject({
      kind: 'succeeded',
      message: matching(
        /took ownership from other managers: "drover\/plan\/first\/[0-9a-f]{12}" owns data\.a$/,
      ),
    });
  });

  it('keeps one managedFields entry per action across repeated runs and undos [S3.46]', async () => {
    await put('often', { a: 'theirs', kept: '1' });
    const one = (name: string, data: Record<string, string>): ActionDriver =>
      resourceAction('Apply', configMap('often', data), {}, { name });
    const seen: string[][] = [];
    for (let run = 0; run < 6; run += 1) {
      const actions = [one('often-1', { a: `${run}`, b: '1' }), one('often-2', { a: 'x', c: `${run}` })];
      for (const action of actions) {
        await action.capture();
        expect(await action.run()).toMatchObject({ kind: 'succeeded' });
      }
      const { managedFields = [] } = (await get('often'))?.metadata ?? {};
      seen.push(managedFields.map(({ manager, operation }) => `${manager} ${operation}`).sort());
      for (const action of actions.reverse())
        expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
      expect((await get('often'))?.data).toEqual({ a: 'theirs', kept: '1' });
    }
    const last = seen.at(-1) ?? [];
    expect(last.filter((entry) => entry.endsWith('Apply'))).toHaveLength(2);
    expect(new Set(last).size).toBe(last.length);
    // No entries are added after the second run.
    expect(seen.slice(1).every((entries) => entries.join() === last.join())).toBe(true);
  });

  it('reports previously applied fields that it removes, and restores them [S3.47]', async () => {
    const name = 'narrows';
    const first = resourceAction('Apply', configMap('narrowed', { a: '1', b: '1' }), {}, { name });
    await first.capture();
    await first.run();
    const second = resourceAction('Apply', configMap('narrowed', { a: '2' }), {}, { name });
    await second.capture();
    expect(await second.run()).toMatchObject({
      kind: 'succeeded',
      message: containing('removed fields that this action set earlier and no longer specifies: data.b'),
    });
    expect((await get('narrowed'))?.data).toEqual({ a: '2' });
    expect(await second.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await get('narrowed'))?.data).toEqual({ a: '1', b: '1' });
    expect(await first.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('narrowed')).toBeUndefined();
  });

  it('does not overwrite a later change to the same field on undo [S3.16]', async () => {
    await put('contested', { a: 'before' });
    const action = resourceAction('Apply', configMap('contested', { a: 'ours' }));
    await action.capture();
    await action.run();
    await edit('contested', { data: { a: 'later' } });
    expect(await action.undo()).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: containing('data.a was "ours" after the action and is "later" now'),
    });
    expect((await get('contested'))?.data).toEqual({ a: 'later' });
  });

  it('restores after an attempt that recorded no result [S3.13]', async () => {
    await put('silent', { a: 'before', b: 'b' });
    const action = resourceAction('Apply', configMap('silent', { a: 'ours' }));
    await action.capture();
    await action.run();
    expect(await action.settle()).toMatchObject({ kind: 'succeeded' });
    // Simulate that neither run nor settle recorded the resulting state.
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      namespace: testEnv.namespace,
      name: action.prior()?.name ?? '',
    };
    await testEnv.kube.patch(secret, { data: { 'after.json': null } }, { kind: 'merge' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await get('silent'))?.data).toEqual({ a: 'before', b: 'b' });
  });
});

describe('Patch', () => {
  it('sends only the given fields, and restores them on undo [S3.49]', async () => {
    await put('patched', { a: '1', b: '2' });
    const action = resourceAction(
      'Patch',
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'patched' },
        data: { a: null, c: '3' },
      }),
    );
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect((await get('patched'))?.data).toEqual({ b: '2', c: '3' });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await get('patched'))?.data).toEqual({ a: '1', b: '2' });
  });

  it('reports the list items that a merge patch drops, and keeps them with a strategic patch [S3.51]', async () => {
    const name = 'listed';
    const key = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: testEnv.namespace, name };
    const web = {
      name: 'web',
      image: 'web:1',
      env: [{ name: 'A', value: '1' }],
      ports: [{ containerPort: 80 }],
    };
    await testEnv.kube.create({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name, namespace: testEnv.namespace },
      spec: {
        replicas: 0,
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { containers: [web, { name: 'sidecar', image: 'side:1' }] },
        },
      },
    });
    const containers = async (): Promise<{ name: string; image: string; env?: unknown }[]> =>
      (await testEnv.kube.get<{ spec: { template: { spec: { containers: never } } } }>(key))?.spec.template
        .spec.containers ?? [];
    const manifest = JSON.stringify({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { template: { spec: { containers: [{ name: 'web', image: 'web:2' }] } } },
    });
    const strategic = resourceAction('Patch', manifest, { patchType: 'strategic' });
    await strategic.capture();
    const kept = await strategic.run();
    expect(kept).toMatchObject({ kind: 'succeeded' });
    expect(kept).not.toHaveProperty('message');
    expect(await containers()).toMatchObject([{ image: 'web:2', env: web.env }, { name: 'sidecar' }]);
    expect(await strategic.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await containers()).toMatchObject([{ image: 'web:1', env: web.env }, { name: 'sidecar' }]);
    const merge = resourceAction('Patch', manifest, { patchType: 'merge' });
    await merge.capture();
    expect(await merge.run()).toMatchObject({
      kind: 'succeeded',
      message: containing('spec.template.spec.containers: item "sidecar"; fields of "web": env, ports'),
    });
    expect(await containers()).toHaveLength(1);
    expect(await merge.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await containers()).toMatchObject([web, { name: 'sidecar' }]);
  });

  it('restores fields that the API server removed as a side effect of the patch [S3.17]', async () => {
    const key = { apiVersion: 'v1', kind: 'Service', namespace: testEnv.namespace, name: 'moved' };
    const before = await testEnv.kube.create<KubeObject>({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'moved', namespace: testEnv.namespace },
      spec: { type: 'NodePort', ports: [{ port: 80 }] },
    });
    const spec = { type: 'ExternalName', externalName: 'site-b.example.org' };
    const { apiVersion, kind } = key;
    const action = resourceAction(
      'Patch',
      JSON.stringify({ apiVersion, kind, metadata: { name: 'moved' }, spec }),
    );
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect((await testEnv.kube.get(key))?.spec).not.toHaveProperty('clusterIP');
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await testEnv.kube.get(key))?.spec).toEqual(before.spec);
  });

  it('reports that custom resources do not support strategic merge patch', async () => {
    const { definition: crd, thing } = buildCrdAndObject('plain');
    const made = resourceAction('Create', `${JSON.stringify(crd)}\n---\n${JSON.stringify(thing)}`);
    await made.run();
    const action = resourceAction('Patch', JSON.stringify(thing), { patchType: 'strategic' });
    await action.capture();
    expect(await action.run()).toMatchObject({
      kind: 'failed',
      reason: 'Invalid',
      message: containing('use patchType: merge, or operation Apply'),
    });
    await made.undo();
  });

  it('fails when there is nothing to patch', async () => {
    const action = resourceAction('Patch', configMap('nowhere', { a: '1' }));
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'failed', reason: 'NotFound', effect: 'None' });
  });
});

describe('Replace', () => {
  it('replaces the whole object, keeps its finalizers, and restores it on undo', async () => {
    await put('replaced', { a: '1', b: '2' }, { labels: { l: '1' }, finalizers: ['example.org/keep'] });
    const action = resourceAction('Replace', configMap('replaced', { c: '3' }));
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    const now = await get('replaced');
    expect(now?.data).toEqual({ c: '3' });
    expect(now?.metadata.finalizers).toEqual(['example.org/keep']);
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    const restored = await get('replaced');
    expect(restored?.data).toEqual({ a: '1', b: '2' });
    expect(restored?.metadata.labels).toEqual({ l: '1' });
    await edit('replaced', { metadata: { finalizers: null } });
  });

  it('keeps the address of a Service', async () => {
    const key = { apiVersion: 'v1', kind: 'Service', namespace: testEnv.namespace, name: 'svc' };
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'svc', namespace: testEnv.namespace },
      spec: { ports: [{ port: 80 }] },
    };
    const before = await testEnv.kube.create<{ spec: { clusterIP: string } }>(service);
    const action = resourceAction('Replace', JSON.stringify({ ...service, spec: { ports: [{ port: 81 }] } }));
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    const after = await testEnv.kube.get<{ spec: { clusterIP: string; ports: unknown[] } }>(key);
    expect(after?.spec).toMatchObject({ clusterIP: before.spec.clusterIP, ports: [{ port: 81 }] });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await testEnv.kube.get(key)).toMatchObject({ spec: { ports: [{ port: 80 }] } });
  });
});

describe('Delete', () => {
  it('succeeds if the object does not exist, and has nothing to undo [S3.52]', async () => {
    const action = resourceAction('Delete', configMap('never', {}));
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect(await action.undo()).toMatchObject({ kind: 'skipped' });
  });

  it('deletes the object, and recreates it on undo', async () => {
    await put('doomed', { a: '1' }, { labels: { l: '1' } });
    const action = resourceAction('Delete', configMap('doomed', {}));
    await action.capture();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect(await get('doomed')).toBeUndefined();
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect(await action.undo()).toMatchObject({
      kind: 'succeeded',
      message: containing('created again'),
    });
    expect(await get('doomed')).toMatchObject({ data: { a: '1' }, metadata: { labels: { l: '1' } } });
    expect(await action.undo()).toMatchObject({
      kind: 'succeeded',
      message: containing('already been recreated'),
    });
  });

  it('does not touch an object that was recreated later, on retry or on undo [S3.52]', async () => {
    await put('reborn', { a: '1' });
    const action = resourceAction('Delete', configMap('reborn', {}));
    await action.capture();
    await action.run();
    await put('reborn', { a: 'theirs' });
    expect(await action.run()).toMatchObject({
      kind: 'succeeded',
      message: containing('left alone'),
    });
    expect(await action.undo()).toMatchObject({ kind: 'failed', reason: 'Conflict' });
    expect((await get('reborn'))?.data).toEqual({ a: 'theirs' });
  });

  it('waits a bounded time for finalizers and lists them [S3.52]', async () => {
    await put('stuck', {}, { finalizers: ['example.org/hold'] });
    const action = resourceAction('Delete', configMap('stuck', {}));
    await action.capture();
    expect(await action.run()).toMatchObject({
      kind: 'failed',
      reason: 'StillTerminating',
      effect: 'Done',
      message: matching(/accepted.*still Terminating.*example\.org\/hold/),
    });
    expect(await action.settle()).toMatchObject({ kind: 'succeeded' });
    setTimeout(() => void edit('stuck', { metadata: { finalizers: null } }), 300);
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await get('stuck'))?.metadata.deletionTimestamp).toBeUndefined();
    await edit('stuck', { metadata: { finalizers: null } });
  });
});

describe('an account with minimal permissions', () => {
  it('may delete and wait without list and watch', async () => {
    const rbac = 'rbac.authorization.k8s.io';
    await testEnv.kube.create({
      apiVersion: `${rbac}/v1`,
      kind: 'Role',
      metadata: { name: 'deleter', namespace: testEnv.namespace },
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'delete'] }],
    });
    await testEnv.kube.create({
      apiVersion: `${rbac}/v1`,
      kind: 'RoleBinding',
      metadata: { name: 'deleter', namespace: testEnv.namespace },
      roleRef: { apiGroup: rbac, kind: 'Role', name: 'deleter' },
      subjects: [{ apiGroup: rbac, kind: 'User', name: 'deleter' }],
    });
    await put('slow', {}, { finalizers: ['example.org/hold'] });
    const patient = createKubernetesResourceHandler({ finalizerWaitMs: 10_000 });
    const action = createActionDriver(
      testEnv,
      patient,
      { type: 'KubernetesResource', resource: { operation: 'Delete', manifest: configMap('slow', {}) } },
      { kube: testEnv.kube.as({ user: 'deleter' }) },
    );
    await action.capture();
    setTimeout(() => void edit('slow', { metadata: { finalizers: null } }), 500);
    expect(await action.run()).toMatchObject({ kind: 'succeeded' });
    expect(await get('slow')).toBeUndefined();
  });
});

describe('interruption', () => {
  it('keeps the outputs of the completed part [S3.13]', async () => {
    const action = resourceAction('Create', `${configMap('cut-1', {})}\n---\n${configMap('cut-2', {})}`);
    const controller = new AbortController();
    let effects = 0;
    const result = await handler.run(
      action.attempt({
        signal: controller.signal,
        beforeEffect: () => {
          effects += 1;
          if (effects === 2) controller.abort('cancelled');
        },
      }),
    );
    expect(result).toMatchObject({
      kind: 'interrupted',
      effect: 'Done',
      outputs: { created: [{ name: 'cut-1' }] },
    });
    expect(await action.settle()).toMatchObject({
      kind: 'failed',
      effect: 'Done',
      outputs: { created: [{ name: 'cut-1' }] },
    });
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get('cut-1')).toBeUndefined();
  });

  it('compresses a large prior state, and rejects one that does not fit in a Secret [S5.18]', async () => {
    const noise = Array.from({ length: 500_000 }, () => Math.random().toString(36)[2] ?? '').join('');
    await put('large-1', { a: noise });
    await put('large-2', { a: noise.split('').reverse().join('') });
    const one = resourceAction('Delete', configMap('large-1', {}));
    await one.capture();
    expect(one.prior()?.key).toBe('prior.json.gz');
    await one.run();
    expect(await one.undo()).toMatchObject({ kind: 'succeeded' });
    expect((await get('large-1'))?.data?.a).toBe(noise);
    await put('large-3', { a: noise.slice(0, 400_000).toUpperCase() });
    await put('large-4', { a: noise.slice(100_000).split('').reverse().join('') });
    const names = ['large-1', 'large-2', 'large-3', 'large-4'];
    const many = resourceAction('Delete', names.map((name) => configMap(name, {})).join('\n---\n'));
    await expect(many.capture()).rejects.toThrow(/PriorStateTooLarge.*900 KiB/);
    expect(await get('large-1')).toBeDefined();
  });
});
