/** Whether what a DRPlacementControl asks for can be taken up at all (P2). Pure: admission may say the same as the run. */
import { vrgNamespaceOf } from './control.js';
import { otherOwnerOf } from './managed-objects.js';
import { RAMEN_ANNOTATIONS, RETAINED, namespaceWorkName, viewName, workName } from './names.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  ManifestWork,
  Placement,
  PlacementDecision,
} from './types.js';

/** Another DRPlacementControl of the hub. */
export interface Neighbour {
  namespace: string;
  name: string;
  /** Namespace of its VRG on the managed clusters. */
  vrgNamespace: string;
  /** Names of its clusters. */
  clusters: readonly string[];
  protectedNamespaces: readonly string[];
}

/** What a DRPlacementControl stands among. */
export interface Surroundings {
  /** Whether it was deployed before: then policy and clusters only have to exist (P2.2). */
  isDeployed: boolean;
  /** The cluster last proven primary. */
  home?: string;
  /** Namespace of the VRG on the managed clusters (P1.6). */
  vrgNamespace: string;
  /** Another namespace that its ApplicationSet deploys to, where that is not taken on trust. */
  untrustedDestination?: string;
  /** Undefined: missing. */
  policy?: DRPolicy;
  isMetro: boolean;
  drClusters: readonly DRCluster[];
  /** Undefined: missing. */
  placement?: Placement;
  /** Whether there is a PlacementRule of the name. */
  hasPlacementRule: boolean;
  decisions: readonly PlacementDecision[];
  /** ManifestWorks of the VRG's name, of both clusters. */
  works: readonly ManifestWork[];
  neighbours: readonly Neighbour[];
  /** `ramenOpsNamespace` of the settings; `unread`: they cannot be read. */
  opsNamespace: { kind: 'read'; name?: string } | { kind: 'unread'; message: string };
  /** Of each cluster: what of its VRG nobody here can look after (P2.8). */
  unsupported: Readonly<Record<string, string>>;
}

/** Why a spec is refused, in a word. */
export type RefusalReason =
  | 'Invalid'
  | 'UnsupportedField'
  | 'PlacementConflict'
  | 'VrgConflict'
  | 'ForeignNamespace'
  | 'LeftBehind';

/** What was found. `message` names path, value and what is allowed. */
export type Finding =
  | { kind: 'refused'; reason: RefusalReason; message: string }
  | { kind: 'awaited'; message: string }
  | { kind: 'warning'; reason: 'PreferredClusterIgnored' | 'RecipeNotChecked'; message: string };

const LONGEST_NAME = 253;

/**
 * Judges a DRPlacementControl.
 *
 * @returns all that was found, in the order of P2; nothing refused and nothing awaited: it may be taken up
 */
export function judgeSpec(drpc: DRPlacementControl, around: Surroundings): Finding[] {
  const asked = askedOf(drpc, around);
  return [
    ...placementRef(drpc, around),
    ...policyRef(drpc, around),
    ...clusterOf(asked),
    ...firstDeploy(drpc, around),
    ...foreignNamespace(drpc, around),
    ...dryRun(drpc, around),
    ...protectedNamespaces(drpc, around),
    ...unsupported(drpc, around),
    ...names(drpc, around),
    ...ignored(drpc, around),
  ];
}

/** What no other object can mend: the cluster that is asked for, and `dryRun` (P2.3, P2.4, P2.6). */
export const judgeRequest = (drpc: DRPlacementControl, around: Surroundings): Finding[] => [
  ...clusterOf(askedOf(drpc, around)),
  ...dryRun(drpc, around),
];

/** The DRPlacementControls that were there first. A later one that conflicts is refused, and never holds up an earlier one. */
export function neighboursOf(
  self: DRPlacementControl,
  controls: readonly DRPlacementControl[],
  policies: readonly DRPolicy[],
): Neighbour[] {
  const clustersOf = new Map(policies.map(({ metadata, spec }) => [metadata.name, spec.drClusters]));
  const rankOf = ({ metadata }: DRPlacementControl): string =>
    `${metadata.creationTimestamp ?? 'new'} ${metadata.namespace ?? ''}/${metadata.name}`;
  return controls
    .filter((other) => rankOf(other) < rankOf(self))
    .map((other) => ({
      namespace: ownNamespace(other),
      name: other.metadata.name,
      vrgNamespace: vrgNamespaceOf(other),
      clusters: clustersOf.get(other.spec.drPolicyRef.name ?? '') ?? [],
      protectedNamespaces: other.spec.protectedNamespaces ?? [],
    }));
}

