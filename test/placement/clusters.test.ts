/** What the hub does for managed clusters: their configuration, Secrets, classes and fences. The tests build on each other. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { findRamenCondition } from '../../api/placement/control.js';
import { RAMEN_API, RAMEN_SETTINGS } from '../../api/placement/names.js';
import { findPeerClassWait, unlabelledStorageClasses } from '../../api/placement/policy.js';
import type { DRCluster, DRPolicy, ManifestWork } from '../../api/placement/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../kube/object.js';
import {
  REPLICATION_ID,
  SIM_CSI_DRIVER,
  SIM_METRO_CLASSES,
  STORAGE_ID,
} from '../../local/placement/classes.js';
import { SIM_KINDS, type SimSecret } from '../../local/placement/kinds.js';
import { poll } from '../support/poll.js';
import { startPlacementTestEnv, type PlacementTestEnv } from './support/environment.js';

let env: PlacementTestEnv;
let initialSettings: object;
beforeAll(async () => {
  env = await startPlacementTestEnv();
  initialSettings = await readSettings(env.hub, SETTINGS);
});
afterAll(() => env.close());

const TIMEOUT = { timeout: 400_000 };
const namespace = 'ramen-system';
const SETTINGS = { ...SIM_KINDS.configMap, namespace, name: RAMEN_SETTINGS.configMap };
const CLUSTER_SETTINGS = { ...SETTINGS, name: 'ramen-dr-cluster-operator-config' };
const AUTOMATION = {
  drClusterOperator: { deploymentAutomationEnabled: true, s3SecretDistributionEnabled: true },
  kubeObjectProtection: { veleroNamespaceName: 'velero' },
};
const clusterKey = (name: string) => ({ apiVersion: RAMEN_API, kind: 'DRCluster', name });
const policyKey = (name: string) => ({ apiVersion: RAMEN_API, kind: 'DRPolicy', name });
const secretKey = (name: string) => ({ ...SIM_KINDS.secret, namespace, name });
const [EAST, WEST, REGIONAL] = [clusterKey('east'), clusterKey('west'), policyKey('regional')];

const patch = (key: ObjectKey, changes: object, kube = env.hub) =>
  kube.patch(key, changes, { kind: 'merge' });
const waitFor = <T = KubeObject>(kube: KubeClient, key: ObjectKey, isDone = (found?: T): unknown => found) =>
  poll(() => kube.get<T>(key), isDone, env.timeoutMs);
const writeSettings = (text: string) => patch(SETTINGS, { data: { [RAMEN_SETTINGS.key]: text } });
const changeSettings = (changes: object) => writeSettings(stringify({ ...initialSettings, ...changes }));
const operatorWork = () =>
  env.hub.get<ManifestWork>({ ...SIM_KINDS.work, namespace: 'east', name: 'ramen-dr-cluster' });
/** A new view answers at once, while an old one takes up to 30 seconds to see a change. */
const refreshView = (cluster: string, name: string) =>
  env.hub.delete({ ...SIM_KINDS.view, namespace: cluster, name });
const reconcile = (key: ObjectKey) =>
  patch(key, { metadata: { annotations: { test: crypto.randomUUID() } } });

async function readSettings(kube: KubeClient, key: ObjectKey): Promise<Record<string, unknown>> {
  const found = await kube.get<{ data: Record<string, string> }>(key);
  return parse(found?.data[RAMEN_SETTINGS.key] ?? '{}') as Record<string, unknown>;
}

/** Waits until a condition has a reason at the object's generation. @returns its message */
async function waitForReason(key: ObjectKey, type: string, reason: string): Promise<string | undefined> {
  const found = await waitFor<DRCluster>(env.hub, key, (object) => {
    const condition = findRamenCondition(object, type);
    return condition?.reason === reason && condition.observedGeneration === object?.metadata.generation;
  });
  return findRamenCondition(found, type)?.message;
}

async function waitForClassView(cluster: string, name: string): Promise<void> {
  await refreshView(cluster, `${cluster}-drcconfig-mcv`);
  await waitFor(env.hub, { ...SIM_KINDS.view, namespace: cluster, name }, (view) => view?.['status']);
}

