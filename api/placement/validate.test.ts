import { describe, expect, it } from 'vitest';
import type { DrpcFinding } from './finding.js';
import { validateDrpcSpec, type DrpcNeighbor, type DrpcValidationContext } from './validate.js';
import { RAMEN_ANNOTATIONS } from './names.js';
import type { DRPlacementControl, DRPolicy, Placement, PlacementDecision } from './types.js';

const drpc = (spec: Partial<DRPlacementControl['spec']> = {}, annotations = {}): DRPlacementControl => ({
  metadata: { name: 'web', namespace: 'shop', uid: 'u1', annotations },
  spec: {
    placementRef: { name: 'where' },
    drPolicyRef: { name: 'metro' },
    pvcSelector: {},
    preferredCluster: 'east',
    ...spec,
  },
});
const policy = (more: Partial<DRPolicy['metadata']> = {}, validated = true): DRPolicy => ({
  metadata: { name: 'metro', ...more },
  spec: { drClusters: ['east', 'west'], schedulingInterval: '5m' },
  status: {
    conditions: [{ type: 'Validated', status: validated ? 'True' : 'False', reason: 'x', message: 'why' }],
  },
});
const placement = (annotations: Record<string, string> = {}): Placement => ({
  metadata: {
    name: 'where',
    namespace: 'shop',
    annotations: { [RAMEN_ANNOTATIONS.schedulingDisabled]: 'true', ...annotations },
  },
});
const decisionFor = (...clusters: string[]): PlacementDecision => ({
  metadata: { name: 'where-decision-1' },
  status: { decisions: clusters.map((clusterName) => ({ clusterName, reason: '' })) },
});
const retainedDecisionFor = (cluster: string): PlacementDecision => ({
  metadata: { name: 'where-decision-1' },
  status: { decisions: [{ clusterName: cluster, reason: 'RetainedForFailover' }] },
});
const neighbor = (more: Partial<DrpcNeighbor> = {}): DrpcNeighbor => ({
  namespace: 'other',
  name: 'web',
  vrgNamespace: 'other',
  clusters: ['east', 'west'],
  protectedNamespaces: [],
  ...more,
});
const contextWith = (more: Partial<DrpcValidationContext> = {}): DrpcValidationContext => ({
  isDeployed: false,
  vrgNamespace: 'shop',
  policy: policy(),
  isMetro: false,
  drClusters: ['east', 'west'].map((name) => ({ metadata: { name }, spec: { s3ProfileName: 's3' } })),
  placement: placement(),
  isPlacementAmbiguous: false,
  decisions: [],
  works: [],
  neighbors: [],
  opsNamespace: { kind: 'read', name: 'ramen-ops' },
  unsupported: {},
  ...more,
});
const without = (...keys: (keyof DrpcValidationContext)[]): DrpcValidationContext =>
  Object.fromEntries(
    Object.entries(contextWith()).filter(([key]) => !keys.includes(key as keyof DrpcValidationContext)),
  ) as unknown as DrpcValidationContext;
const formatFindings = (findings: DrpcFinding[]): string[] =>
  findings.map((found) => `${found.kind}${'reason' in found ? ` ${found.reason}` : ''}: ${found.message}`);
const failover = { action: 'Failover', failoverCluster: 'west' } as const;
const works = (deletionTimestamp?: string, uid = 'u0') => [
  {
    metadata: { name: 'web-shop-vrg-mw', namespace: 'west', ...(deletionTimestamp && { deletionTimestamp }) },
    spec: { workload: { manifests: [{ metadata: { annotations: { [RAMEN_ANNOTATIONS.drpcUid]: uid } } }] } },
  },
];
const discovered = (protectedNamespaces?: string[]): DRPlacementControl => {
  const { metadata, spec } = drpc(protectedNamespaces === undefined ? {} : { protectedNamespaces });
  return { metadata: { ...metadata, namespace: 'ramen-ops' }, spec };
};
const inOps: Partial<DrpcValidationContext> = { vrgNamespace: 'ramen-ops' };

