/**
 * Validates the spec of a DRPlacementControl (P2). Pure, so that admission and the workflow can report the same result.
 */
import { vrgNamespaceOf } from './control.js';
import { findOtherWorkOwner } from './managed-objects.js';
import { RAMEN_ANNOTATIONS, namespaceWorkName, vrgViewName, vrgWorkName } from './names.js';
import type { DRCluster, DRPlacementControl, DRPolicy, KubeObjectProtection, ManifestWork } from './types.js';
import { checkPlacementRef, selectedClusters, type PlacementRefContext } from './validate-placement.js';
import { awaited, refused, type DrpcFinding } from './finding.js';
import { findPeerClassWait } from './policy.js';
import { protectSeparateVms } from './recipe.js';

/** Another DRPlacementControl on the same hub. */
export interface DrpcNeighbor {
  namespace: string;
  name: string;
  /** Namespace of its VRG on the managed clusters. */
  vrgNamespace: string;
  clusters: readonly string[];
  protectedNamespaces: readonly string[];
  kubeObjectProtection?: KubeObjectProtection;
}

/** The namespace to which the ApplicationSets of a Placement deploy, or why it is unknown (P1.6). */
export type ApplicationDestination =
  | { kind: 'named'; namespace: string; /** The ApplicationSet's name. */ set: string }
  | { kind: 'unset' | 'ambiguous'; message: string };

/** The objects and state that a DRPlacementControl is validated against. */
export interface DrpcValidationContext extends PlacementRefContext {
  /** The last confirmed primary cluster. */
  home?: string;
  /** Namespace of the VRG on the managed clusters (P1.6). */
  vrgNamespace: string;
  /** Set if the ApplicationSet deploys to a different namespace and is not trusted to do so. */
  untrustedDestination?: string;
  /** Undefined if no ApplicationSet uses the Placement. */
  destination?: ApplicationDestination;
  /** Undefined if it does not exist. */
  policy?: DRPolicy;
  isMetro: boolean;
  drClusters: readonly DRCluster[];

  /** The ManifestWorks with the VRG's name on both clusters. */
  works: readonly ManifestWork[];
  neighbors: readonly DrpcNeighbor[];
  /** `ramenOpsNamespace` from the Ramen config; `unread` if the config cannot be read. */
  opsNamespace: { kind: 'read'; name?: string } | { kind: 'unread'; message: string };
  /** By cluster, the feature of its VRG that Drover does not support (P2.8). */
  unsupported: Readonly<Record<string, string>>;
}

const MAX_NAME_LENGTH = 253;

/**
 * Validates a DRPlacementControl.
 *
 * @returns all findings, in the order of P2. The spec is accepted if none is `refused` or `awaited`.
 */
export function validateDrpcSpec(drpc: DRPlacementControl, context: DrpcValidationContext): DrpcFinding[] {
  const requested = requestedClusterOf(drpc, context);
  return [
    ...checkPlacementRef(drpc, context),
    ...checkPolicyRef(drpc, context),
    ...checkRequestedCluster(requested),
    ...checkFirstDeploy(drpc, context),
    ...checkForeignNamespace(drpc, context),
    ...checkDestination(context),
    ...checkDryRun(drpc, context),
    ...checkProtectedNamespaces(drpc, context),
    ...checkUnsupported(context),
    ...checkNetworkMapping(drpc, context),
    ...checkNames(drpc, context),
    ...checkIgnoredPreferredCluster(drpc, context),
  ];
}

/** Validates only what a change to another object cannot fix: the requested cluster and `dryRun` (P2.3, P2.4, P2.6). */
export const validateDrpcRequest = (
  drpc: DRPlacementControl,
  context: DrpcValidationContext,
): DrpcFinding[] => [
  ...checkRequestedCluster(requestedClusterOf(drpc, context)),
  ...checkDryRun(drpc, context),
];

/**
 * Returns the DRPlacementControls that are older than `self`. In a conflict the newer one is rejected, so it never
 * blocks an older one.
 */
export function findDrpcNeighbors(
  self: DRPlacementControl,
  controls: readonly DRPlacementControl[],
  policies: readonly DRPolicy[],
): DrpcNeighbor[] {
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
      kubeObjectProtection: other.spec.kubeObjectProtection,
    }));
}

const ownNamespace = ({ metadata }: DRPlacementControl): string => metadata.namespace ?? '';

/** P2.2. */
function checkPolicyRef({ spec }: DRPlacementControl, context: DrpcValidationContext): DrpcFinding[] {
  const name = spec.drPolicyRef.name ?? '';
  const { policy, drClusters, isDeployed } = context;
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
  if (validated?.status !== 'True')
    return [
      awaited(
        `DRPolicy "${name}" is not Validated yet${validated?.message === undefined ? '' : `: ${validated.message}`}`,
      ),
    ];
  // The classes in the first manifest decide for good how each claim is replicated (P22.4).
  const pending = findPeerClassWait(policy);
  return pending === undefined ? [] : [awaited(`DRPolicy "${name}" has no peerClasses yet: ${pending}`)];
}