it(
  'discovers the peerClasses of a policy through DRClusterConfigs and views [P21.4] [P22.1] [P22.2]',
  TIMEOUT,
  async () => {
    await waitForReason(REGIONAL, 'PeerClassesDiscovered', 'Succeeded');
    expect((await env.west.kube.get({ ...SIM_KINDS.clusterConfig, name: 'west' }))?.['spec']).toEqual({
      clusterID: 'id-west',
      replicationSchedules: ['1m'],
    });
    const clusterIDs = ['id-east', 'id-west'];
    const block = {
      clusterIDs,
      storageID: ['storage-east', 'storage-west'],
      replicationID: 'replication-simulated',
    };
    expect((await env.hub.get<DRPolicy>(REGIONAL))?.status?.async?.peerClasses).toEqual([
      { clusterIDs, storageClassName: 'cephfs', storageID: ['files-east', 'files-west'] },
      { ...block, storageClassName: 'regional' },
      { ...block, storageClassName: 'regional-mode' },
    ]);
    expect(await waitForReason(policyKey('metro'), 'PeerClassesDiscovered', 'NoPeerClasses')).toContain(
      STORAGE_ID,
    );
    await waitForReason(EAST, 'Configured', 'Succeeded');
  },
);

it(
  'keeps the peerClasses while a view does not answer, and names a missing label [P22.4] [P22.5]',
  TIMEOUT,
  async () => {
    const before = (await env.hub.get<DRPolicy>(REGIONAL))?.status?.async;
    const storageClass = { ...SIM_KINDS.storageClass, name: 'regional-mode' };
    await env.west.updateSettings({ viewDead: true });
    await patch(storageClass, { metadata: { labels: { [REPLICATION_ID]: null } } }, env.west.kube);
    await refreshView('west', 'regional-mode-sc-mcv');
    expect(await waitForReason(REGIONAL, 'PeerClassesDiscovered', 'NoAnswer')).toContain(
      'west/regional-mode-sc-mcv',
    );
    const silent = (await env.hub.get<DRPolicy>(REGIONAL)) as DRPolicy;
    expect(silent.status?.async).toEqual(before);
    expect(findPeerClassWait(silent)).toBeUndefined();

    await env.west.updateSettings({ viewDead: false });
    expect(await waitForReason(REGIONAL, 'StorageClassesLabelled', 'ReplicationLabelMissing')).toContain(
      `on west, run \`kubectl label --overwrite storageclass regional-mode ${REPLICATION_ID}=replication-simulated\``,
    );
    expect(unlabelledStorageClasses((await env.hub.get<DRPolicy>(REGIONAL)) as DRPolicy)).toEqual([
      'regional-mode',
    ]);

    await patch(storageClass, { metadata: { labels: { [STORAGE_ID]: null } } }, env.west.kube);
    const listed = (config?: KubeObject) => JSON.stringify(config?.['status']);
    await waitFor(
      env.west.kube,
      { ...SIM_KINDS.clusterConfig, name: 'west' },
      (config) => !listed(config).includes('-mode'),
    );
    await refreshView('west', 'west-drcconfig-mcv');
    await waitFor(
      env.hub,
      { ...SIM_KINDS.view, namespace: 'west', name: 'regional-mode-sc-mcv' },
      (view) => !view,
    );
    await waitForReason(REGIONAL, 'StorageClassesLabelled', 'Succeeded');
    expect(await waitForReason(REGIONAL, 'PeerClassesDiscovered', 'Succeeded')).toContain(
      'regional-mode (west lacks it',
    );
    expect(unlabelledStorageClasses((await env.hub.get<DRPolicy>(REGIONAL)) as DRPolicy)).toEqual([]);
  },
);

