import { describe, expect, it } from 'vitest';
import { ALL_CLASS_TYPES, CLASS_TYPES, type ClassType } from '../../api/placement/cluster-classes.js';
import { findPeerClassWait } from '../../api/placement/policy.js';
import type { DRPolicy, ManagedCluster, ManagedClusterView } from '../../api/placement/types.js';
import { mergeRamenConditions } from './conditions.js';
import { decidePolicyClasses, type PolicyClassSources } from './policy-classes.js';

type Labels = Record<string, string>;
/** A class. Its `storageid` defaults to the cluster's name. */
type TestClass = [
  type: ClassType,
  labels?: Labels,
  more?: { name?: string; driver?: string; interval?: string },
];

const NOW = Date.parse('2026-01-01T00:00:00Z');
const clusterIDs = ['id-east', 'id-west'];
const ENTRY = { clusterIDs, storageClassName: 'a', storageID: ['east', 'west'] };
const REPLICATED: Labels = { replicationid: 'r' };
const GROUPED: Labels = { groupreplicationid: 'g' };
const OFFLOADED: Labels = { offloaded: '' };
const SHARED: TestClass = ['sc', { storageid: 'shared' }, { name: 'metro' }];

const viewOf = (result: object): ManagedClusterView => ({
  metadata: { name: 'view' },
  spec: { scope: {} },
  status: { conditions: [{ type: 'Processing', status: 'True', reason: 'GetResourceProcessing' }], result },
});

function buildViews(cluster: string, classes: TestClass[]): [string, ManagedClusterView][] {
  const views = classes.map(([type, labels, { name = 'a', driver = 'csi', interval = '5m' } = {}]) => {
    const all = Object.entries({ storageid: cluster, ...labels });
    const metadata = {
      labels: Object.fromEntries(all.map(([key, value]) => [`ramendr.openshift.io/${key}`, value])),
    };
    const fields = {
      sc: { provisioner: driver },
      vsc: { driver },
      vgsc: { driver },
    }[type as string] ?? { spec: { provisioner: driver, parameters: { schedulingInterval: interval } } };
    return { type, name, view: viewOf({ kind: CLASS_TYPES[type].kind, metadata, ...fields }) };
  });
  const lists = ALL_CLASS_TYPES.map(
    (type) =>
      [CLASS_TYPES[type].list, views.filter((each) => each.type === type).map(({ name }) => name)] as const,
  );
  const status = { ...Object.fromEntries(lists), conditions: [{ type: 'Processed', status: 'True' }] };
  return [
    [`${cluster}/${cluster}-drcconfig-mcv`, viewOf({ kind: 'DRClusterConfig', status })],
    ...views.map(({ type, name, view }): [string, ManagedClusterView] => [
      `${cluster}/${name}-${type}-mcv`,
      view,
    ]),
  ];
}

const policyOf = (status: DRPolicy['status'] = {}, schedulingInterval = '5m'): DRPolicy => ({
  metadata: { name: 'p' },
  spec: { drClusters: ['east', 'west'], schedulingInterval },
  status,
});

function decide(
  east: TestClass[],
  {
    west = east,
    policy = policyOf(),
    views = {},
    ...more
  }: Partial<PolicyClassSources> & {
    west?: TestClass[];
    policy?: DRPolicy;
    views?: Record<string, ManagedClusterView | undefined>;
  } = {},
) {
  const all = new Map([...buildViews('east', east), ...buildViews('west', west), ...Object.entries(views)]);
  return decidePolicyClasses(policy, {
    managedCluster: (name) =>
      ({
        metadata: { name },
        status: { clusterClaims: [{ name: 'id.k8s.io', value: `id-${name}` }] },
      }) as ManagedCluster,
    view: (cluster, name) => all.get(`${cluster}/${name}`),
    isInUse: false,
    waitMs: 120_000,
    now: NOW,
    ...more,
  });
}

