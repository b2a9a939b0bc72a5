/** Helpers shared by the Clusternet actions. */
import type { Refusal } from '../../../../api/core/refusal.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isKindNotFound } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';

export const APPS = 'apps.clusternet.io/v1alpha1';
export const CLUSTERS = 'clusters.clusternet.io/v1beta1';
/** Label on Bases and Descriptions that holds the UID of their Subscription. */
export const SUBSCRIPTION_UID = 'apps.clusternet.io/subs.uid';
/** Label on Descriptions that holds the UID of their Base. */
export const ORIGIN_UID = 'apps.clusternet.io/config.uid';

/** Label that Clusternet sets on a ManagedCluster to its clusterId. */
export const CLUSTER_ID = 'clusters.clusternet.io/cluster-id';

/** A member cluster. */
export interface ManagedCluster extends KubeObject {
  spec?: { clusterId?: string };
  status?: { conditions?: { type: string; status: string }[] };
}

/** Formats a cluster as `namespace/name`, the form Clusternet uses in bindings. */
export const bindingOf = (cluster: ManagedCluster): string =>
  `${cluster.metadata.namespace ?? ''}/${cluster.metadata.name}`;

/** Whether Clusternet reports the cluster as Ready. */
export const isReachable = (cluster: ManagedCluster): boolean =>
  cluster.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

export async function listManagedClusters(kube: KubeClient, signal: AbortSignal): Promise<ManagedCluster[]> {
  const list = await kube.list<ManagedCluster>({ apiVersion: CLUSTERS, kind: 'ManagedCluster' }, { signal });
  return list.items;
}

/** Returns a rejection if the cluster does not serve a Clusternet kind, otherwise undefined. */
export async function checkClusternetKind(kube: KubeClient, kind: string): Promise<Refusal | undefined> {
  try {
    await kube.resolve(APPS, kind);
    return undefined;
  } catch (error) {
    if (!isKindNotFound(error)) throw error;
    return {
      reason: 'KindNotFound',
      message: `the cluster does not serve kind ${kind} of ${APPS}: Clusternet is not installed; install Clusternet, or remove this action`,
    };
  }
}

/** Returns the bindings whose cluster is not Ready or is unknown to Clusternet. */
export function findUnreachableBindings(
  bindings: readonly string[],
  clusters: readonly ManagedCluster[],
): string[] {
  const reachable = new Set(clusters.filter(isReachable).map(bindingOf));
  return bindings.filter((binding) => !reachable.has(binding));
}