it(
  "installs Ramen's operator, and delivers S3 Secrets once the hub has the CRDs [P21.1] [P21.2] [P21.5]",
  TIMEOUT,
  async () => {
    const crd = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      name: 'placementbindings.policy.open-cluster-management.io',
    };
    const { metadata, spec } = (await env.hub.get(crd)) as KubeObject;
    await env.hub.delete(crd);
    await waitFor(env.hub, crd, (found) => !found);
    await changeSettings({ ...AUTOMATION, unknownToDrover: { mode: 'fast' } });
    expect(await waitForReason(EAST, 'Configured', 'MissingCRD')).toContain('no CRD for PlacementBinding');
    await waitFor(env.east.kube, {
      ...SIM_KINDS.subscription,
      namespace,
      name: 'ramen-dr-cluster-subscription',
    });
    await waitFor(env.east.kube, CLUSTER_SETTINGS);
    expect(await readSettings(env.east.kube, CLUSTER_SETTINGS)).toMatchObject({
      unknownToDrover: { mode: 'fast' },
      leaderElection: { resourceName: 'dr-cluster.ramendr.openshift.io' },
    });
    const addOn = { apiVersion: 'addon.open-cluster-management.io/v1alpha1', kind: 'ManagedClusterAddOn' };
    expect(await env.hub.get({ ...addOn, namespace: 'east', name: 'volsync' })).toBeDefined();

    await env.hub.create({
      apiVersion: crd.apiVersion,
      kind: crd.kind,
      metadata: { name: metadata.name },
      spec,
    });
    for (const key of [EAST, WEST]) await waitForReason(key, 'Configured', 'Succeeded');
    const secret = await env.hub.get<SimSecret>(secretKey('s3-west'));
    expect(secret?.metadata.finalizers).toHaveLength(2);
    expect((await waitFor<SimSecret>(env.east.kube, secretKey('s3-west')))?.data).toEqual(secret?.data);
    const velero = await waitFor<SimSecret>(env.east.kube, { ...secretKey('vs3-west'), namespace: 'velero' });
    expect(Buffer.from(velero?.data?.['ramengenerated'] ?? '', 'base64').toString()).toBe(
      `[default]\n  aws_access_key_id = ${env.west.store.accessKey}\n  aws_secret_access_key = ${env.west.store.secretKey}\n`,
    );
    const written = JSON.stringify([
      await env.hub.list(SIM_KINDS.work),
      await env.hub.list(SIM_KINDS.policy),
    ]);
    for (const key of [env.west.store.secretKey, secret?.data?.['AWS_SECRET_ACCESS_KEY']])
      expect(written).not.toContain(key);

    for (const data of [{ AWS_SECRET_ACCESS_KEY: btoa('rotated') }, secret?.data]) {
      const { resourceVersion } = (await patch(secretKey('s3-west'), { data })).metadata;
      await reconcile(EAST);
      for (const name of ['s3-west', 'vs3-west'])
        await waitFor(env.hub, { ...SIM_KINDS.policy, namespace, name }, (policy) =>
          Object.values(policy?.metadata.annotations ?? {}).includes(resourceVersion ?? ''),
        );
      await waitFor<SimSecret>(
        env.east.kube,
        secretKey('s3-west'),
        (copy) => copy?.data?.['AWS_SECRET_ACCESS_KEY'] === data?.['AWS_SECRET_ACCESS_KEY'],
      );
    }
  },
);

it(
  'changes nothing while the settings are unreadable, or when they are as before [P21.3]',
  TIMEOUT,
  async () => {
    const kinds = [
      SIM_KINDS.work,
      SIM_KINDS.view,
      SIM_KINDS.policy,
      SIM_KINDS.placementRule,
      SIM_KINDS.binding,
    ];
    const snapshot = async () =>
      (await Promise.all(kinds.map((kind) => env.hub.list(kind))))
        .flatMap(({ items }) => items)
        .map(({ metadata: { name, uid, generation, annotations } }) => ({
          name,
          uid,
          generation,
          annotations,
        }));
    const before = await snapshot();
    await changeSettings({ drClusterOperator: { deploymentAutomationEnabled: 'true' } });
    for (const key of [EAST, WEST])
      expect(await waitForReason(key, 'Configured', 'SettingsUnreadable')).toContain(
        'drClusterOperator.deploymentAutomationEnabled must be true or false',
      );
    await changeSettings({ unknownToDrover: { mode: 'fast' }, ...AUTOMATION });
    for (const key of [EAST, WEST]) await waitForReason(key, 'Configured', 'Succeeded');
    expect(await snapshot()).toEqual(before);
  },
);

it(
  'rebuilds a lost ramen-dr-cluster whole, and keeps the operator when automation is turned off [P21.3]',
  TIMEOUT,
  async () => {
    const kindsOf = (work?: ManifestWork) => work?.spec.workload?.manifests?.map(({ kind }) => kind);
    const before = await operatorWork();
    const key = { ...SIM_KINDS.work, namespace: 'east', name: 'ramen-dr-cluster' };
    // As after a hub restore, the work is gone and its objects are still on the cluster.
    await patch(key, { spec: { deleteOption: { propagationPolicy: 'Orphan' } } });
    await env.hub.delete(key);
    const rebuilt = await waitFor<ManifestWork>(
      env.hub,
      key,
      (work) => work && work.metadata.uid !== before?.metadata.uid,
    );
    expect(rebuilt?.metadata.generation).toBe(1);
    expect(kindsOf(rebuilt)).toEqual(kindsOf(before));

    await changeSettings({});
    await waitFor(
      env.hub,
      { ...SIM_KINDS.placementRule, namespace, name: 'plrule-vs3-west' },
      (rule) => !rule,
    );
    await waitFor(env.hub, secretKey('s3-west'), (secret) => secret?.metadata.finalizers === undefined);
    expect((await operatorWork())?.spec).toEqual(rebuilt?.spec);
    expect(await env.east.kube.get(secretKey('s3-west'))).toBeDefined();
    await changeSettings(AUTOMATION);
  },
);