describe('a DRPlacementControl', () => {
  it('has no findings if it is valid [P2.1] [P2.2] [P2.9]', () => {
    expect(validateDrpcSpec(drpc(), contextWith())).toEqual([]);
    expect(validateDrpcSpec(drpc(), contextWith({ decisions: [decisionFor('east')] }))).toEqual([]);
    expect(
      validateDrpcSpec(
        drpc(failover),
        contextWith({ isDeployed: true, decisions: [retainedDecisionFor('east')] }),
      ),
    ).toEqual([]);
    expect(validateDrpcSpec(discovered(['a']), contextWith(inOps))).toEqual([]);
    expect(validateDrpcSpec(drpc(), contextWith({ works: works(undefined) }))).toEqual([]);
    expect(validateDrpcSpec(drpc(), contextWith({ works: works('now', 'u1') }))).toEqual([]);
  });

  it.each<[string, DRPlacementControl, DrpcValidationContext, RegExp]>([
    [
      'a Placement in another namespace',
      drpc({ placementRef: { name: 'where', namespace: 'bank' } }),
      contextWith(),
      /^refused Invalid: spec\.placementRef\.namespace "bank": only its own namespace "shop"/,
    ],
    [
      'a missing Placement',
      drpc(),
      without('placement'),
      /^refused Invalid: .*"where": no such Placement in namespace "shop"/,
    ],
    [
      'a PlacementRule that the hub schedules [P20.2]',
      drpc({ placementRef: { name: 'where', kind: 'PlacementRule' } }),
      contextWith({ placement: { kind: 'PlacementRule', metadata: { name: 'where' } } }),
      /^refused Invalid: PlacementRule "where" is scheduled by the hub: set its spec.schedulerName to "ramen"/,
    ],
    [
      'a name that a Placement and a PlacementRule share [P20.1]',
      drpc(),
      contextWith({ isPlacementAmbiguous: true }),
      /^refused PlacementConflict: .*a Placement and a PlacementRule have this name/,
    ],
    [
      'a placementRef of another kind',
      drpc({ placementRef: { name: 'where', kind: 'Pod' } }),
      contextWith(),
      /kind "Pod": only Placement/,
    ],
    [
      'a Placement that the hub schedules',
      drpc(),
      contextWith({ placement: placement({ [RAMEN_ANNOTATIONS.schedulingDisabled]: 'false' }) }),
      /annotate it with .*scheduling-disable: "true"/,
    ],
    [
      'a Placement that belongs to another DRPlacementControl',
      drpc(),
      contextWith({
        placement: placement({
          [RAMEN_ANNOTATIONS.drpcName]: 'api',
          [RAMEN_ANNOTATIONS.drpcNamespace]: 'shop',
        }),
      }),
      /^refused PlacementConflict: .*"shop\/api"/,
    ],
    [
      'a Placement with two decisions',
      drpc(),
      contextWith({ decisions: [decisionFor('east', 'west')] }),
      /^refused PlacementConflict: .*east and west/,
    ],
    [
      'a Placement with two PlacementDecisions',
      drpc(),
      contextWith({ decisions: [decisionFor(), decisionFor()] }),
      /2 PlacementDecisions: only one is allowed/,
    ],
    [
      'a cluster that is not in the policy',
      drpc({ preferredCluster: 'north' }),
      contextWith(),
      /spec\.preferredCluster "north": must be one of east, west/,
    ],
    [
      'no cluster to deploy to',
      drpc({ preferredCluster: '' }),
      contextWith(),
      /spec\.preferredCluster is empty: the first deploy needs one of east, west/,
    ],
    [
      'no cluster to relocate to',
      drpc({ action: 'Relocate', preferredCluster: '' }),
      contextWith({ isDeployed: true }),
      /is empty: Relocate needs/,
    ],
    [
      'no cluster to fail over to',
      drpc({ action: 'Failover' }),
      contextWith({ isDeployed: true }),
      /spec\.failoverCluster is empty: Failover needs one of east, west/,
    ],
    [
      'a failover to a cluster that is not in the policy',
      drpc({ action: 'Failover', failoverCluster: 'north' }),
      contextWith({ isDeployed: true }),
      /spec\.failoverCluster "north"/,
    ],
    [
      'a Placement that selects another cluster',
      drpc(),
      contextWith({ decisions: [decisionFor('west')] }),
      /^refused PlacementConflict: .*already selects "west"/,
    ],
    [
      'a foreign namespace',
      drpc({}, { [RAMEN_ANNOTATIONS.appNamespace]: 'bank' }),
      contextWith(),
      /^refused ForeignNamespace: .*"bank": only "shop" is allowed/,
    ],
    [
      'dryRun with Relocate',
      drpc({ action: 'Relocate', dryRun: true }),
      contextWith({ isDeployed: true }),
      /dryRun is only valid with action Failover/,
    ],
    [
      'a test failover to the primary cluster',
      drpc({ ...failover, dryRun: true }),
      contextWith({ isDeployed: true, home: 'west' }),
      /a test failover must target the other cluster/,
    ],
    [
      'a test failover on shared storage',
      drpc({ ...failover, dryRun: true }),
      contextWith({ isDeployed: true, isMetro: true }),
      /second writer/,
    ],
    [
      'protectedNamespaces outside ramenOpsNamespace',
      drpc({ protectedNamespaces: ['a'] }),
      contextWith(),
      /only allowed in ramenOpsNamespace "ramen-ops", not in "shop"/,
    ],
    [
      'missing protectedNamespaces in ramenOpsNamespace',
      discovered(),
      contextWith(inOps),
      /protectedNamespaces is empty/,
    ],
    [
      'protectedNamespaces that include ramenOpsNamespace',
      discovered(['ramen-ops']),
      contextWith(inOps),
      /must not include ramenOpsNamespace/,
    ],
    [
      'a namespace that another DRPlacementControl protects',
      discovered(['a', 'b']),
      contextWith({
        ...inOps,
        neighbors: [neighbor({ namespace: 'ramen-ops', name: 'api', protectedNamespaces: ['b'] })],
      }),
      /"ramen-ops\/api" already protects b/,
    ],
    [
      'an unsupported replication method',
      drpc(),
      contextWith({ unsupported: { east: 'a global group' } }),
      /^refused UnsupportedField: .*east uses a feature that Drover does not support: a global group/,
    ],
    [
      'a name that is too long',
      { ...drpc(), metadata: { ...drpc().metadata, name: 'w'.repeat(242) } },
      contextWith(),
      /would be 254 characters long; the limit is 253/,
    ],
    [
      'a VRG that another DRPlacementControl owns',
      drpc(),
      contextWith({ neighbors: [neighbor({ vrgNamespace: 'shop' })] }),
      /^refused VrgConflict: "other\/web" already owns .*"shop\/web"/,
    ],
    [
      'a ManifestWork left by an earlier DRPlacementControl',
      drpc(),
      contextWith({ works: works('now') }),
      /^refused LeftBehind: ManifestWork "west\/web-shop-vrg-mw"/,
    ],
  ])(
    'is rejected for %s [P2.1] [P2.3] [P2.4] [P2.5] [P2.6] [P2.7] [P2.8] [P2.9]',
    (_, object, context, pattern) => {
      const findings = formatFindings(validateDrpcSpec(object, context));
      expect(findings).toHaveLength(1);
      expect(findings[0]).toMatch(pattern);
    },
  );

  it.each<[string, DrpcValidationContext, RegExp]>([
    [
      'a missing DRPolicy',
      without('policy'),
      /^awaited: DRPolicy "metro" does not exist \(drpolicies\.ramendr/,
    ],
    [
      'a DRPolicy that is being deleted',
      contextWith({ policy: policy({ deletionTimestamp: 'now' }) }),
      /^awaited: .*is being deleted/,
    ],
    [
      'a DRPolicy that is not Validated',
      contextWith({ policy: policy({}, false) }),
      /^awaited: .*not Validated yet: why/,
    ],
    ['a missing DRCluster', contextWith({ drClusters: [] }), /^awaited: DRCluster "east"/],
  ])(
    'waits on %s before its first deploy, and afterwards only on a missing DRPolicy',
    (_, context, pattern) => {
      expect(formatFindings(validateDrpcSpec(drpc(), context))).toEqual([expect.stringMatching(pattern)]);
      const later = validateDrpcSpec(drpc(failover), { ...context, isDeployed: true });
      expect(later.map(({ kind }) => kind)).toEqual(context.policy === undefined ? ['awaited'] : []);
    },
  );

  it('waits for the Ramen config only if it needs it [P2.7]', () => {
    const opsNamespace = { kind: 'unread', message: 'no ConfigMap' } as const;
    expect(validateDrpcSpec(drpc(), contextWith({ opsNamespace }))).toEqual([]);
    expect(
      formatFindings(validateDrpcSpec(drpc({ protectedNamespaces: ['a'] }), contextWith({ opsNamespace }))),
    ).toEqual(['awaited: no ConfigMap']);
  });

  it('gets a warning for a preferredCluster that has no effect [P2.3]', () => {
    const moved = {
      ...drpc({ preferredCluster: 'west' }),
      status: { preferredDecision: { clusterName: 'east' } },
    };
    expect(formatFindings(validateDrpcSpec(moved, contextWith({ isDeployed: true, home: 'east' })))).toEqual([
      expect.stringMatching(/^warning PreferredClusterIgnored: .*"west" has no effect/),
    ]);
  });

  it('shares a namespace only with other virtual machines [P18.6]', () => {
    const vms = (vm: string, name = 'vm-recipe') => ({
      recipeRef: { name, namespace: 'ramen-ops' },
      recipeParameters: { PROTECTED_VMS: [vm] },
    });
    const own = discovered(['a']);
    own.spec.kubeObjectProtection = vms('one');
    const countFindings = (kubeObjectProtection: ReturnType<typeof vms>): number => {
      const other = neighbor({
        namespace: 'ramen-ops',
        name: 'other',
        protectedNamespaces: ['a'],
        kubeObjectProtection,
      });
      return validateDrpcSpec(own, contextWith({ ...inOps, neighbors: [other] })).length;
    };
    expect([vms('two'), vms('one'), vms('two', 'custom')].map(countFindings)).toEqual([0, 1, 1]);
  });

  it('is refused with a network mapping, unless it is already deployed [P18.7]', () => {
    const mapped = policy();
    mapped.spec.networkMappingRef = { name: 'ips' };
    const findings = [false, true].flatMap((isDeployed) =>
      formatFindings(validateDrpcSpec(drpc(), contextWith({ policy: mapped, isDeployed }))),
    );
    expect(findings).toEqual([
      expect.stringMatching(/^refused UnsupportedField: .*networkMappingRef/),
      expect.stringMatching(/^warning NetworkMappingIgnored/),
    ]);
  });

  it('fails over with a network mapping, but does not relocate [P18.7]', () => {
    const mapped = policy();
    mapped.spec.networkMappingRef = { name: 'ips' };
    const context = contextWith({ policy: mapped, isDeployed: true, home: 'east' });
    const moves = [
      { action: 'Failover', failoverCluster: 'west' },
      { action: 'Relocate', preferredCluster: 'east' },
      { action: 'Relocate', preferredCluster: 'west' },
    ] as const;
    expect(moves.map((move) => validateDrpcSpec(drpc(move), context).map(({ kind }) => kind))).toEqual([
      ['warning'],
      ['warning'],
      ['refused'],
    ]);
  });

  it("waits for the policy's peerClasses before the first deployment only [P22.4]", () => {
    const pending = policy();
    pending.status?.conditions?.push({ type: 'PeerClassesDiscovered', status: 'Unknown', reason: 'Pending' });
    expect(validateDrpcSpec(drpc(), contextWith({ policy: pending }))).toMatchObject([{ kind: 'awaited' }]);
    expect(validateDrpcSpec(drpc(), contextWith({ policy: pending, isDeployed: true }))).toEqual([]);
  });

  it('is not blocked by a tenant that lists the same protectedNamespaces [P2.7]', () => {
    expect(
      validateDrpcSpec(
        discovered(['a']),
        contextWith({ ...inOps, neighbors: [neighbor({ protectedNamespaces: ['a'] })] }),
      ),
    ).toEqual([]);
  });

  it('can share names with a DRPlacementControl on other clusters [P2.7] [P2.9]', () => {
    const far = neighbor({ clusters: ['north', 'south'], vrgNamespace: 'shop', protectedNamespaces: ['a'] });
    expect(validateDrpcSpec(drpc(), contextWith({ neighbors: [far] }))).toEqual([]);
    expect(validateDrpcSpec(discovered(['a']), contextWith({ ...inOps, neighbors: [far] }))).toEqual([]);
  });
});
