/** The context of a DRPlacementControl: its policy, clusters, Placement and object names. Read once per activity. */
import { vrgNamespaceOf } from '../../api/placement/control.js';
import { isMetro } from '../../api/placement/policy.js';
import { vrgInWork } from '../../api/placement/managed-objects.js';
import { RAMEN_ANNOTATIONS, vrgWorkName } from '../../api/placement/names.js';
import type { DRCluster, DRPlacementControl, DRPolicy } from '../../api/placement/types.js';
import type { ApplicationDestination } from '../../api/placement/validate.js';
import type { PlacementSite } from '../../workflows/placement/contract/activities.js';
import { findApplicationDestination } from '../../api/placement/application-sets.js';
import { drpcObjectNames, type PlacementHubClient, type DrpcObjectNames } from './hub.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';

export interface DrpcContext {
  /** Undefined if it was deleted. */
  drpc: DRPlacementControl | undefined;
  policy: DRPolicy | undefined;
  /** The DRClusters that were requested and exist. */
  drClusters: DRCluster[];
  /** Names of both clusters, or fewer if they cannot be determined. */
  clusters: string[];
  names: DrpcObjectNames;
  isMetro: boolean;
  /** Set if the ApplicationSet deploys to a different namespace and is not trusted to do so. */
  untrustedDestination?: string;
}

/**
 * Reads the context. Values that the caller already has in `site` take precedence (P1.6, P4.1).
 *
 * @param options.isBrief read DRClusters only for Metro DR
 */
export async function readDrpcContext(
  hub: PlacementHubClient,
  place: { namespace: string; name: string },
  site: PlacementSite,
  { isBrief = false }: { isBrief?: boolean | undefined } = {},
): Promise<DrpcContext> {
  const drpc = await hub.drpc(place);
  const policyName = drpc?.spec.drPolicyRef.name;
  const policy = policyName === undefined ? undefined : await hub.policy(policyName);
  const clusters = site.clusters ?? policy?.spec.drClusters ?? (await recordedClusters(hub, drpc));
  const metro = policy !== undefined && isMetro(policy);
  const needed = isBrief && !metro ? [] : clusters;
  const drClusters = (await Promise.all(needed.map((name) => hub.drCluster(name)))).filter(
    (found) => found !== undefined,
  );
  const { vrgNamespace, untrustedDestination } =
    site.vrgNamespace !== undefined || drpc === undefined
      ? { vrgNamespace: site.vrgNamespace ?? place.namespace }
      : await findNamespace(hub, drpc, clusters);
  return {
    drpc,
    policy,
    drClusters,
    clusters: [...clusters],
    untrustedDestination,
    names: drpcObjectNames(place, vrgNamespace),
    isMetro: metro,
  };
}

/** Reads the destination of the ApplicationSets that use the Placement. Undefined if there are none. */
export async function readApplicationDestination(
  hub: PlacementHubClient,
  { metadata, spec }: DRPlacementControl,
  mayRecall = false,
): Promise<ApplicationDestination | undefined> {
  const sets = await hub.applicationSets(metadata.namespace ?? '', mayRecall);
  return findApplicationDestination(sets, spec.placementRef.name ?? '');
}

/**
 * Determines the VRG's namespace (P1.6). The annotation is trusted only if Ramen has already created a manifest in that
 * namespace for this exact object. Otherwise, any user who can set the annotation could demote the volumes of any
 * namespace.
 */
async function findNamespace(
  hub: PlacementHubClient,
  drpc: DRPlacementControl,
  clusters: readonly string[],
): Promise<{ vrgNamespace: string; untrustedDestination?: string }> {
  const { namespace: own = '' } = drpc.metadata;
  const found = await readApplicationDestination(hub, drpc);
  // Validation rejects a destination without a name, so nothing is deployed to the fallback.
  const destination = found?.kind === 'named' ? found.namespace : undefined;
  const recorded = vrgNamespaceOf(drpc);
  const isTrusted = destination === undefined || destination === own || hub.gitopsNamespaces.includes(own);
  if (isTrusted && recorded === (destination ?? own)) return { vrgNamespace: recorded };
  if (await hasOwnWork(hub, drpc, clusters)) return { vrgNamespace: recorded };
  return isTrusted
    ? { vrgNamespace: destination ?? own }
    : { vrgNamespace: own, untrustedDestination: destination };
}

/**
 * Returns the clusters of the recorded plan. The object's creator can forge the plan, so an existing manifest must
 * confirm it.
 */
async function recordedClusters(
  hub: PlacementHubClient,
  drpc: DRPlacementControl | undefined,
): Promise<readonly string[]> {
  const clusters = recordedPlanOf(drpc)?.clusters ?? [];
  return drpc !== undefined && (await hasOwnWork(hub, drpc, clusters)) ? clusters : [];
}

/** Whether one of the clusters has a manifest for this exact object in the namespace that the object declares. */
async function hasOwnWork(
  hub: PlacementHubClient,
  drpc: DRPlacementControl,
  clusters: readonly string[],
): Promise<boolean> {
  const { name, uid } = drpc.metadata;
  const works = await Promise.all(
    clusters.map((cluster) => hub.work(cluster, vrgWorkName(name, vrgNamespaceOf(drpc)))),
  );
  return works.some((work) => vrgInWork(work)?.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid] === uid);
}
