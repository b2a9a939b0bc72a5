import { describe, expect, it } from 'vitest';
import {
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_API,
  RAMEN_LABELS,
} from '../../../api/placement/names.js';
import type { DRPolicy, VolumeReplicationGroup, VrgSpec, VrgStatus } from '../../../api/placement/types.js';
import { volSyncDeliveryNames } from './volsync-key.js';
import { addVolSyncEntries, removeVolSyncDestinations } from './volsync-spec.js';
import { isVrgManifestCurrent, vrgWantOf } from './current.js';
import { EMPTY_CLASS_SELECTORS, buildVrg } from './manifest.js';
import type { VrgManifestSources } from './sources.js';

const CLAIM = { namespace: 'shop', name: 'files', protectedByVolSync: true, storageClassName: 'cephfs' };
const RD_SPEC = [{ protectedPVC: CLAIM }];
const peerClasses = [{ storageClassName: 'cephfs', clusterIDs: ['e', 'w'], storageID: ['fs-e', 'fs-w'] }];
const SETTINGS = { volSyncDisabled: false, multiNamespaceVolSync: false, opsNamespace: 'ops' };
const policy: DRPolicy = {
  metadata: { name: 'policy' },
  spec: { schedulingInterval: '1m', drClusters: ['east', 'west'] },
  status: { async: { peerClasses: [...peerClasses, { storageClassName: 'unused' }] } },
};

/** A manifest as Ramen's hub operator writes it. */
const manifest = (
  replicationState: string,
  spec: Partial<VrgSpec> = {},
  status?: VrgStatus,
): VolumeReplicationGroup => ({
  apiVersion: RAMEN_API,
  kind: 'VolumeReplicationGroup',
  metadata: {
    name: 'app',
    namespace: 'shop',
    labels: { [RAMEN_LABELS.createdByRamen]: 'true' },
    annotations: {
      [RAMEN_ANNOTATIONS.destinationCluster]: 'west',
      [RAMEN_ANNOTATIONS.drpcUid]: 'uid',
      [RAMEN_ANNOTATIONS.submariner]: '',
    },
  },
  spec: {
    action: 'Relocate',
    async: { ...EMPTY_CLASS_SELECTORS, schedulingInterval: '1m', peerClasses },
    pvcSelector: {},
    replicationState,
    s3Profiles: ['s3'],
    volSync: {},
    ...spec,
  },
  status,
});
const primary = manifest(
  'primary',
  {},
  { protectedPVCs: [{ ...CLAIM, conditions: [], lastSyncTime: 'now', lastSyncBytes: 1 }] },
);
const secondary = manifest('secondary', { volSync: { rdSpec: RD_SPEC } });

const sources = (more: Partial<VrgManifestSources> = {}, namespace = 'shop'): VrgManifestSources => ({
  drpc: {
    metadata: { name: 'app', namespace, uid: 'uid' },
    spec: { placementRef: {}, drPolicyRef: {}, pvcSelector: {} },
  },
  vrgNamespace: 'shop',
  cluster: 'west',
  policy,
  drClusters: [{ metadata: { name: 'west' }, spec: { s3ProfileName: 's3' } }],
  settings: SETTINGS,
  ...more,
});
function volSyncOf(from: VrgManifestSources, like = primary): VrgSpec['volSync'] {
  const built = buildVrg(from, vrgWantOf(like), '1.1.1');
  return built.kind === 'built' ? built.vrg.spec.volSync : undefined;
}

