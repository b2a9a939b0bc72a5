/** KubernetesResource actions that write the status or scale subresource. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { keyOf } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { grant } from '../support/accounts.js';
import type { RbacRule } from '../support/accounts.js';
import { containing, openActionTestEnvironment } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import {
  captureAndRun,
  driveResource,
  loseAttempt,
  otherClient,
  preflightResource,
} from '../support/resource-actions.js';
import type { ResourceFields } from '../support/resource-actions.js';
import { servers } from '../support/servers.js';
import { poll, unique } from '../support/stack.js';

const GROUP = 'subresources.example.test';
const POOL = { apiVersion: `${GROUP}/v1`, kind: 'Pool' };
const map = (properties: object) => ({ type: 'object', properties });
const CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `pools.${GROUP}` },
  spec: {
    group: GROUP,
    scope: 'Namespaced',
    names: { kind: 'Pool', plural: 'pools' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: {
          status: {},
          scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' },
        },
        schema: {
          openAPIV3Schema: map({
            spec: map({ size: { type: 'integer' } }),
            status: map({ size: { type: 'integer' }, leader: { type: 'string' } }),
          }),
        },
      },
    ],
  },
};

/** A subresource of one kind, and how to give it a number and read that back. */
interface Case {
  title: string;
  type: { apiVersion: string; kind: string };
  rbac: { group: string; plural: string };
  subresource: 'status' | 'scale';
  /** The object's own fields. */
  body: (value: number) => object;
  /** The fields of a manifest for the subresource. */
  part: (value: number) => object;
  /** The path of the value in the object. */
  path: string[];
  toNumber?: (found: unknown) => number;
}

const scale = { subresource: 'scale', part: (replicas: number) => ({ spec: { replicas } }) } as const;
const pools = { type: POOL, rbac: { group: GROUP, plural: 'pools' } };
const CASES: Case[] = [
  {
    ...scale,
    title: 'scale of a Deployment',
    type: { apiVersion: 'apps/v1', kind: 'Deployment' },
    rbac: { group: 'apps', plural: 'deployments' },
    body: (replicas) => ({
      spec: {
        replicas,
        // No pods are needed.
        paused: true,
        selector: { matchLabels: { app: 'web' } },
        template: {
          metadata: { labels: { app: 'web' } },
          spec: { containers: [{ name: 'main', image: 'example/none' }] },
        },
      },
    }),
    path: ['spec', 'replicas'],
  },
  {
    ...scale,
    ...pools,
    title: 'scale of a custom resource',
    body: (size) => ({ spec: { size } }),
    path: ['spec', 'size'],
  },
  {
    ...pools,
    title: 'status of a custom resource',
    subresource: 'status',
    body: () => ({ spec: { size: 1 } }),
    part: (size) => ({ status: { size } }),
    path: ['status', 'size'],
  },
  {
    title: 'status of an Ingress',
    type: { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' },
    rbac: { group: 'networking.k8s.io', plural: 'ingresses' },
    subresource: 'status',
    body: () => ({ spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } } }),
    part: (value) => ({ status: { loadBalancer: { ingress: [{ ip: `192.0.2.${value}` }] } } }),
    path: ['status', 'loadBalancer', 'ingress'],
    toNumber: (found) => Number((found as [{ ip: string }])[0].ip.split('.').at(-1)),
  },
];

let testEnv: ActionTestEnvironment;
let name: string;
beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
  await driveResource(testEnv, { operation: 'Apply', manifest: CRD }).run();
});
beforeEach(() => {
  name = unique('o');
});
afterAll(async () => {
  await testEnv.kube.delete(keyOf(CRD));
  await testEnv.close();
});

const valueAt = (object: unknown, path: readonly string[]): unknown =>
  path.reduce((value, key) => (value as Record<string, unknown> | undefined)?.[key], object);

