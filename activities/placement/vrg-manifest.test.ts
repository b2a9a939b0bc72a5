import { isMetro } from '../../api/placement/policy.js';
import { describe, expect, it } from 'vitest';
import type {
  DRPlacementControl,
  DRPolicy,
  PeerClass,
  VolumeReplicationGroup,
} from '../../api/placement/types.js';
import type { VrgWant } from '../../workflows/placement/contract-activities.js';
import { buildVrg, type VrgManifestSources } from './vrg-manifest.js';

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
  usedClasses: [],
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
        async: { schedulingInterval: '5m', peerClasses: [peerClass('rbd')] },
        volSync: { disabled: true },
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
    const refreshed = { ...peerClass('rbd'), grouping: true };
    const offered = policy([refreshed, peerClass('cephfs'), peerClass('unused')]);
    const vrg = built(sources({ before, policy: offered, usedClasses: ['cephfs'] }));
    expect(classesOf(vrg)).toEqual([peerClass('gone', 'r9'), refreshed, peerClass('cephfs')]);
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

it.each(['rdSpec', 'rsSpec'])('a manifest with volSync.%s is never rewritten [P18.3]', (field) => {
  const before = built(sources(), want({ replicationState: 'secondary' }));
  before.spec.volSync = { [field]: [{ protectedPVC: { name: 'files' } }] };
  expect(buildVrg(sources({ before }), want(), '1.2.4')).toMatchObject({
    kind: 'invalid',
    message: expect.stringContaining(`spec.volSync.${field}`),
  });
});