const refused = (message: string, reason: RefusalReason = 'Invalid'): Finding => ({
  kind: 'refused',
  reason,
  message,
});
const awaited = (message: string): Finding => ({ kind: 'awaited', message });
const ownNamespace = ({ metadata }: DRPlacementControl): string => metadata.namespace ?? '';

/** P2.1. */
function placementRef(drpc: DRPlacementControl, around: Surroundings): Finding[] {
  const { name = '', namespace, kind = 'Placement' } = drpc.spec.placementRef;
  const own = ownNamespace(drpc);
  if (namespace !== undefined && namespace !== '' && namespace !== own)
    return [
      refused(`spec.placementRef.namespace "${namespace}": only its own namespace "${own}" is allowed`),
    ];
  if (kind === 'PlacementRule' || (around.placement === undefined && around.hasPlacementRule))
    return [refused(`spec.placementRef "${name}" is a PlacementRule: use a Placement`, 'UnsupportedField')];
  if (kind !== 'Placement' && kind !== '')
    return [refused(`spec.placementRef.kind "${kind}": only Placement is allowed`)];
  if (around.placement === undefined)
    return [refused(`spec.placementRef.name "${name}": no such Placement in namespace "${own}"`)];
  return placementItself(drpc, around.placement, around);
}

function placementItself(
  drpc: DRPlacementControl,
  { metadata }: Placement,
  { decisions, isDeployed }: Surroundings,
): Finding[] {
  const annotations = metadata.annotations ?? {};
  const disabled = annotations[RAMEN_ANNOTATIONS.schedulingDisabled];
  if (disabled === undefined || disabled === 'false')
    return [
      refused(
        `Placement "${metadata.name}" is scheduled by the hub: annotate it with ${RAMEN_ANNOTATIONS.schedulingDisabled}: "true"`,
      ),
    ];
  const holder = {
    name: annotations[RAMEN_ANNOTATIONS.drpcName] ?? drpc.metadata.name,
    namespace: annotations[RAMEN_ANNOTATIONS.drpcNamespace] ?? ownNamespace(drpc),
  };
  if (holder.name !== drpc.metadata.name || holder.namespace !== ownNamespace(drpc))
    return [
      refused(
        `Placement "${metadata.name}" belongs to DRPlacementControl "${holder.namespace}/${holder.name}"`,
        'PlacementConflict',
      ),
    ];
  // An empty one places nothing, and must not hold up a failover.
  const counted = decisions.filter(({ status }) => !isDeployed || (status?.decisions ?? []).length > 0);
  if (counted.length > 1)
    return [
      refused(
        `Placement "${metadata.name}" has ${counted.length} PlacementDecisions: one is allowed; delete all but one of ${counted.map((one) => one.metadata.name).join(', ')}`,
        'PlacementConflict',
      ),
    ];
  const selected = selectedBy(decisions);
  return selected.length > 1
    ? [
        refused(
          `Placement "${metadata.name}" selects ${selected.join(' and ')}: one cluster is allowed`,
          'PlacementConflict',
        ),
      ]
    : [];
}

const selectedBy = (decisions: readonly PlacementDecision[]): string[] =>
  decisions
    .flatMap(({ status }) => status?.decisions ?? [])
    .filter(({ reason }) => reason !== RETAINED)
    .map(({ clusterName }) => clusterName);

/** P2.2. */
function policyRef({ spec }: DRPlacementControl, around: Surroundings): Finding[] {
  const name = spec.drPolicyRef.name ?? '';
  const { policy, drClusters, isDeployed } = around;
  if (policy === undefined)
    return [awaited(`DRPolicy "${name}" does not exist (drpolicies.ramendr.openshift.io)`)];
  const missing = policy.spec.drClusters.find(
    (cluster) => !drClusters.some(({ metadata }) => metadata.name === cluster),
  );
  if (missing !== undefined && !isDeployed)
    return [awaited(`DRCluster "${missing}" of DRPolicy "${name}" does not exist`)];
  if (isDeployed) return [];
  if (policy.metadata.deletionTimestamp !== undefined)
    return [awaited(`DRPolicy "${name}" is being deleted`)];
  const validated = policy.status?.conditions?.find(({ type }) => type === 'Validated');
  return validated?.status === 'True'
    ? []
    : [
        awaited(
          `DRPolicy "${name}" is not Validated yet${validated?.message === undefined ? '' : `: ${validated.message}`}`,
        ),
      ];
}