describe.each(CASES)('the $title', ({ type, rbac, subresource, body, part, path, toNumber = Number }) => {
  const client = otherClient(() => testEnv, type);
  async function create(own: string, value: number): Promise<KubeObject> {
    const created = await client.create(own, body(value), { group: name });
    if (subresource === 'scale') return created;
    const status = { ...type, metadata: { name: own }, ...part(value) };
    return testEnv.kube.patch(client.key(own), status, { kind: 'apply', subresource, fieldManager: 'owner' });
  }
  const values = (...names: string[]) =>
    Promise.all(
      names.map(async (own) => {
        const found = valueAt(await client.read(own), path);
        return found === undefined ? undefined : toNumber(found);
      }),
    );
  const owners = async () =>
    ((await client.read(name))?.metadata.managedFields ?? [])
      .filter(
        ({ fieldsV1 }) =>
          valueAt(
            fieldsV1,
            path.map((key) => `f:${key}`),
          ) !== undefined,
      )
      .map(({ manager }) => manager);
  const fields = (operation: string, value: number, more?: Partial<ResourceFields>): ResourceFields => ({
    operation,
    subresource,
    manifest: { ...type, ...(more?.selector === undefined && { metadata: { name } }), ...part(value) },
    ...more,
  });
  const selected = (operation: string, value: number) =>
    fields(operation, value, { selector: { matchLabels: { group: name } } });
  /** The permissions that docs/plans/outputs-and-loops.md lists. */
  const rules = (): RbacRule[] => [
    { apiGroups: [rbac.group], resources: [rbac.plural], verbs: ['get'] },
    {
      apiGroups: [rbac.group],
      resources: [`${rbac.plural}/${subresource}`],
      verbs: subresource === 'scale' ? ['get', 'patch'] : ['patch'],
    },
  ];
  async function clientWith(granted: RbacRule[]) {
    await grant(testEnv.kube, { namespace: testEnv.namespace, name }, granted, { kind: 'User', name });
    const kube = testEnv.kube.as({ user: name });
    await poll(() => kube.get(client.key(name)).catch(() => undefined));
    return kube;
  }

  describe.each(['Apply', 'Patch'])('with %s', (operation) => {
    it.each([
      [3, 5],
      [3, 0],
      [0, 2],
    ])('goes from %i to %i and back, to its former manager [S8.16] [S3.67]', async (from, to) => {
      await create(name, from);
      const action = driveResource(testEnv, fields(operation, to));
      expect(await captureAndRun(action)).toMatchObject({
        kind: 'succeeded',
        outputs: { resourceRef: { ...type, name } },
      });
      expect(await values(name)).toEqual([to]);
      expect((await client.read(name))?.metadata.labels).toEqual({ group: name });
      expect(await action.undo()).toMatchObject({ kind: 'succeeded', message: containing('restored') });
      expect(await values(name)).toEqual([from]);
      expect(await owners()).toEqual(['owner']);
      expect(await action.undo()).toMatchObject({ kind: 'succeeded', message: containing('already') });
    });

    it('is written for each selected object, but not for a replacement or a latecomer [S8.13] [S8.16]', async () => {
      const [a, b, gone, replaced, late] = ['a', 'b', 'gone', 'replaced', 'late'].map(
        (own) => `${name}-${own}`,
      ) as [string, string, string, string, string];
      await Promise.all([a, b, gone, replaced].map((own, index) => create(own, index + 1)));
      const action = driveResource(testEnv, selected(operation, 0));
      await action.capture();
      await Promise.all([gone, replaced].map(client.remove));
      await Promise.all([create(replaced, 7), create(late, 8)]);
      expect(await action.run()).toMatchObject({
        kind: 'succeeded',
        outputs: { resourceRefs: [{ name: a }, { name: b }] },
      });
      expect(await values(a, b, gone, replaced, late)).toEqual([0, 0, undefined, 7, 8]);
      expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
      expect(await values(a, b, gone, replaced, late)).toEqual([1, 2, undefined, 7, 8]);
    });

    if (subresource === 'scale')
      it('is restored on a selected object that the undo of a later Delete has created again [S8.13]', async () => {
        const [own, foreign] = [`${name}-own`, `${name}-foreign`];
        await Promise.all([create(own, 3), create(foreign, 4)]);
        const stop = driveResource(testEnv, selected(operation, 0));
        const manifest = { ...type, metadata: { name: own } };
        const remove = driveResource(testEnv, { operation: 'Delete', manifest });
        for (const action of [stop, remove]) await captureAndRun(action);
        // The times in managedFields are whole seconds.
        await sleep(1_100);
        await client.remove(foreign);
        await create(foreign, 0);
        for (const action of [remove, stop]) expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
        expect(await values(own, foreign)).toEqual([3, 0]);
      });

    it('needs only the documented permissions [S8.16]', async () => {
      await create(name, 3);
      const action = driveResource(testEnv, fields(operation, 0), { kube: await clientWith(rules()) });
      expect(await preflightResource(action)).toMatchObject([{ message: containing('would be written') }]);
      expect(await values(name)).toEqual([3]);
      expect(await captureAndRun(action)).toMatchObject({ kind: 'succeeded' });
      expect(await values(name)).toEqual([0]);
      expect(await action.undo()).toMatchObject({
        kind: 'succeeded',
        message: containing('not returned to their former managers'),
      });
      expect(await values(name)).toEqual([3]);
    });

    it('never creates the object [S8.16]', async () => {
      const action = driveResource(testEnv, fields(operation, 1));
      expect(await preflightResource(action)).toMatchObject([{ reason: 'NotFound' }]);
      expect(await captureAndRun(action)).toMatchObject({
        kind: 'failed',
        reason: 'NotFound',
        effect: 'None',
      });
      expect(await client.read(name)).toBeUndefined();
    });
  });

  it('has a preflight that requires get only on scale, which the prior state is read from [S8.16]', async () => {
    await create(name, 3);
    const granted = rules().map((rule) =>
      rule.verbs.includes('patch') ? { ...rule, verbs: ['patch'] } : rule,
    );
    const kube = await clientWith(granted);
    const [finding] = await preflightResource(driveResource(testEnv, fields('Patch', 0), { kube }));
    expect(finding?.reason).toBe(subresource === 'scale' ? 'Forbidden' : 'Accepted');
  });

  it('is not taken from its manager without force [S8.16]', async () => {
    await create(name, 3);
    const action = driveResource(testEnv, fields('Apply', 1, { force: false }));
    expect(await captureAndRun(action)).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: containing('owner'),
    });
    expect(await values(name)).toEqual([3]);
  });

  it('is settled by its value, and then undone [S8.16]', async () => {
    await create(name, 3);
    const action = driveResource(testEnv, fields('Patch', 0));
    await action.capture();
    expect(await action.settle()).toMatchObject({ kind: 'failed', reason: 'Interrupted' });
    await loseAttempt(action, 1);
    expect(await action.settle()).toMatchObject({ kind: 'succeeded' });
    await action.undo();
    expect(await values(name)).toEqual([3]);
  });

  it.each([
    ['Fail', { kind: 'failed', reason: 'Conflict' }, 9],
    ['Skip', { kind: 'skipped', reason: 'ConflictSkipped' }, 9],
    ['Overwrite', { kind: 'succeeded', message: containing('overwriting') }, 3],
  ] as const)(
    'follows onConflict %s after another client has changed it [S8.16] [S8.20]',
    async (onConflict, result, value) => {
      await create(name, 3);
      const action = driveResource(testEnv, fields('Apply', 5, { onConflict }));
      await captureAndRun(action);
      await client.edit(name, part(9), subresource);
      expect(await action.undo()).toMatchObject(result);
      expect(await values(name)).toEqual([value]);
    },
  );

  it('of another object with the same name is never overwritten [S8.16] [S8.20]', async () => {
    await create(name, 3);
    const action = driveResource(testEnv, fields('Patch', 5, { onConflict: 'Overwrite' }));
    await captureAndRun(action);
    await client.remove(name);
    await create(name, 9);
    expect(await action.undo()).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: containing('replaced'),
    });
    expect(await values(name)).toEqual([9]);
  });
});

