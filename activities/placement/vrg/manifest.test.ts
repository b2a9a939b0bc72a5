import { UNLABELLED_CLASSES_ANNOTATION, isMetro } from '../../../api/placement/policy.js';
import { describe, expect, it } from 'vitest';
import type {
  DRPlacementControl,
  DRPolicy,
  PeerClass,
  VolumeReplicationGroup,
} from '../../../api/placement/types.js';
import type { VrgWant } from '../../../workflows/placement/contract/observation.js';
import { EMPTY_CLASS_SELECTORS, buildVrg } from './manifest.js';
import type { VrgManifestSources } from './sources.js';

const OWN = 'drplacementcontrol.ramendr.openshift.io';
const drpc: DRPlacementControl = {
  metadata: {
    name: 'shop',
    namespace: 'apps',
    uid: 'drpc-uid',
    annotations: { [`${OWN}/is-cg-enabled`]: 'true', [`${OWN}/last-action`]: 'Failover' },
  },
  spec: {
    placementRef: { name: 'shop' },
    drPolicyRef: { name: 'policy' },
    pvcSelector: { matchLabels: { app: 'shop' } },
    protectedNamespaces: ['shop-data'],
    kubeObjectProtection: { captureInterval: '5m' },
  },
};
const peerClass = (storageClassName: string, replicationID = 'r1'): PeerClass => ({
  storageClassName,
  replicationID,
  clusterIDs: ['e', 'w'],
});
const policy = (classes: PeerClass[] = [peerClass('rbd')]): DRPolicy => ({
  metadata: { name: 'policy' },
  spec: { schedulingInterval: '5m', drClusters: ['east', 'west'] },
  status: { async: { peerClasses: classes } },
});
const drCluster = (name: string, s3ProfileName: string, deletionTimestamp?: string) => ({
  metadata: { name, ...(deletionTimestamp !== undefined && { deletionTimestamp }) },
  spec: { s3ProfileName },
});
const sources = (more: Partial<VrgManifestSources> = {}): VrgManifestSources => ({
  drpc,
  vrgNamespace: 'shop-ns',
  cluster: 'west',
  policy: policy(),
  drClusters: [drCluster('west', 's3-w'), drCluster('east', 's3-e')],
  ...more,
});
const want = (more: Partial<VrgWant> = {}): VrgWant => ({
  replicationState: 'primary',
  prepareForFinalSync: false,
  runFinalSync: false,
  dryRun: false,
  ...more,
});
function built(from: VrgManifestSources, wanted = want()): VolumeReplicationGroup {
  const result = buildVrg(from, wanted, '1.2.3');
  if (result.kind !== 'built') throw new Error(result.message);
  return result.vrg;
}
const classesOf = ({ spec }: VolumeReplicationGroup): unknown => spec.async?.peerClasses;
const manifest = (replicationState: string, peerClasses: PeerClass[]): VolumeReplicationGroup => ({
  metadata: { name: 'shop' },
  spec: {
    pvcSelector: {},
    replicationState,
    s3Profiles: ['old'],
    async: { schedulingInterval: '1h', peerClasses },
  },
});

const using = (...classes: string[]): VolumeReplicationGroup => ({
  ...manifest('primary', []),
  status: { protectedPVCs: classes.map((storageClassName) => ({ storageClassName })) },
});

