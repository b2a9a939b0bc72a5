/** What a DRPlacementControl stands among: its policy, clusters, Placement and names. Read once for each activity. */
import { isMetro } from '../../api/placement/policy.js';
import { vrgInWork } from '../../api/placement/managed-objects.js';
import { RAMEN_ANNOTATIONS, RAMEN_LABELS, workName } from '../../api/placement/names.js';
import type { DRCluster, DRPlacementControl, DRPolicy, ManifestWork } from '../../api/placement/types.js';
import type { Site } from '../../workflows/placement/contract-activities.js';
import { namesOf, type Hub, type Names } from './hub.js';
import { planOf } from '../../api/placement/recorded-plan.js';

/** What was found. */
export interface Scene {
  /** Undefined: gone. */
  drpc: DRPlacementControl | undefined;
  policy: DRPolicy | undefined;
  /** Of both clusters, as far as they are there. */
  drClusters: DRCluster[];
  /** Names of both clusters; fewer where nobody says which. */
  clusters: string[];
  names: Names;
  isMetro: boolean;
}

/** Reads the scene. What the caller knows of it holds (P1.6, P4.1). */
export async function readScene(
  hub: Hub,
  place: { namespace: string; name: string },
  site: Site,
): Promise<Scene> {
  const drpc = await hub.drpc(place);
  const policyName = drpc?.spec.drPolicyRef.name;
  const policy = policyName === undefined ? undefined : await hub.policy(policyName);
  const plan = planOf(drpc);
  const clusters = site.clusters ?? policy?.spec.drClusters ?? plan?.clusters ?? [];
  const drClusters = (await Promise.all(clusters.map((name) => hub.drCluster(name)))).filter(
    (found) => found !== undefined,
  );
  const vrgNamespace =
    site.vrgNamespace ?? (drpc === undefined ? place.namespace : await vrgNamespaceOf(hub, drpc, clusters));
  return {
    ...{ drpc, policy, drClusters, clusters: [...clusters] },
    names: namesOf(place, vrgNamespace),
    isMetro: policy !== undefined && isMetro(policy),
  };
}

interface ApplicationSet {
  spec?: {
    generators?: { clusterDecisionResource?: { labelSelector?: { matchLabels?: Record<string, string> } } }[];
    template?: { spec?: { destination?: { namespace?: string } } };
  };
}

/**
 * Namespace of the VRG (P1.6). What an annotation says counts only where the original has already made a manifest there for
 * this very object: else who writes the annotation could demote the volumes of any namespace.
 */
async function vrgNamespaceOf(
  hub: Hub,
  drpc: DRPlacementControl,
  clusters: readonly string[],
): Promise<string> {
  const { namespace: own = '', name, annotations = {} } = drpc.metadata;
  const placement = drpc.spec.placementRef.name ?? '';
  const sets = await hub.list<ApplicationSet>(
    { apiVersion: 'argoproj.io/v1alpha1', kind: 'ApplicationSet' },
    { namespace: own },
  );
  const destination = sets.find(({ spec }) =>
    spec?.generators?.some(
      ({ clusterDecisionResource }) =>
        clusterDecisionResource?.labelSelector?.matchLabels?.[RAMEN_LABELS.placement] === placement,
    ),
  )?.spec?.template?.spec?.destination?.namespace;
  const said = annotations[RAMEN_ANNOTATIONS.appNamespace];
  const ordinary = destination ?? own;
  if (said === undefined || said === ordinary) return ordinary;
  const works: (ManifestWork | undefined)[] = await Promise.all(
    clusters.map((cluster) => hub.work(cluster, workName(name, said))),
  );
  const isTaken = works.some(
    (work) => vrgInWork(work)?.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid] === drpc.metadata.uid,
  );
  return isTaken ? said : ordinary;
}