describe('a write to status', () => {
  const client = otherClient(() => testEnv, POOL);
  const drive = (operation: string, fields: object) =>
    driveResource(testEnv, {
      operation,
      subresource: 'status',
      manifest: { ...POOL, metadata: { name }, ...fields },
    });

  it.each(['Apply', 'Patch'])(
    'by %s is removed again from an object that had none [S8.16]',
    async (operation) => {
      await client.create(name, { spec: { size: 1 } });
      const action = drive(operation, { status: { leader: 'b' } });
      await captureAndRun(action);
      expect((await client.read(name))?.status).toEqual({ leader: 'b' });
      expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
      expect((await client.read(name))?.status).toBeUndefined();
    },
  );

  it('is undone without the fields that a controller has written since [S8.16]', async () => {
    await client.create(name, { spec: { size: 1 } });
    await client.edit(name, { status: { leader: 'a', size: 1 } }, 'status');
    const action = drive('Patch', { status: { leader: 'b' } });
    await captureAndRun(action);
    await client.edit(name, { status: { size: 2 } }, 'status');
    await action.undo();
    expect((await client.read(name))?.status).toEqual({ leader: 'a', size: 2 });
  });

  it('rejects a manifest with other fields [S8.16]', async () => {
    const result = await drive('Patch', { status: { leader: 'b' }, spec: { size: 2 } }).run();
    expect(result).toMatchObject({ kind: 'failed', reason: 'InvalidManifest', message: containing('spec') });
  });
});

it.each([
  ['status', { status: { ready: true } }],
  ['scale', { spec: { replicas: 1 } }],
] as const)(
  'a kind without the %s subresource is reported, and not changed [S8.16]',
  async (subresource, part) => {
    const type = { apiVersion: 'v1', kind: 'ConfigMap' };
    const client = otherClient(() => testEnv, type);
    const created = await client.create(name, {});
    const action = driveResource(testEnv, {
      operation: 'Patch',
      subresource,
      manifest: { ...type, metadata: { name }, ...part },
    });
    const refusal = { reason: 'NoSubresource', message: containing(`has no ${subresource} subresource`) };
    expect(await preflightResource(action)).toMatchObject([refusal]);
    expect(await captureAndRun(action)).toMatchObject({ kind: 'failed', effect: 'None', ...refusal });
    expect(await client.read(name)).toEqual(created);
  },
);