it(
  'fences with every class of the peer, and only with complete CIDRs [P23.2] [P23.3] [P23.4]',
  TIMEOUT,
  async () => {
    const fenceClass = (name: string, ids: string, more = {}) => ({
      ...SIM_KINDS.fenceClass,
      metadata: { name, annotations: { [STORAGE_ID]: ids, ...more } },
      spec: { provisioner: SIM_CSI_DRIVER, parameters: {} },
    });
    for (const site of [env.east, env.west])
      for (const each of SIM_METRO_CLASSES) await site.kube.create(each);
    await env.west.kube.create(fenceClass('second', 'other,storage-shared'));
    await env.west.kube.create(fenceClass('unrelated', 'other'));
    await env.east.kube.create(
      fenceClass('clients', 'storage-shared', { 'simulator.drover.dev/cidrs': '127.3.0.7/32' }),
    );
    for (const [site, last] of [
      [env.east, '127.3.0.7'],
      [env.west, 'unrelated'],
    ] as const) {
      const config = { ...SIM_KINDS.clusterConfig, name: site.name };
      await waitFor(site.kube, config, (found) => JSON.stringify(found?.['status']).includes(last));
      await waitForClassView(site.name, 'metro-sc-mcv');
    }
    await waitForReason(policyKey('metro'), 'PeerClassesDiscovered', 'Succeeded');
    expect((await env.hub.get<DRPolicy>(policyKey('metro')))?.status?.sync?.peerClasses).toEqual([
      { clusterIDs: ['id-east', 'id-west'], storageClassName: 'metro', storageID: ['storage-shared'] },
    ]);
    expect((await env.hub.get<DRPolicy>(REGIONAL))?.status?.sync).toEqual({});

    const fences = async () => (await env.west.kube.list(SIM_KINDS.fence)).items;
    await patch(EAST, { spec: { clusterFence: 'Fenced', cidrs: ['127.1.0.0'] } });
    expect(await waitForReason(EAST, 'CIDRsValidated', 'InvalidCIDRsFormat')).toContain('"127.1.0.0"');
    await patch(EAST, { spec: { cidrs: ['127.1.0.0/16'] } });
    expect(await waitForReason(EAST, 'Fenced', 'FenceError')).toContain('"127.3.0.7/32"');
    await waitForReason(EAST, 'Validated', 'ValidationFailed');
    expect(await fences()).toEqual([]);

    const cidrs = ['127.1.0.0/16', '127.3.0.0/24'];
    await patch(EAST, { spec: { cidrs } });
    await waitForReason(EAST, 'Fenced', 'Fenced');
    expect(await fences()).toMatchObject(
      ['rbd', 'second'].map((name) => ({
        metadata: { name: `network-fence-${name}-east` },
        spec: { networkFenceClassName: name, fenceState: 'Fenced', cidrs },
        status: { result: 'Succeeded' },
      })),
    );

    // The fences are found by their manifests, although no policy names the peer as Metro any more.
    await env.hub.delete(policyKey('metro'));
    await patch(EAST, { spec: { clusterFence: 'Unfenced' } });
    await waitForReason(EAST, 'Clean', 'Clean');
    expect(await fences()).toEqual([]);
  },
);

it(
  'withdraws the Secrets with the last policy, and removes ramen-dr-cluster last [P21.6]',
  TIMEOUT,
  async () => {
    await env.hub.delete(WEST);
    expect(await waitForReason(WEST, 'Configured', 'Deleting')).toContain('waits for DRPolicy regional');
    await env.hub.delete(REGIONAL);
    await waitFor(env.hub, WEST, (found) => !found);
    await poll(
      () => env.hub.list(SIM_KINDS.placementRule, { namespace }),
      ({ items }) => items.length === 0,
      env.timeoutMs,
    );
    expect((await env.hub.list(SIM_KINDS.policy, { namespace })).items).toEqual([]);
    expect((await env.hub.get(secretKey('s3-east')))?.metadata.finalizers).toBeUndefined();
    expect((await env.hub.list(SIM_KINDS.view, { namespace: 'west' })).items).toEqual([]);
    const removals = () =>
      env.history.versions
        .filter((version) => version.resource === 'manifestworks' && version.namespace === 'west')
        .filter(
          ({ name, object }) => !name.endsWith('-nf-mw') && (!object || object.metadata.deletionTimestamp),
        )
        .map(({ name, object }) => `${name} ${object ? 'terminating' : 'gone'}`);
    await poll(removals, (all) => all.includes('ramen-dr-cluster gone'), env.timeoutMs);
    expect([...new Set(removals())]).toEqual([
      'drcconfig-mw terminating',
      'drcconfig-mw gone',
      'ramen-dr-cluster terminating',
      'ramen-dr-cluster gone',
    ]);
    const kept = await env.west.kube.get({ ...SIM_KINDS.namespace, name: namespace });
    expect([kept?.metadata.name, kept?.metadata.deletionTimestamp]).toEqual([namespace, undefined]);
  },
);