describe('the peerClasses of a policy', () => {
  it.each<[string, TestClass[], object | undefined]>([
    ['a snapshot class', [['sc'], ['vsc']], {}],
    ['a group snapshot class', [['sc'], ['vsc'], ['vgsc']], { grouping: true }],
    ['a replication class', [['sc'], ['vrc', REPLICATED], ['vgsc']], { replicationID: 'r' }],
    [
      'a replication class and a group class',
      [['sc'], ['vrc', REPLICATED], ['vgrc', GROUPED]],
      { replicationID: 'r', groupReplicationID: 'g', grouping: true },
    ],
    ['a group class without a replication class', [['sc'], ['vgrc', GROUPED], ['vsc']], {}],
    [
      'a StorageClass that selects its group class',
      [
        ['sc', GROUPED],
        ['vrc', REPLICATED],
        ['vgrc', { groupreplicationid: 'f' }],
        ['vgrc', GROUPED, { name: 'b' }],
      ],
      { replicationID: 'r', groupReplicationID: 'g', grouping: true },
    ],
    [
      'offloaded storage',
      [
        ['sc', OFFLOADED],
        ['vrc', REPLICATED],
        ['vgrc', GROUPED],
      ],
      { offloaded: true, groupReplicationID: 'g', grouping: true },
    ],
    [
      'global offloaded storage',
      [
        ['sc', OFFLOADED],
        ['vgrc', { ...GROUPED, global: 'true' }],
      ],
      { offloaded: true, global: true, groupReplicationID: 'g', grouping: true },
    ],
    ['offloaded storage without a group class', [['sc', OFFLOADED], ['vrc', REPLICATED], ['vsc']], undefined],
    ['another interval', [['sc'], ['vrc', REPLICATED, { interval: '1m' }]], undefined],
    ['another provisioner', [['sc'], ['vsc', {}, { driver: 'other' }]], undefined],
    ['another storage', [['sc'], ['vrc', { ...REPLICATED, storageid: 'other' }]], undefined],
  ])('follow from %s [P22.3]', (_, classes, method) => {
    expect(decide(classes).found?.lists.async?.peerClasses).toEqual(method && [{ ...ENTRY, ...method }]);
  });

  it('need the same method on both clusters [P22.3]', () => {
    const east: TestClass[] = [['sc'], ['vrc', REPLICATED], ['vsc']];
    const lists = (west: TestClass[]) => decide(east, { west }).found?.lists;
    expect(lists([['sc'], ['vrc', { replicationid: 'other' }], ['vsc']])?.async).toEqual({
      peerClasses: [ENTRY],
    });
    expect(lists([['sc', OFFLOADED], ['vsc']])?.async).toEqual({});
    expect(decide(east, { west: [['vsc']] }).conditions['PeerClassesDiscovered']).toMatchObject({
      reason: 'NoPeerClasses',
      message: expect.stringContaining('a (west lacks it or its label ramendr.openshift.io/storageid)'),
    });
  });

  it('keep their order, and new ones follow [P22.2]', () => {
    const classes = ['a', 'b', 'c'].map((name): TestClass => ['sc', {}, { name }]);
    const peerClasses = ['c', 'gone', 'b'].map((storageClassName) => ({ ...ENTRY, storageClassName }));
    const { found } = decide([...classes, ['vsc']], { policy: policyOf({ async: { peerClasses } }) });
    expect(found?.lists.async?.peerClasses?.map((each) => each.storageClassName)).toEqual(['c', 'b', 'a']);
  });

  it('are of one kind, and never switch a policy in use between Regional and Metro [P22.2] [P22.6]', () => {
    const sync = { peerClasses: [{ clusterIDs, storageClassName: 'metro', storageID: ['shared'] }] };
    const mixed: TestClass[] = [['sc'], ['vsc'], SHARED];
    expect(decide(mixed).found?.lists).toEqual({ async: { peerClasses: [ENTRY] }, sync: {} });
    expect(decide(mixed, { policy: policyOf({}, '') }).found?.lists).toEqual({ async: {}, sync });
    expect(decide([SHARED]).found?.lists).toEqual({ async: {}, sync });
    for (const result of [
      decide([SHARED], { isInUse: true }),
      decide([], { isInUse: true, policy: policyOf({ sync }) }),
    ]) {
      expect(result.found).toBeUndefined();
      expect(result.conditions['PeerClassesDiscovered']?.reason).toBe('ReplicationModeChanged');
    }
  });

  it('name the StorageClasses that lack the ID of their replication class [P22.5]', () => {
    const east: TestClass[] = [
      ['sc', REPLICATED],
      ['vrc', REPLICATED],
    ];
    expect(decide(east).found?.unlabelled).toEqual([]);
    const { found, conditions } = decide(east, { west: [['sc'], ['vrc', REPLICATED]] });
    expect(found?.unlabelled).toEqual(['a']);
    expect(conditions['StorageClassesLabelled']?.message).toMatch(
      /; on west, .* a ramendr.openshift.io\/replicationid=r`$/,
    );
    expect(decide([...east, ['vgrc', GROUPED]]).conditions['StorageClassesLabelled']?.message).toContain(
      'groupreplicationid=g',
    );
  });
});

describe('clusters that have not answered', () => {
  const classes: TestClass[] = [['sc'], ['vsc']];
  const config = (status: unknown) => ({
    'west/west-drcconfig-mcv': viewOf({ kind: 'DRClusterConfig', status }),
  });

  it.each([
    ['a missing view', { 'west/a-vsc-mcv': undefined }, 'west/a-vsc-mcv does not exist'],
    [
      'a result of another kind',
      { 'west/a-sc-mcv': viewOf({ kind: 'ConfigMap' }) },
      'check the view agent of west',
    ],
    ['a DRClusterConfig without status', config(undefined), 'has not processed'],
    ['a malformed DRClusterConfig', config({ storageClasses: 3, conditions: 'x' }), 'has not processed'],
    [
      'a failed DRClusterConfig',
      config({ conditions: [{ type: 'Processed', status: 'False', message: 'why' }] }),
      '(why)',
    ],
    [
      'too many classes',
      config({ storageClasses: Array.from({ length: 501 }, (_, n) => `c${n}`) }),
      'limit is 500',
    ],
  ])('change no list because of %s [P22.4]', (_, views, message) => {
    const { found, conditions } = decide(classes, { views });
    expect(found).toBeUndefined();
    expect(conditions['PeerClassesDiscovered']).toMatchObject({
      status: 'Unknown',
      message: expect.stringContaining(message),
    });
  });

  it('delay a first deploy for a limited time [P22.4]', () => {
    let policy = policyOf({
      conditions: [
        {
          type: 'Validated',
          status: 'True',
          reason: 'Succeeded',
          lastTransitionTime: '2025-01-01T00:00:00Z',
        },
      ],
    });
    const reconcileAt = (now: number) => {
      const { conditions, recheckMs } = decide(classes, {
        policy,
        now,
        views: { 'east/a-sc-mcv': undefined },
      });
      policy = policyOf({
        conditions: mergeRamenConditions(policy.status?.conditions, conditions, new Date(now).toISOString()),
      });
      return [findPeerClassWait(policy) !== undefined, recheckMs];
    };
    expect([0, 100_000, 120_000, 130_000].map((ms) => reconcileAt(NOW + ms))).toEqual([
      [true, 120_000],
      [true, 20_000],
      [false, undefined],
      [false, undefined],
    ]);
  });

  it('delay nothing if they cannot answer [P21.4] [P22.4]', () => {
    const noCrd: ManagedClusterView = {
      ...viewOf({}),
      status: { conditions: [{ type: 'Processing', status: 'False', reason: 'ResourceGVKInvalid' }] },
    };
    expect([
      decide(classes, { managedCluster: (name) => ({ metadata: { name } }) }).conditions,
      decide(classes, { views: { 'east/a-sc-mcv': undefined, 'west/west-drcconfig-mcv': noCrd } }).conditions,
    ]).toMatchObject(
      ['ClusterIDMissing', 'DRClusterConfigUnsupported'].map((reason) => ({
        PeerClassesDiscovered: { status: 'False', reason },
      })),
    );
  });
});
