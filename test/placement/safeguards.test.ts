/** Mistakes in a setup that must cost no data, create no second writer and never go unreported. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { findRamenCondition } from '../../api/placement/control.js';
import { DRPC, RAMEN_API } from '../../api/placement/names.js';
import type { DRCluster, DRPlacementControl, ManifestWork } from '../../api/placement/types.js';
import type { ObjectKey } from '../../kube/object.js';
import { applyObject } from '../../local/apply.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { sampleApplication, sampleProtection } from '../../local/placement/sample.js';
import { droverIn } from '../support/drover-in.js';
import { poll } from '../support/poll.js';
import {
  APPLICATION_SET,
  buildApplicationSet,
  installApplicationSetCrd,
} from './support/application-sets.js';
import { TestApplication } from './support/application.js';
import {
  findLostLines,
  startPlacementTestEnv,
  type PlacementTestEnv,
  type TestSite,
} from './support/environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await startPlacementTestEnv();
  await installApplicationSetCrd(env.hub);
});
afterAll(() => env.close());

const TIMEOUT = { timeout: 400_000 };
const DR_CLUSTER = { apiVersion: RAMEN_API, kind: 'DRCluster' };
const MISSPELLED = { spec: { pvcSelector: { matchLabels: { app: 'ap' } } } };

const createNamespace = (name: string) =>
  applyObject(env.hub, { ...SIM_KINDS.namespace, metadata: { name } });
const claimOn = ({ kube }: TestSite, { namespace }: TestApplication) =>
  kube.get({ ...SIM_KINDS.claim, namespace, name: 'data' });
const waitUntilGone = (read: () => Promise<unknown>) =>
  poll(read, (found) => found === undefined, env.timeoutMs);

/** Waits until a condition of an object has a reason. @returns its message */
async function waitForReason(key: ObjectKey, type: string, reason: string): Promise<string | undefined> {
  const read = async () => findRamenCondition(await env.hub.get<DRCluster | DRPlacementControl>(key), type);
  return (await poll(read, (condition) => condition?.reason === reason, env.timeoutMs))?.message;
}

/** Creates a DRCluster, and a Regional policy of the same name that pairs it with east. */
async function addCluster(name: string, { isImported }: { isImported: boolean }): Promise<ObjectKey> {
  if (isImported) {
    await createNamespace(name);
    await env.hub.create({
      apiVersion: 'cluster.open-cluster-management.io/v1',
      kind: 'ManagedCluster',
      metadata: { name },
      spec: { hubAcceptsClient: true },
    });
  }
  await env.hub.create({ ...DR_CLUSTER, metadata: { name }, spec: { s3ProfileName: 's3-west' } });
  await env.hub.create({
    apiVersion: RAMEN_API,
    kind: 'DRPolicy',
    metadata: { name },
    spec: { drClusters: ['east', name], schedulingInterval: '5m' },
  });
  return { ...DR_CLUSTER, name };
}