describe('spec.volSync', () => {
  it('is disabled for Metro and by the settings, and unreadable settings change nothing [P19.1]', () => {
    const disabled = manifest('primary', { volSync: { disabled: true } });
    const cases = [
      sources(),
      sources({ policy: { ...policy, spec: { drClusters: [] }, status: {} } }),
      sources({ settings: { ...SETTINGS, volSyncDisabled: true } }),
      sources({}, 'ops'),
      sources({ settings: { ...SETTINGS, multiNamespaceVolSync: true } }, 'ops'),
      sources({ settings: undefined, before: disabled }),
      sources({ settings: undefined, before: primary }),
    ];
    expect(cases.map((each) => volSyncOf(each)?.disabled === true)).toEqual([
      false,
      true,
      true,
      true,
      false,
      true,
      false,
    ]);
  });

  it("has the DRPlacementControl's moverConfig [P19.1]", () => {
    const from = sources();
    from.drpc.spec.volSyncSpec = { moverConfig: [{ pvcName: 'files' }] };
    expect(volSyncOf(from, secondary)).toEqual(from.drpc.spec.volSyncSpec);
  });

  it('keeps rdSpec in a promotion, even if only the cluster still has it [P19.7] [P19.14]', () => {
    for (const known of [{ before: secondary }, { live: secondary }])
      expect(volSyncOf(sources(known))).toEqual({ rdSpec: RD_SPEC });
  });

  it('gains a destination for each claim, and loses one only on request [P19.4] [P19.5]', () => {
    expect(addVolSyncEntries(manifest('secondary'), primary)).toEqual(secondary);
    expect(addVolSyncEntries(secondary, manifest('primary'))).toBe(secondary);
    expect(removeVolSyncDestinations(secondary, ['shop/files']).spec.volSync).toStrictEqual({});
  });

  it('gains nothing from a test copy [P19.12]', () => {
    const empty = manifest('secondary');
    expect(addVolSyncEntries(empty, { ...primary, spec: { ...primary.spec, dryRun: true } })).toBe(empty);
  });

  it('has the addresses of the destinations only without Submariner, and only as primary [P19.6]', () => {
    const peer = manifest(
      'secondary',
      {},
      { rdInfo: [{ protectedPVC: CLAIM, rsyncTLS: { address: 'west.example' } }] },
    );
    expect(addVolSyncEntries(primary, peer)).toBe(primary);
    const annotations = { [RAMEN_ANNOTATIONS.submariner]: 'false' };
    const before = addVolSyncEntries({ ...primary, metadata: { name: 'app', annotations } }, peer);
    const rsyncTLS = { address: 'west.example', tlsSecretRef: { name: 'app-vs-secret' } };
    expect(volSyncOf(sources({ before }))).toEqual({ rsSpec: [{ protectedPVC: CLAIM, rsyncTLS }] });
    expect(volSyncOf(sources({ before }), secondary)).toEqual({});
  });
});

it("a takeover from Ramen's hub only adds do-not-delete-pvc to the primary [P12.5] [P18.8] [P19.14]", () => {
  const annotations = { ...primary.metadata.annotations, [RAMEN_ANNOTATIONS.keepsClaims]: 'true' };
  const isCurrent = (before: typeof primary) =>
    isVrgManifestCurrent({ ...sources({ live: primary, peer: secondary }), before }, primary);
  expect(isCurrent(primary)).toBe(false);
  expect(isCurrent({ ...primary, metadata: { ...primary.metadata, annotations } })).toBe(true);
  expect(isVrgManifestCurrent({ ...sources({ peer: primary }), before: secondary }, primary)).toBe(true);
  expect(addVolSyncEntries(secondary, primary)).toBe(secondary);
});

it("an earlier release's manifest is rewritten only when its application needs that [P18.8]", () => {
  const before = manifest('primary', {
    async: { schedulingInterval: '1m', peerClasses },
    volSync: { disabled: true },
  });
  before.metadata.annotations = { ...before.metadata.annotations, [PLACEMENT_ANNOTATIONS.token]: '1.1.1' };
  const conditions = ['ClusterDataReady', 'DataReady', 'ClusterDataProtected'].map((type) => ({
    type,
    status: 'True' as const,
    reason: 'Ready',
  }));
  const healthy = { state: 'Primary', conditions, protectedPVCs: [{ name: 'db' }], lastGroupSyncTime: 'now' };
  const isCurrentWith = (status: VrgStatus): boolean =>
    isVrgManifestCurrent({ ...sources(), before }, { ...before, status });
  expect(
    [healthy, { ...healthy, conditions: [] }, { ...healthy, protectedPVCs: [CLAIM] }].map(isCurrentWith),
  ).toEqual([true, false, false]);
});

it('a long name of the delivery is hashed to fit [P19.3]', () => {
  expect(volSyncDeliveryNames({ namespace: 'shop', name: 'app' }).policy).toBe('app-vs-secret');
  expect(volSyncDeliveryNames({ namespace: 'n'.repeat(40), name: 'a'.repeat(20) }).policy).toMatch(
    /^vs-secret-[0-9a-f]{12}$/,
  );
});
