/** Contested fields in hand-written plans, and Argo CD's objects in an Emergency run. No controller of Flux or Argo CD runs. */
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import { workloadsHandler } from '../../activities/plan/actions/workloads/workloads.js';
import { SYNCER_TYPES } from '../../api/plan/gitops.js';
import { keyOf } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { installOpenCrds, type Live } from '../round-trip/flux/index.js';
import { scale, workload } from '../round-trip/support.js';
import { createActionDriver, openActionTestEnvironment } from '../support/attempts.js';
import { captureAndRun } from '../support/resource-actions.js';
import { servers } from '../support/servers.js';
import { openStack, poll, unique, type Stack } from '../support/stack.js';

let stack: Stack;
let removeCrds: () => Promise<unknown>;
beforeAll(async () => {
  stack = await openStack('contested');
  removeCrds = await installOpenCrds(stack.kube, Object.values(SYNCER_TYPES));
});
afterAll(() => Promise.all([removeCrds(), stack.close()]));

const apply = (object: KubeObject, fieldManager: string, marks = {}) =>
  stack.kube.patch(
    keyOf(object),
    { ...object, metadata: { ...object.metadata, ...marks } },
    { kind: 'apply', fieldManager },
  );

describe.concurrent('a hand-written plan [S19.8]', () => {
  const kustomization = (name: string, spec: object) => ({
    ...SYNCER_TYPES.Kustomization,
    metadata: { namespace: stack.namespace, name },
    spec,
  });
  const applyBy = (name: string, object: KubeObject) =>
    apply(object, 'kustomize-controller', {
      labels: {
        'kustomize.toolkit.fluxcd.io/name': name,
        'kustomize.toolkit.fluxcd.io/namespace': stack.namespace,
      },
    });
  const suspend = (name: string) => ({
    name: `suspend-${name}`,
    type: 'KubernetesResource',
    resource: {
      operation: 'Patch',
      readBack: false,
      manifest: JSON.stringify(kustomization(name, { suspend: true })),
    },
  });

  it.for([
    ['writes a count that Git declares', { path: '.' }, [], 'Contested'],
    ['suspends the syncer first', { path: '.' }, ['own'], undefined],
    ['suspends a syncer that its parent resumes', { suspend: false }, ['own'], '/spec/suspend'],
    ['suspends both', { suspend: false }, ['root', 'own'], undefined],
    ['writes a count that the syncer ignores', { ignore: [{ paths: ['/spec/replicas'] }] }, [], undefined],
    ['has a syncer that is suspended already', { suspend: true }, [], undefined],
    ['has a syncer in another cluster', undefined, [], undefined],
  ] as const)('that %s', async ([, spec, suspended, refusal], { expect }) => {
    const name = unique('web');
    await stack.create(kustomization(`${name}-root`, {}));
    if (spec !== undefined) await applyBy(`${name}-root`, kustomization(`${name}-own`, spec));
    await applyBy(`${name}-own`, workload('Deployment', stack.namespace, name, 0));
    const actions = [...suspended.map((one) => suspend(`${name}-${one}`)), scale(name, 1)];
    await stack.simplePlan(name, actions, { plan: { readiness: undefined } });
    const { status } = await stack.ended(await stack.execute(name));
    expect(status, status.message).toMatchObject(
      refusal === undefined
        ? { phase: 'Succeeded' }
        : {
            unaccepted: [expect.stringMatching(/^PlanNotReady:/)],
            message: expect.stringContaining(refusal),
          },
    );
  });
});

