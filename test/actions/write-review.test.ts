/** Writes that the API server accepts, but that do less or more than their manifest suggests. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { dryRunWrite } from '../../activities/plan/actions/objects/dry-run.js';
import { createKubernetesResourceHandler } from '../../activities/plan/actions/objects/kubernetes-resource.js';
import type { ObjectTask } from '../../activities/plan/objects/object-task.js';
import { keyOf } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { createActionDriver, openActionTestEnvironment } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import { servers } from '../support/servers.js';

const GROUP = 'review.example.test';
const handler = createKubernetesResourceHandler();
const map = (properties: object) => ({ type: 'object', properties });
const CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `stores.${GROUP}` },
  spec: {
    group: GROUP,
    scope: 'Namespaced',
    names: { kind: 'Store', plural: 'stores' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: {
          openAPIV3Schema: map({
            spec: map({
              size: { type: 'integer' },
              sync: map({ automatic: map({ prune: { type: 'boolean' } }) }),
              routes: { type: 'array', items: map({ host: { type: 'string' } }) },
            }),
            status: map({ leader: { type: 'string' } }),
          }),
        },
      },
    ],
  },
};

let testEnv: ActionTestEnvironment;
beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
  await driverOf('Apply', CRD).run();
});
afterAll(async () => {
  await testEnv.kube.delete(keyOf(CRD));
  await testEnv.close();
});

const driverOf = (operation: ObjectTask['operation'], object: KubeObject) =>
  createActionDriver(testEnv, handler, {
    type: 'KubernetesResource',
    resource: { operation, manifest: JSON.stringify(object) },
  });

/** Runs the preflight of a write, and then the write. */
async function write(operation: ObjectTask['operation'], object: KubeObject) {
  const driver = driverOf(operation, object);
  const findings = await dryRunWrite({ operation, object }, { ...driver.attempt(), replaceDeletes: false });
  await driver.capture();
  return { findings, result: await driver.run() };
}

const objectOf = (apiVersion: string, kind: string) => (name: string, fields: object) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: testEnv.namespace },
  ...fields,
});
const store = objectOf(`${GROUP}/v1`, 'Store');
const service = objectOf('v1', 'Service');
const SPEC = { size: 1, sync: { automatic: { prune: true } }, routes: [{ host: 'east' }, { host: 'west' }] };
const saying = (text: string) => ({ message: expect.stringContaining(text) as string });

it.each([
  ['Patch', { status: { leader: 'b' } }, 'StatusIgnored', 'status subresource'],
  ['Apply', { status: { leader: 'b' } }, 'StatusIgnored', 'status subresource'],
  ['Apply', { spec: { sync: { automatic: null } } }, 'NullIgnored', 'use operation Patch'],
] as const)('%s of only %j fails and changes nothing [S3.64]', async (operation, fields, reason, text) => {
  const name = `${operation}-${reason}`.toLowerCase();
  const before = await testEnv.kube.create(store(name, { spec: SPEC }));
  const { findings, result } = await write(operation, store(name, fields));
  expect(findings).toMatchObject([{ level: 'problem', reason, ...saying(text) }]);
  expect(result).toMatchObject({ kind: 'failed', reason, effect: 'None', ...saying(text) });
  expect(await testEnv.kube.get(keyOf(before))).toEqual(before);
});

it('an Apply that also changes something names the ignored parts [S3.64]', async () => {
  await testEnv.kube.create(store('mixed', { spec: SPEC }));
  const fields = { spec: { size: 2, sync: { automatic: null } }, status: { leader: 'b' } };
  const { findings, result } = await write('Apply', store('mixed', fields));
  expect(findings.map(({ reason }) => reason)).toEqual(['StatusIgnored', 'NullIgnored']);
  expect(result).toMatchObject({
    kind: 'succeeded',
    message: expect.stringMatching(/status is not written.*null does not remove spec\.sync\.automatic/),
  });
});

it.each([
  [
    'spec.selector.app;',
    service,
    { selector: { app: 'shop', slot: 'blue' }, ports: [{ port: 80 }] },
    { selector: { slot: 'green' }, ports: [{ port: 80, targetPort: 81 }] },
  ],
  ['spec.routes[1];', store, SPEC, { routes: [{ host: 'east' }] }],
])('an Apply that replaces an atomic value names %s [S3.65]', async (lost, make, spec, applied) => {
  await testEnv.kube.create(make('atomic', { spec }));
  const { findings, result } = await write('Apply', make('atomic', { spec: applied }));
  expect(findings.filter(({ reason }) => reason === 'ReplacesWhole')).toMatchObject([
    saying(`removes ${lost}`),
  ]);
  expect(result).toMatchObject({ kind: 'succeeded', ...saying(`removes ${lost}`) });
});

it("an Apply keeps the keys of a Service's selector, except in an emergency [S3.65]", async () => {
  const withSelector = (selector: object) =>
    service('selecting', { spec: { selector, ports: [{ port: 80 }] } });
  const apply = async (selector: object, runMode = 'Planned') => {
    const driver = createActionDriver(
      { ...testEnv, run: { ...testEnv.run, runMode, revision: 5 } },
      handler,
      {
        type: 'KubernetesResource',
        resource: { operation: 'Apply', manifest: JSON.stringify(withSelector(selector)) },
      },
      { name: runMode.toLowerCase() },
    );
    await driver.capture();
    return driver.run();
  };
  const before = await testEnv.kube.create(withSelector({ app: 'shop', slot: 'blue' }));
  const refused = { reason: 'DropsSelectorKeys', ...saying('lacks app') };
  const task = { operation: 'Apply', object: withSelector({ slot: 'green' }) } as const;
  const options = {
    ...driverOf('Apply', task.object).attempt(),
    replaceDeletes: false,
    refusesMistakes: true,
  };
  expect(await dryRunWrite(task, options)).toMatchObject([{ level: 'problem', ...refused }]);
  expect(await apply({ slot: 'green' })).toMatchObject({ kind: 'failed', effect: 'None', ...refused });
  expect(await testEnv.kube.get(keyOf(before))).toEqual(before);
  expect(await apply({ slot: 'green' }, 'Emergency')).toMatchObject({ kind: 'succeeded' });
  expect(await apply({ app: 'shop', slot: 'blue' })).toMatchObject({ kind: 'succeeded' });
  // The selector is now the action's own.
  expect(await apply({ app: 'shop' })).toMatchObject({ kind: 'succeeded' });
});

it('a Create of an exported object fails for good, without an effect [S3.66]', async () => {
  const exported = store('exported', { spec: SPEC });
  const metadata = { ...exported.metadata, resourceVersion: '7', uid: testEnv.run.uid };
  const { findings, result } = await write('Create', { ...exported, metadata });
  expect(findings).toMatchObject([{ level: 'problem', ...saying('with a resourceVersion always fails') }]);
  expect(result).toMatchObject({
    kind: 'failed',
    effect: 'None',
    ...saying('remove metadata.resourceVersion'),
  });
});

it('a Scale fails with the advice to change the workload [S3.66]', async () => {
  const scale = objectOf('autoscaling/v1', 'Scale')('web', { spec: { replicas: 0 } });
  expect(await driverOf('Apply', scale).run()).toMatchObject({ effect: 'None', ...saying('spec.replicas') });
});