interface Asked {
  path: 'spec.preferredCluster' | 'spec.failoverCluster';
  value: string;
  for: string;
  /** Undefined: unknown. */
  allowed: readonly string[] | undefined;
}

/** The cluster that the spec asks for; undefined where it asks for nothing. */
function askedOf({ spec }: DRPlacementControl, { policy, isDeployed }: Surroundings): Asked | undefined {
  const allowed = policy?.spec.drClusters;
  switch (spec.action) {
    case 'Failover':
      return { path: 'spec.failoverCluster', value: spec.failoverCluster ?? '', for: 'Failover', allowed };
    case 'Relocate':
      return { path: 'spec.preferredCluster', value: spec.preferredCluster ?? '', for: 'Relocate', allowed };
    default:
      return isDeployed
        ? undefined
        : {
            path: 'spec.preferredCluster',
            value: spec.preferredCluster ?? '',
            for: 'the first deploy',
            allowed,
          };
  }
}

/** P2.3, P2.4. */
function clusterOf(asked: Asked | undefined): Finding[] {
  if (asked?.allowed === undefined) return [];
  const { path, value, allowed } = asked;
  if (allowed.includes(value)) return [];
  const choice = `one of ${allowed.join(', ')}`;
  return [
    refused(
      value === ''
        ? `${path} is empty: ${asked.for} needs ${choice}`
        : `${path} "${value}": ${choice} is allowed`,
    ),
  ];
}

/** P2.5. */
function firstDeploy(drpc: DRPlacementControl, around: Surroundings): Finding[] {
  if (around.isDeployed) return [];
  const [selected] = selectedBy(around.decisions);
  const { preferredCluster = '' } = drpc.spec;
  if (!drpc.spec.action && selected !== undefined && selected !== preferredCluster)
    return [
      refused(
        `spec.preferredCluster "${preferredCluster}": the Placement selects "${selected}" already; set it to that`,
        'PlacementConflict',
      ),
    ];
  return [];
}

/** P1.6, P2.5. */
function foreignNamespace(drpc: DRPlacementControl, around: Surroundings): Finding[] {
  if (around.isDeployed) return [];
  if (around.untrustedDestination !== undefined)
    return [
      refused(
        `its ApplicationSet deploys to "${around.untrustedDestination}": another namespace than its own is allowed only where --gitops-namespaces of the worker names "${ownNamespace(drpc)}"`,
        'ForeignNamespace',
      ),
    ];
  const said = drpc.metadata.annotations?.[RAMEN_ANNOTATIONS.appNamespace];
  return said === undefined || said === around.vrgNamespace
    ? []
    : [
        refused(
          `annotation ${RAMEN_ANNOTATIONS.appNamespace} "${said}": only "${around.vrgNamespace}" is allowed; remove it, or on a restored hub restore its ApplicationSet`,
          'ForeignNamespace',
        ),
      ];
}

/** P2.6. */
function dryRun({ spec }: DRPlacementControl, { home, isMetro }: Surroundings): Finding[] {
  if (spec.dryRun !== true) return [];
  if (spec.action !== 'Failover')
    return [refused(`spec.dryRun is for action Failover alone, not for "${spec.action ?? ''}"`)];
  if (home !== undefined && spec.failoverCluster === home)
    return [refused(`spec.failoverCluster "${home}" is where it runs: a test needs the other cluster`)];
  return isMetro
    ? [refused('spec.dryRun: both clusters are on one storage, a test would be a second writer')]
    : [];
}

