/** Write authorization on a hub: isolation between tenants, and stale activity attempts. */
import { pino } from 'pino';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { writeDecision } from '../../activities/placement/decision.js';
import { openHub } from '../../activities/placement/hub.js';
import { readScene } from '../../activities/placement/scene.js';
import { writeVrg } from '../../activities/placement/works.js';
import { conditionOf } from '../../api/placement/control.js';
import { DRPC, RAMEN_ANNOTATIONS, RAMEN_LABELS } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { applyObject } from '../../local/apply.js';
import { KINDS } from '../../local/placement/kinds.js';
import { sampleProtection } from '../../local/placement/sample.js';
import { poll } from '../support/poll.js';
import { Application } from './support/application.js';
import { startStand, type Stand } from './support/stand.js';

const SET = { apiVersion: 'argoproj.io/v1alpha1', kind: 'ApplicationSet' };

let stand: Stand;
beforeAll(async () => {
  stand = await startStand();
  await stand.hub.create({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'applicationsets.argoproj.io' },
    spec: {
      group: 'argoproj.io',
      scope: 'Namespaced',
      names: { kind: SET.kind, plural: 'applicationsets' },
      versions: [
        {
          name: 'v1alpha1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        },
      ],
    },
  });
  await poll(() => stand.hub.list(SET).then(Boolean, () => false), Boolean);
});
afterAll(() => stand.close());

const makeNamespace = (name: string) => applyObject(stand.hub, { ...KINDS.namespace, metadata: { name } });

async function deployTo(destination: string, metadata: { namespace: string; name: string }): Promise<void> {
  await makeNamespace(metadata.namespace);
  const labelSelector = { matchLabels: { [RAMEN_LABELS.placement]: metadata.name } };
  await stand.hub.create({
    ...SET,
    metadata,
    spec: {
      generators: [{ clusterDecisionResource: { labelSelector } }],
      template: { spec: { destination: { namespace: destination } } },
    },
  });
}

/** @returns a function that waits until the Available condition has a given reason, and returns its message */
async function protect(metadata: { namespace: string; name: string; annotations?: object }, spec?: object) {
  const { namespace, name } = metadata;
  await makeNamespace(namespace);
  for (const object of sampleProtection(metadata, spec)) await stand.hub.create(object);
  const read = async () =>
    conditionOf(await stand.hub.get<DRPlacementControl>({ ...DRPC, namespace, name }), 'Available');
  return async (reason: string) => (await poll(read, (available) => available?.reason === reason))?.message;
}

describe.concurrent('on one hub', { tags: ['nightly'], timeout: 400_000 }, () => {
  it('an attempt with an old token changes neither the manifest nor the decision [P3.2]', async ({
    expect,
    signal,
  }) => {
    const app = await new Application(stand, 'late').deploy();
    const unused = () => Promise.reject(new Error('not used'));
    const hub = openHub(
      {
        kube: stand.hub,
        controllerIdentity: true,
        ramenNamespace: 'ramen-system',
        gitopsNamespaces: [],
        confirmIdentity: unused,
        firstRunOf: unused,
        share: (_key, read) => read(),
        recent: ({ read }) => read(),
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
    const scene = await readScene(hub, place, {});
    const drpc = scene.drpc && { ...scene.drpc, metadata: { ...scene.drpc.metadata, uid: 'another' } };
    expect(await writeVrg(hub, { ...scene, drpc }, { cluster: 'west', want, token: '9.9.9' })).toMatchObject({
      kind: 'OtherOwner',
    });
    expect([
      await writeVrg(hub, scene, { cluster: 'west', want, token }),
      await writeDecision(hub, place, { wanted: { current: 'west', retained: [] }, token }),
    ]).toMatchObject([{ kind: 'Superseded' }, { kind: 'Superseded' }]);
    await app.restsOn('east');
  });

  it("a tenant's ApplicationSet grants no access to another namespace [P1.6]", async ({ expect }) => {
    await deployTo('victim', { namespace: 'tenant', name: 'grab' });
    const says = await protect({ namespace: 'tenant', name: 'grab' });
    expect(await says('ValidationFailed')).toContain('--gitops-namespaces');
    expect(
      await stand.hub.get({ ...KINDS.work, namespace: 'east', name: 'grab-victim-vrg-mw' }),
    ).toBeUndefined();
  });

  it('a placement that is restored before its ApplicationSet waits for it [P1.6] [P2.5]', async ({
    expect,
  }) => {
    const place = { namespace: 'argocd', name: 'early' };
    const says = await protect({ ...place, annotations: { [RAMEN_ANNOTATIONS.appNamespace]: 'books' } });
    expect(await says('ValidationFailed')).toContain('restore its ApplicationSet');
    await deployTo('books', place);
    await says('Deployed');
    expect(
      await stand.hub.get({ ...KINDS.work, namespace: 'east', name: 'early-books-vrg-mw' }),
    ).toBeDefined();
  });

  it("a placement with conflicting object names never touches the other's objects, even on deletion [P2.9]", async ({
    expect,
  }) => {
    const app = await new Application(stand, 'prod-shop').deploy();
    const objects = () =>
      Promise.all(
        [app.workKey('east'), app.viewKey('east')].map(async (key) => {
          const { uid, annotations, deletionTimestamp } = (await stand.hub.get(key))?.metadata ?? {};
          return { uid, annotations, deletionTimestamp };
        }),
      );
    const before = await objects();
    const twin = { namespace: app.namespace.replace('prod-', ''), name: 'app-prod' };
    expect(await (await protect(twin))('ValidationFailed')).toContain(
      `"${app.namespace}/app" already owns the ManifestWork`,
    );
    await stand.hub.delete({ ...DRPC, ...twin });
    await poll(
      () => stand.hub.get({ ...DRPC, ...twin }),
      (found) => found === undefined,
    );
    expect(await objects()).toEqual(before);
  });

  it('the namespaces of a discovered application are created on its peer [P2.7] [P5.1]', async ({
    expect,
  }) => {
    await protect({ namespace: 'ramen-ops', name: 'found' }, { protectedNamespaces: ['legacy'] });
    await expect
      .poll(() => stand.west.kube.get({ ...KINDS.namespace, name: 'legacy' }), { timeout: stand.patienceMs })
      .toBeDefined();
  });
});
