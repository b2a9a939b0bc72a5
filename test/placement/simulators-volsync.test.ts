/** Tests the simulated VolSync, and the agents that react to the hub's configuration, without Drover. */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { KubeObject } from '../../kube/object.js';
import { SIM_METRO_CLASSES, SIM_VOLSYNC_CLASS } from '../../local/placement/classes.js';
import {
  findSimCondition,
  SIM_KINDS,
  type SimVolSyncEntry,
  type SimVrg,
} from '../../local/placement/kinds.js';
import { sampleApplication } from '../../local/placement/sample.js';
import { poll } from '../support/poll.js';
import { findLostLines, type PlacementTestEnv, type TestSite } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';
import {
  createManualApplication,
  isVrgProtected,
  isVrgReady,
  isVrgSecondary,
  type ManualApplication,
  type ManualVrgSpec,
} from './support/manual-application.js';

const MERGE = { kind: 'merge' } as const;
const PRIMARY = { replicationState: 'primary' } as const;
const SECONDARY = { replicationState: 'secondary' } as const;

let env: PlacementTestEnv;
let app: ManualApplication;
let image: string;
/** The `rdSpec` for the application's claim. */
let rdSpec: SimVolSyncEntry[];
beforeAll(async () => {
  env = await sharedPlacementEnv();
});
afterEach(async () => {
  await app.close();
  await env.reset();
});

/** Writes a manifest and waits until the operator has reconciled exactly that. */
async function apply(site: TestSite, desired: ManualVrgSpec, volSync: object = {}): Promise<SimVrg> {
  const manifest = { ...desired, volSync };
  await app.applyVrg(site, manifest);
  return app.until(
    site,
    ({ metadata, spec, status }) =>
      status?.observedGeneration === metadata.generation &&
      Object.keys(spec.volSync ?? {}).join() === Object.keys(volSync).join(),
  );
}

/** Delivers the key to both clusters as Ramen's hub does. */
async function deliverKey(): Promise<void> {
  const namespace = app.name;
  const metadata = { namespace, name: `${namespace}-vs-secret` };
  const data = { 'psk.txt': `{{hub fromSecret "${namespace}" "key" "psk.txt" hub}}` };
  const template = { complianceType: 'musthave', objectDefinition: { ...SIM_KINDS.secret, metadata, data } };
  const objectDefinition = { spec: { remediationAction: 'enforce', 'object-templates': [template] } };
  for (const object of [
    {
      ...SIM_KINDS.secret,
      metadata: { namespace, name: 'key' },
      stringData: { 'psk.txt': 'volsyncramen:00' },
    },
    { ...SIM_KINDS.policy, metadata, spec: { 'policy-templates': [{ objectDefinition }] } },
    { ...SIM_KINDS.placementRule, metadata, spec: { clusters: [{ name: 'east' }, { name: 'west' }] } },
    {
      ...SIM_KINDS.binding,
      metadata,
      placementRef: { kind: 'PlacementRule', name: metadata.name },
      subjects: [{ kind: 'Policy', name: metadata.name }],
    },
  ])
    await env.hub.create(object);
}

/** Runs the application on east, and lists its claim on west. The key is still missing. */
async function deployWithoutKey(prefix: string): Promise<SimVrg> {
  app = await createManualApplication(env, prefix);
  image = `${app.name}.data.volsync`;
  const key = { ...SIM_KINDS.configMap, namespace: app.name, name: 'app' };
  await env.hub.patch(key, { data: sampleApplication(app.name, SIM_VOLSYNC_CLASS)['data'] }, MERGE);
  await apply(env.east, PRIMARY);
  await app.place('east');
  const primary = await app.until(env.east, ({ status }) => status?.protectedPVCs?.length === 1);
  rdSpec = (primary.status?.protectedPVCs ?? []).map(({ conditions: _, ...protectedPVC }) => ({
    protectedPVC,
  }));
  await apply(env.west, SECONDARY, { rdSpec });
  return primary;
}

const waitForSnapshot = (): Promise<string[]> =>
  poll(
    () => env.west.snapshot(app.name, 'data'),
    (lines) => lines.length >= 15,
  );

async function deploy(prefix: string): Promise<void> {
  await deployWithoutKey(prefix);
  await deliverKey();
  await waitForSnapshot();
}