describe('the VRG manifest', () => {
  it('has the fields that Ramen writes, plus the token [P1.5] [P3.2]', () => {
    expect(built(sources(), want({ action: 'Failover' }))).toEqual({
      apiVersion: 'ramendr.openshift.io/v1alpha1',
      kind: 'VolumeReplicationGroup',
      metadata: {
        name: 'shop',
        namespace: 'shop-ns',
        labels: { 'ramendr.openshift.io/created-by-ramen': 'true' },
        annotations: {
          [`${OWN}/destination-cluster`]: 'west',
          [`${OWN}/drpc-uid`]: 'drpc-uid',
          [`${OWN}/is-cg-enabled`]: 'true',
          'dr.bkbcs.tencent.com/token': '1.2.3',
        },
      },
      spec: {
        pvcSelector: { matchLabels: { app: 'shop' } },
        replicationState: 'primary',
        s3Profiles: ['s3-e', 's3-w'],
        async: { ...EMPTY_CLASS_SELECTORS, schedulingInterval: '5m', peerClasses: [peerClass('rbd')] },
        volSync: {},
        action: 'Failover',
        kubeObjectProtection: { captureInterval: '5m' },
        protectedNamespaces: ['shop-data'],
      },
    });
  });

  it('keeps the action and the test annotation unless a step changes them [P4.4]', () => {
    const before = manifest('secondary', []);
    before.spec.action = 'Relocate';
    before.metadata.annotations = { [`${OWN}/test-failover-dryrun`]: 'false' };
    expect(built(sources({ before })).spec.action).toBe('Relocate');
    expect(built(sources({ before })).metadata.annotations).toMatchObject(before.metadata.annotations);
    expect(built(sources({ before }), want({ action: '' })).spec.action).toBeUndefined();
    expect(built(sources({ before }), want({ test: 'true' })).metadata.annotations).toMatchObject({
      [`${OWN}/test-failover-dryrun`]: 'true',
    });
  });

  it('omits the S3 profile of a cluster that is being deleted [P14.2]', () => {
    const drClusters = [drCluster('west', 's3-w'), drCluster('east', 's3-e', '2026-01-01T00:00:00Z')];
    expect(built(sources({ drClusters })).spec.s3Profiles).toEqual(['s3-w']);
  });

  it('keeps every peerClass of a primary, and adds only those that its volumes use [P14.1]', () => {
    const before = manifest('primary', [peerClass('gone', 'r9'), peerClass('rbd')]);
    const refreshed = { ...peerClass('rbd'), storageID: ['new'] };
    const offered = policy([refreshed, peerClass('cephfs'), peerClass('unused')]);
    const vrg = built(sources({ before, policy: offered, live: using('rbd', 'cephfs') }));
    expect(classesOf(vrg)).toEqual([
      peerClass('gone', 'r9'),
      { ...refreshed, grouping: true },
      peerClass('cephfs'),
    ]);
  });

  it.each([{ grouping: true }, { offloaded: true }, { global: true }, { replicationID: '' }])(
    'does not change how a class is replicated when the policy reports %j [P18.4]',
    (change) => {
      const before = manifest('primary', [peerClass('rbd')]);
      const offered = policy([{ ...peerClass('rbd'), ...change }]);
      expect(classesOf(built(sources({ before, policy: offered, live: using('rbd') })))).toEqual([
        peerClass('rbd'),
      ]);
    },
  );

  it('adds no unlabelled class, and no first class unless every claim keeps its method [P22.5]', () => {
    const offered = policy([peerClass('rbd'), peerClass('bare')]);
    offered.metadata.annotations = { [UNLABELLED_CLASSES_ANNOTATION]: 'bare' };
    const classesAfter = (existing: PeerClass[], live: VolumeReplicationGroup): unknown =>
      classesOf(built(sources({ before: manifest('primary', existing), policy: offered, live })));
    expect(classesAfter([peerClass('old')], using('rbd', 'bare'))).toEqual([
      peerClass('old'),
      peerClass('rbd'),
    ]);
    expect(classesAfter([], using('rbd', 'bare'))).toEqual([]);
    expect(classesAfter([], using('rbd'))).toEqual([peerClass('rbd')]);
    const copied = {
      ...using(),
      status: { protectedPVCs: [{ storageClassName: 'rbd', protectedByVolSync: true }] },
    };
    expect(classesAfter([], copied)).toEqual([]);
  });

  it('keeps the fields that Drover does not compute [P18.8]', () => {
    const before = manifest('primary', []);
    Object.assign(before.spec, { future: 1, runFinalSync: true, async: { later: 2 }, volSync: { other: 3 } });
    const { spec } = built(sources({ before }));
    expect(spec).toMatchObject({ future: 1, async: { later: 2 }, volSync: { other: 3 } });
    expect(spec.runFinalSync).toBeUndefined();
  });

  it('gives a secondary the peerClasses of the primary [P14.1]', () => {
    const peer = manifest('primary', [peerClass('rbd')]);
    const before = manifest('secondary', [peerClass('old')]);
    const from = sources({ before, peer, policy: policy([peerClass('rbd'), peerClass('new')]) });
    expect(classesOf(built(from, want({ replicationState: 'secondary' })))).toEqual([peerClass('rbd')]);
  });

  it('keeps the settings of a deleted policy, and is invalid with neither a policy nor a previous manifest [P2.2]', () => {
    const before = manifest('secondary', [peerClass('rbd')]);
    expect(built(sources({ before, policy: undefined })).spec.async).toEqual(before.spec.async);
    const { kind } = buildVrg(sources({ policy: undefined }), want(), '1.2.3');
    expect(kind).toBe('invalid');
  });
});

describe('a DRPolicy', () => {
  it.each<[boolean, string | undefined, PeerClass[], PeerClass[]]>([
    [true, undefined, [], []],
    [true, '0m', [], []],
    [false, '5m', [], []],
    [true, '5m', [], [peerClass('rbd')]],
    [false, undefined, [peerClass('rbd')], []],
  ])('has isMetro %j with interval %j [P14.1]', (metro, schedulingInterval, regional, sync) => {
    const it: DRPolicy = {
      metadata: { name: 'policy' },
      spec: { drClusters: [], ...(schedulingInterval !== undefined && { schedulingInterval }) },
      status: { async: { peerClasses: regional }, sync: { peerClasses: sync } },
    };
    expect(isMetro(it)).toBe(metro);
  });
});