describe.concurrent('with Argo CD', () => {
  /** The Application has a destination by name, as on a hub that also deploys to its own cluster. */
  async function deploy({ onTestFinished }: TestContext, automated: object | undefined, hasCount = true) {
    const env = await openActionTestEnvironment(servers.kubeconfig);
    onTestFinished(() => env.close());
    const { namespace } = env;
    const metadata = { namespace, name: unique('shop') };
    const set = await stack.create({ ...SYNCER_TYPES.ApplicationSet, metadata, spec: {} });
    const application = {
      ...SYNCER_TYPES.Application,
      metadata: {
        ...metadata,
        ownerReferences: [{ ...SYNCER_TYPES.ApplicationSet, name: metadata.name, uid: set.metadata.uid }],
      },
      spec: { destination: { name: 'east' }, syncPolicy: { automated } },
    };
    if (automated !== undefined) await stack.create(application);
    const web = workload('Deployment', namespace, 'web', hasCount ? 2 : undefined);
    const annotations = {
      'argocd.argoproj.io/tracking-id': `${metadata.name}:apps/Deployment:${namespace}/web`,
    };
    await apply(web, 'argocd-controller', { annotations });
    const read = (object: KubeObject) => stack.kube.get<Live>(keyOf(object));
    const stop = async (runMode: string, more?: object) => {
      const action = {
        type: 'Workloads',
        workloads: { operation: 'Stop', namespaces: [namespace], application: 'shop', ...more },
      };
      const result = await captureAndRun(
        createActionDriver({ ...env, run: { ...env.run, runMode } }, workloadsHandler, action, {
          timeoutMs: 120_000,
        }),
      );
      return { result, replicas: (await read(web)).spec.replicas };
    };
    return { name: metadata.name, application, set, web, read, stop };
  }

  it('an Emergency run turns automated sync off, and keeps the ApplicationSet from turning it on [S19.1] [S19.6]', async (test) => {
    const { name, application, set, read, stop } = await deploy(test, { selfHeal: true });
    test.expect(await stop('Emergency')).toMatchObject({ result: { kind: 'succeeded' }, replicas: 0 });
    test
      .expect((await read(application)).spec.syncPolicy.automated)
      .toEqual({ selfHeal: true, enabled: false });
    test
      .expect((await read(set)).spec.ignoreApplicationDifferences)
      .toEqual([{ name, jsonPointers: ['/spec/syncPolicy/automated/enabled'] }]);
  });

  it.for([true, false])(
    'automated sync that is off stays untouched, with counts in Git: %s [S19.6]',
    async (hasCount, test) => {
      const { application, set, read, stop } = await deploy(test, { enabled: false, prune: true }, hasCount);
      test.expect(await stop('Emergency')).toMatchObject({ result: { kind: 'succeeded' }, replicas: 0 });
      for (const object of [application, set]) test.expect((await read(object)).metadata.generation).toBe(1);
    },
  );

  it('a Stop fails after its work if a hub would undo it, unless the user has stated otherwise [S19.6]', async (test) => {
    const [hub, stated] = await Promise.all([deploy(test, undefined), deploy(test, undefined)]);
    test
      .expect(await hub.stop('Emergency'))
      .toMatchObject({ result: { reason: 'Contested', effect: 'Done' }, replicas: 0 });
    const { result } = await stated.stop('Emergency', {
      gitOps: { uncontested: [`Application/${stated.name}`] },
    });
    test.expect(result.kind).toBe('succeeded');
  });

  const REFRESH = 'argocd.argoproj.io/refresh';
  async function answerRefresh(
    { application, web, read }: Awaited<ReturnType<typeof deploy>>,
    { putsCountBack },
  ) {
    await poll(async () => (await read(application)).metadata.annotations?.[REFRESH]);
    const { annotations } = (await read(web)).metadata;
    const synced = { ...web, metadata: { ...web.metadata, annotations } };
    const asArgo = { kind: 'apply', force: true, fieldManager: 'argocd-controller' } as const;
    if (putsCountBack) await stack.kube.patch(keyOf(web), synced, asArgo);
    const answer = { metadata: { annotations: { [REFRESH]: null } } };
    await stack.kube.patch(keyOf(application), answer, { kind: 'merge' });
  }

  it('a Planned step asks for a refresh, and fails if the sync undoes it [S19.5]', async (test) => {
    const one = await deploy(test, { selfHeal: true });
    const stopping = one.stop('Planned');
    await answerRefresh(one, { putsCountBack: true });
    test.expect((await stopping).result).toMatchObject({ kind: 'failed', reason: 'Contested' });
    test.expect((await one.read(one.application)).metadata.generation).toBe(1);
  });

  it.for([
    ['Planned', false, { result: { kind: 'succeeded' }, replicas: 0 }],
    ['Emergency', false, { result: { kind: 'succeeded' }, replicas: 0 }],
    ['Planned', true, { result: { reason: 'Contested' } }],
  ] as const)(
    'a %s Stop outlasts one sync from before its switch, and suspends nothing; a second one follows: %s [S19.7]',
    async ([runMode, putsCountBack, expected], test) => {
      const one = await deploy(test, { selfHeal: true });
      const type = { apiVersion: 'v1', kind: 'ConfigMap' };
      const metadata = { namespace: one.web.metadata.namespace, name: 'role' };
      await stack.kube.create({ ...type, metadata, data: { role: 'on' } });
      const stopping = one.stop(runMode, {
        switch: { ...type, ...metadata, field: '/data/role', active: 'on', standby: 'off' },
      });
      await answerRefresh(one, { putsCountBack: true });
      await answerRefresh(one, { putsCountBack });
      test.expect(await stopping).toMatchObject(expected);
      test.expect((await one.read(one.application)).metadata.generation).toBe(1);
    },
  );
});