/** P2.7. */
function protectedNamespaces(drpc: DRPlacementControl, around: Surroundings): Finding[] {
  const wanted = drpc.spec.protectedNamespaces ?? [];
  const { opsNamespace } = around;
  if (opsNamespace.kind === 'unread') return wanted.length === 0 ? [] : [awaited(opsNamespace.message)];
  const ops = opsNamespace.name;
  const own = ownNamespace(drpc);
  if (own !== ops)
    return wanted.length === 0
      ? []
      : [
          refused(
            `spec.protectedNamespaces: only in ramenOpsNamespace${ops === undefined ? ', which is not set' : ` "${ops}"`}, not in "${own}"`,
          ),
        ];
  if (wanted.length === 0)
    return [refused(`spec.protectedNamespaces is empty: in "${own}" it names what is protected`)];
  if (wanted.includes(own)) return [refused(`spec.protectedNamespaces "${own}" is ramenOpsNamespace itself`)];
  const shared = around.neighbours.find(
    (other) =>
      other.namespace === ops &&
      isOnCommonCluster(other, around) &&
      other.protectedNamespaces.some((each) => wanted.includes(each)),
  );
  return shared === undefined
    ? []
    : [
        refused(
          `spec.protectedNamespaces: "${shared.namespace}/${shared.name}" protects ${shared.protectedNamespaces.filter((each) => wanted.includes(each)).join(', ')} already`,
        ),
      ];
}

const isOnCommonCluster = ({ clusters }: Neighbour, { policy }: Surroundings): boolean =>
  policy?.spec.drClusters.some((cluster) => clusters.includes(cluster)) === true;

/** P2.8. */
function unsupported({ spec }: DRPlacementControl, around: Surroundings): Finding[] {
  const recipe = spec.kubeObjectProtection?.recipeRef?.name;
  return [
    ...Object.entries(around.unsupported).map(([cluster, what]) =>
      refused(
        `the VolumeReplicationGroup on ${cluster} has ${what}, which is not looked after here`,
        'UnsupportedField',
      ),
    ),
    ...(recipe === undefined || recipe === ''
      ? []
      : [
          {
            kind: 'warning' as const,
            reason: 'RecipeNotChecked' as const,
            message: `Recipe "${recipe}" must be on both clusters: nobody checks that it is`,
          },
        ]),
  ];
}

/** P2.9. */
function names(drpc: DRPlacementControl, around: Surroundings): Finding[] {
  const { name, uid } = drpc.metadata;
  const { vrgNamespace } = around;
  const long = [workName, namespaceWorkName, viewName]
    .map((nameOf) => nameOf(name, vrgNamespace))
    .find((each) => each.length > LONGEST_NAME);
  if (long !== undefined)
    return [
      refused(
        `metadata.name: its ManifestWork would be called by ${long.length} characters, ${LONGEST_NAME} are allowed`,
      ),
    ];
  // `shop/db-prod` and `prod-shop/db` have ManifestWorks of one name.
  const [twin] = [
    ...around.works.flatMap((work) => otherOwnerOf(work, drpc.metadata) ?? []),
    ...around.neighbours
      .filter(
        (other) =>
          workName(other.name, other.vrgNamespace) === workName(name, vrgNamespace) &&
          isOnCommonCluster(other, around),
      )
      .map((other) => `${other.namespace}/${other.name}`),
  ];
  if (twin !== undefined && !around.isDeployed)
    return [
      refused(
        `"${twin}" has the ManifestWork of VolumeReplicationGroup "${vrgNamespace}/${name}" already; use another name`,
        'VrgConflict',
      ),
    ];
  const left = around.isDeployed ? undefined : around.works.find((work) => isLeftBehind(work, uid));
  return left === undefined
    ? []
    : [
        refused(
          `ManifestWork "${left.metadata.namespace ?? ''}/${left.metadata.name}" of a former one is still being deleted: when its cluster returns it would empty the copies of this one; wait for it, or use another name`,
          'LeftBehind',
        ),
      ];
}

function isLeftBehind({ metadata, spec }: ManifestWork, uid: string | undefined): boolean {
  if (metadata.deletionTimestamp === undefined) return false;
  const owners = (spec.workload?.manifests ?? []).map(
    (manifest) => (manifest as { metadata?: { annotations?: Record<string, string> } }).metadata?.annotations,
  );
  return !owners.some((annotations) => annotations?.[RAMEN_ANNOTATIONS.drpcUid] === uid);
}

/** P2.3: a wish that is none. */
function ignored({ spec, status }: DRPlacementControl, { isDeployed }: Surroundings): Finding[] {
  const was = status?.preferredDecision?.clusterName;
  const { preferredCluster = '' } = spec;
  if (spec.action || !isDeployed || was === undefined || preferredCluster === '' || was === preferredCluster)
    return [];
  return [
    {
      kind: 'warning',
      reason: 'PreferredClusterIgnored',
      message: `spec.preferredCluster "${preferredCluster}" moves nothing without an action; set action: Relocate`,
    },
  ];
}