/** Makes the hub fail every new ManifestWork of this name, as a broken webhook does. @returns the repair */
async function breakWebhookFor(work: string): Promise<() => Promise<void>> {
  const server = createServer((socket) => socket.destroy())
    .listen(0, '127.0.0.1')
    .unref();
  await once(server, 'listening');
  const type = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingWebhookConfiguration' };
  await env.hub.create({
    ...type,
    metadata: { name: work },
    webhooks: [
      {
        name: 'broken.example.com',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig: { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}` },
        rules: [
          { apiGroups: ['*'], apiVersions: ['*'], resources: ['manifestworks'], operations: ['CREATE'] },
        ],
        matchConditions: [{ name: 'one', expression: `object.metadata.name == '${work}'` }],
      },
    ],
  });
  const probe = { ...SIM_KINDS.work, metadata: { namespace: 'east', name: work }, spec: {} };
  await poll(
    () => env.hub.create(probe, { dryRun: true }).then(() => '', String),
    (error) => error.includes('broken'),
  );
  return async () => {
    await env.hub.delete({ ...type, name: work });
    server.close();
  };
}

describe.concurrent('an unprotected volume', TIMEOUT, () => {
  it('is not relocated until the user skips R1 [P18.2]', async ({ expect }) => {
    const app = await new TestApplication(env, 'typo').create(MISSPELLED);
    const cli = (...args: string[]) => droverIn(env.dataDir, 'placement', ...args, '-n', app.namespace);
    await app.waitForCondition('PeerReady', 'True');
    await app.waitForWriteOn('east');
    expect(await app.waitForCondition('Protected', 'Progressing')).toContain('spec.pvcSelector selects no');
    expect((await cli('relocate', 'app', 'west', '--yes')).err).toMatch(
      /protected claims +none in namespace typo-[^]*every volume of the application on east/,
    );
    expect(await app.waitForCondition('Stuck', 'NoClaimsProtected')).toContain('resolve app 1/R1/skip');
    expect(await app.decisions()).toEqual(['east']);
    expect(await cli('resolve', 'app', '1/R1/skip', '--yes')).toMatchObject({ code: 0 });
    await app.waitForCondition('Available', 'Relocated');
    await app.remove();
  });

  it('stays on the old primary after a failover until the user skips F9 [P18.2]', async ({ expect }) => {
    const app = await new TestApplication(env, 'typo').create(MISSPELLED);
    await app.waitForCondition('PeerReady', 'True');
    await app.waitForWriteOn('east');
    await app.failOver('west');
    await app.waitUntilWaitingAt('F1');
    await app.annotate('resolve', '1/F1/skip');
    await app.waitUntilWaitingAt('F9');
    expect(await app.waitForCondition('Stuck', 'NoClaimsProtected')).toContain('resolve app 2/F9/skip');
    expect(await app.decisions()).toEqual(['west', '(east)']);
    expect(await claimOn(env.east, app)).toBeDefined();
    await app.annotate('resolve', '2/F9/skip');
    await waitUntilGone(() => claimOn(env.east, app));
    await app.remove();
  });

  it('is avoided by finding the Placement inside a matrix generator [P1.6]', async ({ expect }) => {
    const place = { namespace: 'argocd', name: 'app' };
    const key = { ...DRPC, ...place };
    const application = sampleApplication('books');
    await createNamespace('argocd');
    await env.hub.create(
      buildApplicationSet(place, 'books', (own) => ({ matrix: { generators: [own, { list: {} }] } })),
    );
    await env.hub.create({ ...application, metadata: { ...application.metadata, ...place } });
    for (const object of sampleProtection(place)) await env.hub.create(object);
    await waitForReason(key, 'Protected', 'Protected');
    expect(await env.east.kube.get({ ...SIM_KINDS.vrg, ...place })).toBeUndefined();
    await env.hub.patch(key, { spec: { action: 'Relocate', preferredCluster: 'west' } }, { kind: 'merge' });
    await waitForReason(key, 'Available', 'Relocated');
    const image = (await env.east.images()).find((name) => name.includes('books.')) ?? '';
    const written = await env.east.written(image);
    expect(written).not.toEqual([]);
    expect(findLostLines(written, await env.west.lines(image))).toEqual([]);
  });

  it('is avoided by rejecting a templated destination, and the object can be deleted [P2.10]', async ({
    expect,
  }) => {
    const place = { namespace: 'argocd', name: 'templated' };
    const key = { ...DRPC, ...place };
    await createNamespace('argocd');
    await env.hub.create(buildApplicationSet(place, 'shop-{{.env}}'));
    for (const object of sampleProtection(place)) await env.hub.create(object);
    expect(await waitForReason(key, 'Available', 'ValidationFailed')).toContain('which is a template');
    await env.hub.delete(key);
    await waitUntilGone(() => env.hub.get(key));
  });

  it('is avoided by rejecting a move while a later ApplicationSet deploys elsewhere [P2.10] [P18.1]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'late').deploy();
    const { namespace } = app;
    expect((await app.get())?.status?.resourceConditions?.conditions).toContainEqual(
      expect.objectContaining({ type: 'HooksReady', status: 'Unknown' }),
    );
    await env.hub.create(buildApplicationSet({ namespace, name: 'app' }, 'elsewhere'));
    const { err } = await droverIn(
      env.dataDir,
      'placement',
      'relocate',
      'app',
      'west',
      '--yes',
      '-n',
      namespace,
    );
    expect(err).toMatch(/protected claims +data in namespace late-/);
    expect(await app.waitForCondition('Available', 'ValidationFailed')).toContain(
      `deploys to namespace "elsewhere", but the protected namespace is "${namespace}"`,
    );
    expect(await app.decisions()).toEqual(['east']);
    await env.hub.patch(
      { ...APPLICATION_SET, namespace, name: 'app' },
      { spec: { template: { spec: { destination: { namespace } } } } },
      { kind: 'merge' },
    );
    await app.waitUntilIdleOn('west');
    await app.remove();
  });
});

describe.concurrent('status names the cause and a remedy that works', TIMEOUT, () => {
  it('for a DRCluster without a ManagedCluster, and everything can be deleted [P14.2]', async ({
    expect,
  }) => {
    const north = await addCluster('north', { isImported: false });
    const cause = 'ManagedCluster north does not exist';
    expect(await waitForReason(north, 'Validated', 'ManagedClusterNotFound')).toContain(cause);
    const app = await new TestApplication(env, 'ghost').create({ spec: { drPolicyRef: { name: 'north' } } });
    await app.until((now) => findRamenCondition(now, 'Available')?.message?.includes(cause) === true);
    await app.remove();
    await env.hub.delete({ ...north, kind: 'DRPolicy' });
    await env.hub.delete(north);
    await waitUntilGone(() => env.hub.get(north));
  });

  it('for a write that keeps failing [P11.5]', async ({ expect }) => {
    const app = new TestApplication(env, 'hook');
    const repair = await breakWebhookFor(app.workKey('east').name);
    await app.create();
    expect(await app.waitForCondition('Stuck', 'ActivityFailing')).toMatch(
      /D2 create on east.*broken.example.com/,
    );
    await repair();
    expect(findRamenCondition(await app.waitUntilIdleOn('east'), 'Stuck')?.status).toBe('False');
    await app.remove();
  });

  it('for a write to a cluster whose namespace is gone from the hub, and deletion ends [P11.5]', async ({
    expect,
  }) => {
    const cluster = await addCluster('bare', { isImported: false });
    await env.hub.create({
      apiVersion: 'cluster.open-cluster-management.io/v1',
      kind: 'ManagedCluster',
      metadata: { name: 'bare' },
      spec: { hubAcceptsClient: true },
    });
    expect(await waitForReason(cluster, 'Validated', 'Rejected')).toContain('namespaces "bare" not found');
    await env.hub.delete({ ...cluster, kind: 'DRPolicy' });
    await env.hub.delete(cluster);
    await waitUntilGone(() => env.hub.get(cluster));
  });

  it('for a new object that still has the action of its predecessor [P13.4]', async ({ expect }) => {
    const app = await new TestApplication(env, 'again').create({
      spec: { action: 'Failover', failoverCluster: 'west' },
    });
    expect(await app.waitForCondition('Progressing', 'Paused')).toContain(
      'remove spec.action and set spec.preferredCluster to west',
    );
    expect(findRamenCondition(await app.get(), 'Available')?.status).toBe('False');
    await app.patch({ spec: { action: null, preferredCluster: 'west' } });
    await app.waitUntilIdleOn('west');
    await app.remove();
  });
});

it(
  'a fence goes to the Metro peer, although a Regional peer comes first by name [P23.1]',
  TIMEOUT,
  async ({ expect }) => {
    await addCluster('central', { isImported: true });
    const east = { ...DR_CLUSTER, name: 'east' };
    await env.hub.patch(east, { spec: { clusterFence: 'Fenced' } }, { kind: 'merge' });
    await waitForReason(east, 'Fenced', 'Fenced');
    const { items } = await env.hub.list<ManifestWork>(SIM_KINDS.work);
    expect(items.map(({ metadata }) => metadata.name).filter((name) => name.endsWith('-nf-mw'))).toEqual([
      'east-west-nf-mw',
    ]);
    await env.hub.patch(east, { spec: { clusterFence: 'Unfenced' } }, { kind: 'merge' });
    await waitForReason(east, 'Clean', 'Clean');
  },
);

it(
  'an abandoned cluster gives up a deleted placement when it returns, and the target keeps its data [P12.3]',
  TIMEOUT,
  async ({ expect }) => {
    const apps = await Promise.all([
      new TestApplication(env, 'late').deploy(),
      new TestApplication(env, 'early').deploy(),
    ]);
    const [late, early] = apps;
    await env.east.updateSettings({ partition: true });
    for (const app of apps) await app.failOver('west');
    for (const app of apps) await app.waitForCondition('Progressing', 'WaitingForOldHome');
    await early.annotate('abandon', 'east');
    await early.waitForEvent('DRPCAbandoned');
    for (const app of apps) await env.hub.delete(app.key);
    await late.annotate('abandon', 'east');
    await late.waitUntilDeleted();
    const claims = () => Promise.all(apps.map(async (app) => (await claimOn(env.west, app))?.metadata.uid));
    const before = await claims();
    await env.east.updateSettings({ partition: false });
    for (const app of apps) {
      await app.waitUntilDeleted();
      expect(await app.decisions()).toEqual(['west']);
      await waitUntilGone(() =>
        env.east.kube.get({ ...SIM_KINDS.deployment, namespace: app.namespace, name: 'app' }),
      );
      await waitUntilGone(() => claimOn(env.east, app));
      await app.waitForWriteOn('west');
    }
    expect(await claims()).toEqual(before);
  },
);