interface RequestedCluster {
  path: 'spec.preferredCluster' | 'spec.failoverCluster';
  value: string;
  for: string;
  /** Undefined if unknown. */
  allowed: readonly string[] | undefined;
}

/** Returns the cluster that the spec requests, if any. */
function requestedClusterOf(
  { spec }: DRPlacementControl,
  { policy, isDeployed }: DrpcValidationContext,
): RequestedCluster | undefined {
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
function checkRequestedCluster(requested: RequestedCluster | undefined): DrpcFinding[] {
  if (requested?.allowed === undefined) return [];
  const { path, value, allowed } = requested;
  if (allowed.includes(value)) return [];
  const choice = `one of ${allowed.join(', ')}`;
  return [
    refused(
      value === ''
        ? `${path} is empty: ${requested.for} needs ${choice}`
        : `${path} "${value}": must be ${choice}`,
    ),
  ];
}

/** P2.5. */
function checkFirstDeploy(drpc: DRPlacementControl, context: DrpcValidationContext): DrpcFinding[] {
  if (context.isDeployed) return [];
  const [selected] = selectedClusters(context.decisions);
  const { preferredCluster = '' } = drpc.spec;
  if (!drpc.spec.action && selected !== undefined && selected !== preferredCluster)
    return [
      refused(
        `spec.preferredCluster "${preferredCluster}": the Placement already selects "${selected}"; set it to that cluster`,
        'PlacementConflict',
      ),
    ];
  return [];
}

/** P1.6, P2.5. */
function checkForeignNamespace(drpc: DRPlacementControl, context: DrpcValidationContext): DrpcFinding[] {
  if (context.isDeployed) return [];
  if (context.untrustedDestination !== undefined)
    return [
      refused(
        `its ApplicationSet deploys to "${context.untrustedDestination}": a different namespace is allowed only if the worker's --gitops-namespaces includes "${ownNamespace(drpc)}"`,
        'ForeignNamespace',
      ),
    ];
  const annotated = drpc.metadata.annotations?.[RAMEN_ANNOTATIONS.appNamespace];
  return annotated === undefined || annotated === context.vrgNamespace
    ? []
    : [
        refused(
          `annotation ${RAMEN_ANNOTATIONS.appNamespace} "${annotated}": only "${context.vrgNamespace}" is allowed; create the DRPlacementControl again without the annotation, or on a restored hub restore its ApplicationSet`,
          'ForeignNamespace',
        ),
      ];
}

/** P2.10: a move deletes the application from its namespace, so that namespace must be the protected one. */
function checkDestination({ destination, vrgNamespace, isDeployed }: DrpcValidationContext): DrpcFinding[] {
  if (destination === undefined || (destination.kind === 'unset' && isDeployed)) return [];
  if (destination.kind !== 'named') return [refused(destination.message, 'NamespaceMismatch')];
  if (destination.namespace === vrgNamespace) return [];
  return [
    refused(
      `ApplicationSet "${destination.set}" deploys to namespace "${destination.namespace}", but the protected namespace is "${vrgNamespace}", so a move would delete unprotected volumes; restore the destination, or delete the DRPlacementControl and create it again without spec.action`,
      'NamespaceMismatch',
    ),
  ];
}

/** P2.6. */
function checkDryRun({ spec }: DRPlacementControl, { home, isMetro }: DrpcValidationContext): DrpcFinding[] {
  if (spec.dryRun !== true) return [];
  if (spec.action !== 'Failover')
    return [refused(`spec.dryRun is only valid with action Failover, not "${spec.action ?? ''}"`)];
  if (home !== undefined && spec.failoverCluster === home)
    return [
      refused(
        `spec.failoverCluster "${home}" is the primary cluster: a test failover must target the other cluster`,
      ),
    ];
  return isMetro
    ? [
        refused(
          'spec.dryRun: both clusters share the same storage, so a test failover would add a second writer',
        ),
      ]
    : [];
}

/** P2.7. */
function checkProtectedNamespaces(drpc: DRPlacementControl, context: DrpcValidationContext): DrpcFinding[] {
  const wanted = drpc.spec.protectedNamespaces ?? [];
  const { opsNamespace } = context;
  if (opsNamespace.kind === 'unread') return wanted.length === 0 ? [] : [awaited(opsNamespace.message)];
  const ops = opsNamespace.name;
  const own = ownNamespace(drpc);
  if (own !== ops)
    return wanted.length === 0
      ? []
      : [
          refused(
            `spec.protectedNamespaces: only allowed in ramenOpsNamespace${ops === undefined ? ', which is not set' : ` "${ops}"`}, not in "${own}"`,
          ),
        ];
  if (wanted.length === 0)
    return [refused(`spec.protectedNamespaces is empty: in "${own}" it must list the namespaces to protect`)];
  if (wanted.includes(own))
    return [refused(`spec.protectedNamespaces must not include ramenOpsNamespace "${own}"`)];
  const shared = context.neighbors.find(
    (other) =>
      other.namespace === ops &&
      !protectSeparateVms(drpc.spec.kubeObjectProtection, other.kubeObjectProtection, own) &&
      isOnCommonCluster(other, context) &&
      other.protectedNamespaces.some((each) => wanted.includes(each)),
  );
  return shared === undefined
    ? []
    : [
        refused(
          `spec.protectedNamespaces: "${shared.namespace}/${shared.name}" already protects ${shared.protectedNamespaces.filter((each) => wanted.includes(each)).join(', ')}`,
        ),
      ];
}

const isOnCommonCluster = ({ clusters }: DrpcNeighbor, { policy }: DrpcValidationContext): boolean =>
  policy?.spec.drClusters.some((cluster) => clusters.includes(cluster)) === true;

/** P2.8. */
const checkUnsupported = ({ unsupported }: DrpcValidationContext): DrpcFinding[] =>
  Object.entries(unsupported).map(([cluster, what]) =>
    refused(
      `the VolumeReplicationGroup on ${cluster} uses a feature that Drover does not support: ${what}`,
      'UnsupportedField',
    ),
  );

/** P18.7. An application that Drover already protects must still be able to fail over. */
function checkNetworkMapping(
  { spec }: DRPlacementControl,
  { policy, isDeployed, home }: DrpcValidationContext,
): DrpcFinding[] {
  if (policy?.spec.networkMappingRef === undefined) return [];
  const message = `DRPolicy "${policy.metadata.name}" has spec.networkMappingRef, but Drover does not translate the static IP addresses of virtual machines; ${isDeployed ? 'to relocate with the same addresses, remove that field' : 'use a policy without it'}`;
  const relocates = spec.action === 'Relocate' && home !== undefined && spec.preferredCluster !== home;
  return [
    isDeployed && !relocates
      ? { kind: 'warning', reason: 'NetworkMappingIgnored', message }
      : refused(message, 'UnsupportedField'),
  ];
}

/** P2.9. */
function checkNames(drpc: DRPlacementControl, context: DrpcValidationContext): DrpcFinding[] {
  const { name, uid } = drpc.metadata;
  const { vrgNamespace } = context;
  const long = [vrgWorkName, namespaceWorkName, vrgViewName]
    .map((nameOf) => nameOf(name, vrgNamespace))
    .find((each) => each.length > MAX_NAME_LENGTH);
  if (long !== undefined)
    return [
      refused(
        `metadata.name: its ManifestWork name would be ${long.length} characters long; the limit is ${MAX_NAME_LENGTH}`,
      ),
    ];
  // `shop/db-prod` and `prod-shop/db` produce the same ManifestWork name.
  const [conflicting] = [
    ...context.works.flatMap((work) => findOtherWorkOwner(work, drpc.metadata) ?? []),
    ...context.neighbors
      .filter(
        (other) =>
          vrgWorkName(other.name, other.vrgNamespace) === vrgWorkName(name, vrgNamespace) &&
          isOnCommonCluster(other, context),
      )
      .map((other) => `${other.namespace}/${other.name}`),
  ];
  if (conflicting !== undefined && !context.isDeployed)
    return [
      refused(
        `"${conflicting}" already owns the ManifestWork for VolumeReplicationGroup "${vrgNamespace}/${name}"; use another name`,
        'VrgConflict',
      ),
    ];
  const left = context.isDeployed ? undefined : context.works.find((work) => isLeftBehind(work, uid));
  return left === undefined
    ? []
    : [
        refused(
          `ManifestWork "${left.metadata.namespace ?? ''}/${left.metadata.name}" of an earlier DRPlacementControl is still being deleted: when its cluster returns, it would wipe this one's replicas; wait for the deletion, or use another name`,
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

/** P2.3: warns about a `preferredCluster` that has no effect. */
function checkIgnoredPreferredCluster(
  { spec, status }: DRPlacementControl,
  { isDeployed }: DrpcValidationContext,
): DrpcFinding[] {
  const previous = status?.preferredDecision?.clusterName;
  const { preferredCluster = '' } = spec;
  if (
    spec.action ||
    !isDeployed ||
    previous === undefined ||
    preferredCluster === '' ||
    previous === preferredCluster
  )
    return [];
  return [
    {
      kind: 'warning',
      reason: 'PreferredClusterIgnored',
      message: `spec.preferredCluster "${preferredCluster}" has no effect without an action; set action: Relocate`,
    },
  ];
}