/** Interrupts syncs until west's volume lacks lines of its snapshot, and then stops them. @returns the snapshot */
async function tearReplica(): Promise<string[]> {
  const { east, west } = env;
  // Half of a volume that kept growing quickly would soon hold the whole snapshot.
  await east.updateSettings({ timeScale: 1 / 200, write: 2000 });
  await west.updateSettings({ syncInterrupted: true });
  const snapshot = await west.snapshot(app.name, 'data');
  await poll(
    () => west.lines(image),
    (lines) => lines.length < snapshot.length,
  );
  await west.updateSettings({ storagePartition: true });
  return snapshot;
}

/** Places the application on a cluster and waits until it writes there. @returns the volume's lines */
async function runOn(site: TestSite, ...retained: TestSite['name'][]): Promise<string[]> {
  await app.until(site, isVrgReady);
  await app.place(site.name, ...retained);
  return poll(
    () => site.lines(image),
    (lines) => lines.at(-1)?.includes(` ${site.name} `),
  );
}

async function runFinalSync(): Promise<void> {
  await apply(env.east, { ...PRIMARY, prepareForFinalSync: true });
  await app.place();
  await apply(env.east, { ...PRIMARY, runFinalSync: true });
  await app.until(env.east, ({ status }) => status?.finalSyncComplete === true);
}

it('syncs once a Policy has delivered the key, and relocates without data loss [P24.1] [P24.2] [P24.3]', async () => {
  const { east, west } = env;
  const waiting = await deployWithoutKey('files');
  expect(findSimCondition(waiting.status?.conditions, 'DataReady')?.status).toBe('False');
  expect(await app.claim(west)).toBeUndefined();
  expect(waiting.spec.async).toMatchObject({ replicationClassSelector: {} });
  expect(waiting.status?.conditions).toHaveLength(8);
  await deliverKey();
  await app.until(east, (vrg) => isVrgReady(vrg) && isVrgProtected(vrg));
  await runFinalSync();
  await apply(east, { ...SECONDARY, action: 'Relocate' });
  await app.until(east, isVrgSecondary);
  await apply(west, { ...PRIMARY, action: 'Relocate' }, { rdSpec });
  const lines = await runOn(west);
  expect(findLostLines(await east.written(image), lines)).toEqual([]);
  await apply(west, { ...PRIMARY, action: 'Relocate' });
  await apply(east, { ...SECONDARY, action: 'Relocate' }, { rdSpec });
  await poll(
    () => east.snapshot(app.name, 'data'),
    (snapshot) => findLostLines(lines, snapshot).length === 0,
  );
});

describe('a failover after an interrupted sync', () => {
  it('restores the snapshot if rdSpec is kept [P24.2]', async () => {
    await deploy('kept');
    const snapshot = await tearReplica();
    await apply(env.west, { ...PRIMARY, action: 'Failover' }, { rdSpec });
    expect(findLostLines(snapshot, await runOn(env.west, 'east'))).toEqual([]);
  });

  it('starts on half a volume if rdSpec is dropped [P24.2] [P19.7]', async () => {
    await deploy('dropped');
    const snapshot = await tearReplica();
    await apply(env.west, { ...PRIMARY, action: 'Failover' });
    expect(findLostLines(snapshot, await runOn(env.west, 'east'))).not.toEqual([]);
  });
});

