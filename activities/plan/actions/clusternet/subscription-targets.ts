import { isObject } from '../../../../api/core/json.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import type { KubeObject } from '../../../../kube/object.js';
import { bindingOf, isReachable } from './clusternet.js';
import type { ManagedCluster } from './clusternet.js';
import { evaluateSelector } from '../../../../api/core/label-selector.js';

/** The clusters that the subscribers select, or why the subscribers are rejected. */
export type SubscriberTargets =
  | { ok: true; matched: ManagedCluster[]; warning?: Warning }
  | ({ ok: false } & Refusal);

/**
 * Finds the clusters that the subscribers select. Rejects subscribers that match no known cluster, because Clusternet
 * also acts on an empty match and would remove the feeds from every cluster (S3.39).
 */
export function selectSubscriberClusters(
  subscribers: unknown,
  clusters: readonly ManagedCluster[],
): SubscriberTargets {
  if (!Array.isArray(subscribers) || subscribers.length === 0) {
    return refuse('subscribers is empty; select the clusters with a clusterAffinity');
  }
  const matched = new Set<ManagedCluster>();
  const unmatched: number[] = [];
  for (const [index, subscriber] of (subscribers as unknown[]).entries()) {
    const affinity = isObject(subscriber) ? subscriber.clusterAffinity : undefined;
    if (affinity === undefined || affinity === null) {
      return refuse(
        `subscribers[${index}] has no clusterAffinity; specify the cluster labels, or {} for all clusters`,
      );
    }
    let found = false;
    for (const cluster of [{ metadata: { name: '' } } as ManagedCluster, ...clusters]) {
      const result = evaluateSelector(affinity, cluster.metadata.labels ?? {});
      if (!result.ok)
        return refuse(`clusterAffinity of subscribers[${index}] is not valid: ${result.message}`);
      if (!result.matches || cluster.metadata.name === '') continue;
      found = true;
      matched.add(cluster);
    }
    if (!found) unmatched.push(index);
  }
  if (matched.size === 0) {
    const known = clusters.map(bindingOf);
    const shown = known.length === 0 ? 'none' : known.slice(0, 20).join(', ');
    return {
      ok: false,
      reason: 'NoMatchingCluster',
      message: `no ManagedCluster matches the clusterAffinity of the subscribers, which would remove the feeds from every cluster; known clusters are ${shown}: correct the labels, or use operation Delete if that is intended`,
    };
  }
  return {
    ok: true,
    matched: [...matched],
    ...(unmatched.length > 0 && {
      warning: asWarning(
        'NoClusterMatches',
        `no ManagedCluster matches ${unmatched.map((index) => `subscribers[${index}]`).join(', ')}`,
      ),
    }),
  };
}

/**
 * Returns a message if the new subscribers would stop running workloads without starting them elsewhere. Clusternet
 * does not bind a cluster that is not Ready, so selecting only such clusters is the same as selecting none. A
 * Subscription that tolerates their taint is bound to them, but still stops the running workloads.
 *
 * @param bound the clusters that the Subscription is currently bound to, as `namespace/name`
 * @returns undefined if nothing is stopped, or if a Ready cluster takes over
 */
export function checkWorkloadsStranded(
  matched: readonly ManagedCluster[],
  bound: readonly string[],
  clusters: readonly ManagedCluster[],
): string | undefined {
  if (matched.some(isReachable)) return undefined;
  const running = clusters.filter((one) => isReachable(one) && bound.includes(bindingOf(one))).map(bindingOf);
  if (running.length === 0) return undefined;
  return `none of the clusters that the subscribers select is Ready (${matched.map(bindingOf).join(', ')}): Clusternet would remove the feeds from ${running.join(', ')} without deploying them elsewhere; wait until one is Ready, select others, or use operation Delete to stop them`;
}

/** The clusters that a Subscription's subscribers select, whether or not they are Ready. */
export function listSelectedClusters(
  subscription: KubeObject | undefined,
  clusters: readonly ManagedCluster[],
): ManagedCluster[] {
  const spec = isObject(subscription?.spec) ? subscription.spec : {};
  const targets = selectSubscriberClusters(spec.subscribers, clusters);
  return targets.ok ? targets.matched : [];
}

const refuse = (message: string): { ok: false } & Refusal => ({ ok: false, reason: 'InvalidSpec', message });
