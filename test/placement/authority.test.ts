/** Write authorization on a hub: isolation between tenants, and stale activity attempts. */
import { pino } from 'pino';
import { beforeAll, describe, it } from 'vitest';
import { writePlacementDecision } from '../../activities/placement/decision.js';
import { createViewBudget } from '../../activities/placement/observe/view-budget.js';
import { createPlacementHubClient } from '../../activities/placement/hub.js';
import { readDrpcContext } from '../../activities/placement/drpc-context.js';
import { writeVrgWork } from '../../activities/placement/works.js';
import { findRamenCondition } from '../../api/placement/control.js';
import { DRPC, RAMEN_ANNOTATIONS, RAMEN_API, RAMEN_GROUP } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { applyObject } from '../../local/apply.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { sampleProtection } from '../../local/placement/sample.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import { buildApplicationSet, installApplicationSetCrd } from './support/application-sets.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
  await installApplicationSetCrd(env.hub);
});

const RECIPE_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `recipes.${RAMEN_GROUP}` },
  spec: {
    group: RAMEN_GROUP,
    scope: 'Namespaced',
    names: { plural: 'recipes', kind: 'Recipe' },
    versions: [
      {
        name: 'v1alpha1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

const createNamespace = (name: string) =>
  applyObject(env.hub, { ...SIM_KINDS.namespace, metadata: { name } });

async function deployTo(destination: string, metadata: { namespace: string; name: string }): Promise<void> {
  await createNamespace(metadata.namespace);
  await env.hub.create(buildApplicationSet(metadata, destination));
}

/** @returns a function that waits until the Available condition has a given reason, and returns its message */
async function protect(metadata: { namespace: string; name: string; annotations?: object }, spec?: object) {
  const { namespace, name } = metadata;
  await createNamespace(namespace);
  for (const object of sampleProtection(metadata, spec)) await env.hub.create(object);
  const read = async () =>
    findRamenCondition(await env.hub.get<DRPlacementControl>({ ...DRPC, namespace, name }), 'Available');
  return async (reason: string) => (await poll(read, (available) => available?.reason === reason))?.message;
}

describe.concurrent('on one hub', { timeout: 400_000 }, () => {
  it('an attempt with an old token changes neither the manifest nor the decision [P3.2]', async ({
    expect,
    signal,
  }) => {
    const app = await new TestApplication(env, 'late').deploy();
    const unused = () => Promise.reject(new Error('not used'));
    const hub = createPlacementHubClient(
      {
        kube: env.hub,
        controllerIdentity: true,
        ramenNamespace: 'ramen-system',
        gitopsNamespaces: [],
        confirmIdentity: unused,
        firstRunOf: unused,
        share: (_key, read) => read(),
        recent: ({ read }) => read(),
        viewBudget: createViewBudget(),
        sealer: { verify: unused },
        log: pino({ enabled: false }),
      },
      signal,
    );
    const place = { namespace: app.namespace, name: 'app' };
    const token = '1.0.1';
    const want = {
      replicationState: 'primary',
      prepareForFinalSync: false,
      runFinalSync: false,
      dryRun: false,
    } as const;
    const scene = await readDrpcContext(hub, place, {});
    const drpc = scene.drpc && { ...scene.drpc, metadata: { ...scene.drpc.metadata, uid: 'another' } };
    expect(
      await writeVrgWork(hub, { ...scene, drpc }, { cluster: 'west', want, token: '9.9.9' }),
    ).toMatchObject({
      kind: 'OtherOwner',
    });
    expect([
      await writeVrgWork(hub, scene, { cluster: 'west', want, token }),
      await writePlacementDecision(hub, place, { wanted: { current: 'west', retained: [] }, token }),
    ]).toMatchObject([{ kind: 'Superseded' }, { kind: 'Superseded' }]);
    await app.waitUntilIdleOn('east');
    await app.remove();
  });

  it("a tenant's ApplicationSet grants no access to another namespace [P1.6]", async ({ expect }) => {
    await deployTo('victim', { namespace: 'tenant', name: 'grab' });
    const waitForAvailableReason = await protect({ namespace: 'tenant', name: 'grab' });
    expect(await waitForAvailableReason('ValidationFailed')).toContain('--gitops-namespaces');
    expect(
      await env.hub.get({ ...SIM_KINDS.work, namespace: 'east', name: 'grab-victim-vrg-mw' }),
    ).toBeUndefined();
  });

  it('a placement that is restored before its ApplicationSet waits for it [P1.6] [P2.5]', async ({
    expect,
  }) => {
    const place = { namespace: 'argocd', name: 'early' };
    const waitForAvailableReason = await protect({
      ...place,
      annotations: { [RAMEN_ANNOTATIONS.appNamespace]: 'books' },
    });
    expect(await waitForAvailableReason('ValidationFailed')).toContain('restore its ApplicationSet');
    await deployTo('books', place);
    await waitForAvailableReason('Deployed');
    expect(
      await env.hub.get({ ...SIM_KINDS.work, namespace: 'east', name: 'early-books-vrg-mw' }),
    ).toBeDefined();
  });

  it("a placement with conflicting object names never touches the other's objects, even on deletion [P2.9]", async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'prod-shop').deploy();
    const objects = () =>
      Promise.all(
        [app.workKey('east'), app.viewKey('east')].map(async (key) => {
          const { uid, annotations, deletionTimestamp } = (await env.hub.get(key))?.metadata ?? {};
          return { uid, annotations, deletionTimestamp };
        }),
      );
    const before = await objects();
    const conflicting = { namespace: app.namespace.replace('prod-', ''), name: 'app-prod' };
    expect(await (await protect(conflicting))('ValidationFailed')).toContain(
      `"${app.namespace}/app" already owns the ManifestWork`,
    );
    await env.hub.delete({ ...DRPC, ...conflicting });
    await poll(
      () => env.hub.get({ ...DRPC, ...conflicting }),
      (found) => found === undefined,
    );
    expect(await objects()).toEqual(before);
    await app.remove();
  });

  it('the namespaces of a discovered application and its Recipe are copied to its peer [P2.7] [P5.1] [P18.7]', async ({
    expect,
  }) => {
    const legacy = { ...SIM_KINDS.namespace, name: 'legacy' };
    const recipe = { apiVersion: RAMEN_API, kind: 'Recipe', namespace: 'legacy', name: 'db' };
    const annotations = { team: 'a', 'openshift.io/sa.scc.uid-range': '1000/100' };
    for (const { kube } of [env.east, env.west]) await applyObject(kube, RECIPE_CRD);
    await env.east.kube.create({
      ...SIM_KINDS.namespace,
      metadata: { name: 'legacy', labels: { tier: 'old' }, annotations },
    });
    const { apiVersion, kind, ...metadata } = recipe;
    await poll(
      () =>
        env.east.kube.create({ apiVersion, kind, metadata, spec: { appType: 'db' } }).then(() => '', String),
      (error) => error === '',
    );
    await protect(
      { namespace: 'ramen-ops', name: 'found' },
      { protectedNamespaces: ['legacy'], kubeObjectProtection: { recipeRef: metadata } },
    );
    const timeout = env.timeoutMs;
    await expect
      .poll(() => env.west.kube.get(recipe), { timeout })
      .toMatchObject({ spec: { appType: 'db' } });
    await expect
      .poll(() => env.west.kube.get(legacy), { timeout })
      .toMatchObject({ metadata: { labels: { tier: 'old' } } });
    expect((await env.west.kube.get(legacy))?.metadata.annotations).toEqual({ team: 'a' });
  });
});

it(
  'copies a namespace although views take 7 s [P18.7]',
  { timeout: 400_000 },
  async ({ expect, onTestFinished }) => {
    const slow = { ...SIM_KINDS.namespace, name: 'slow' };
    await env.east.kube.create({
      ...SIM_KINDS.namespace,
      metadata: { name: 'slow', labels: { tier: 'old' } },
    });
    await env.east.updateSettings({ viewDelay: 7000 });
    onTestFinished(() => env.reset());
    await protect({ namespace: 'ramen-ops', name: 'slow' }, { protectedNamespaces: ['slow'] });
    await expect
      .poll(() => env.west.kube.get(slow), { timeout: 300_000 })
      .toMatchObject({ metadata: { labels: { tier: 'old' } } });
  },
);