describe('VolSync', () => {
  it('cannot restore a claim that has never synced [P24.2] [P19.9]', async () => {
    await deployWithoutKey('never');
    const vrg = await apply(env.west, { ...PRIMARY, action: 'Failover' }, { rdSpec });
    expect(isVrgReady(vrg)).toBe(false);
    expect(vrg.status?.protectedPVCs).toMatchObject([
      { conditions: [{ type: 'PVsRestored', status: 'False' }] },
    ]);
  });

  it('deletes the replica when its entry is removed [P24.2] [P19.5]', async () => {
    await deploy('removed');
    await apply(env.west, SECONDARY);
    await poll(
      () => env.west.lines(image),
      (lines) => lines.length === 0,
    );
    expect(await env.west.snapshot(app.name, 'data')).toEqual([]);
  });

  it('sends nothing at demotion, and still reports DataProtected [P24.2] [P19.10]', async () => {
    const { east, west } = env;
    await deploy('unsent');
    await apply(east, { ...PRIMARY, prepareForFinalSync: true });
    const { length } = await east.written(image);
    await poll(
      () => east.written(image),
      (lines) => lines.length > length,
    );
    await app.place();
    await apply(east, { ...SECONDARY, action: 'Relocate' });
    await app.until(east, (vrg) => isVrgSecondary(vrg) && isVrgProtected(vrg));
    await apply(west, { ...PRIMARY, action: 'Relocate' }, { rdSpec });
    const lines = await runOn(west);
    expect(findLostLines(await east.written(image), lines)).not.toEqual([]);
  });

  it('leaves no data on the source after the final sync [P24.2] [P19.11]', async () => {
    const { east } = env;
    await deploy('back');
    await runFinalSync();
    const written = await east.written(image);
    await poll(
      () => east.lines(image),
      (lines) => lines.length === 0,
    );
    await apply(east, PRIMARY);
    expect(findLostLines(written, await runOn(east))).toEqual(written);
  });

  it("needs the destination's address without Submariner [P24.2] [P19.6]", async () => {
    const { east, west } = env;
    await deployWithoutKey('address');
    const annotations = { 'drplacementcontrol.ramendr.openshift.io/is-submariner-enabled': 'false' };
    const key = { ...SIM_KINDS.vrg, namespace: app.name, name: app.name };
    for (const { kube } of [east, west]) await kube.patch(key, { metadata: { annotations } }, MERGE);
    await deliverKey();
    const { status } = await app.until(west, (vrg) => vrg.status?.rdInfo !== undefined);
    expect(await west.snapshot(app.name, 'data')).toEqual([]);
    await apply(east, PRIMARY, { rsSpec: status?.rdInfo });
    await waitForSnapshot();
  });
});

it('deploys an application to the clusters of a PlacementRule [P24.3]', async () => {
  app = await createManualApplication(env, 'rule');
  const metadata = { namespace: app.name, name: 'app' };
  await env.hub.create({ ...SIM_KINDS.placementRule, metadata, spec: { schedulerName: 'ramen' } });
  const status = { decisions: [{ clusterName: 'west', clusterNamespace: 'west' }] };
  await env.hub.patch(
    { ...SIM_KINDS.placementRule, ...metadata },
    { status },
    { ...MERGE, subresource: 'status' },
  );
  await poll(() => app.claim(env.west));
  expect(await app.claim(env.east)).toBeUndefined();
});

it('lists labeled classes, and loses the operator with its Subscription [P24.3] [P21.3]', async () => {
  const { east, hub } = env;
  app = await createManualApplication(env, 'operator');
  const config = { ...SIM_KINDS.clusterConfig, metadata: { name: app.name }, spec: { clusterID: 'id-east' } };
  const namespace = { ...SIM_KINDS.namespace, metadata: { name: `${app.name}-system` } };
  const place = { namespace: namespace.metadata.name, name: 'ramen-dr-cluster-subscription' };
  const subscription = { ...SIM_KINDS.subscription, metadata: place };
  const work = { namespace: 'east', name: app.name };
  const specOf = (...manifests: KubeObject[]) => ({
    workload: { manifests: [namespace, config, ...manifests] },
  });
  const getSubscription = () => east.kube.get({ ...SIM_KINDS.subscription, ...place });
  const readStatus = async () =>
    (
      await east.kube.get<{ status?: Record<string, unknown> }>({
        ...SIM_KINDS.clusterConfig,
        name: app.name,
      })
    )?.status;
  await hub.create({ ...SIM_KINDS.work, metadata: work, spec: specOf(subscription) });
  await poll(getSubscription);
  expect(await poll(readStatus)).toMatchObject({
    storageClasses: ['cephfs', 'regional', 'regional-mode'],
    volumeReplicationClasses: ['rbd-1m', 'rbd-5m'],
    volumeSnapshotClasses: ['cephfs'],
  });

  await hub.patch({ ...SIM_KINDS.work, ...work }, { spec: specOf() }, MERGE);
  await poll(getSubscription, (found) => found === undefined);
  for (const object of SIM_METRO_CLASSES) await east.kube.create(object);
  // The work agent keeps running, so its next write shows that the operator has had its turn.
  const marker = { ...SIM_KINDS.configMap, metadata: { ...place, name: 'marker' } };
  await hub.patch({ ...SIM_KINDS.work, ...work }, { spec: specOf(marker) }, MERGE);
  await poll(() => east.kube.get({ ...SIM_KINDS.configMap, ...marker.metadata }));
  expect(await readStatus()).not.toHaveProperty('networkFenceClasses');

  await hub.patch({ ...SIM_KINDS.work, ...work }, { spec: specOf(subscription) }, MERGE);
  await poll(readStatus, (status) => status?.['networkFenceClasses'] !== undefined);
});
