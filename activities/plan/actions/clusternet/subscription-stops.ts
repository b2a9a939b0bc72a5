/**
 * Checks whether the workloads that a Subscription action removed have really stopped. Clusternet drops its records for
 * an unreachable cluster without waiting, so "deleted" does not mean "stopped" (S3.41).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isObject } from '../../../../api/core/json.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { findRemainingObjects } from './child-check.js';
import {
  APPS,
  bindingOf,
  isReachable,
  listManagedClusters,
  findUnreachableBindings,
  SUBSCRIPTION_UID,
} from './clusternet.js';
import type { ManagedCluster } from './clusternet.js';
import type { Attempt } from '../../attempt/handler.js';
import { listSelectedClusters } from './subscription-targets.js';

/** Clusters in which workloads may still be running, and why. */
export interface UnconfirmedStops {
  /** `namespace/name`, as in bindings. */
  clusters: string[];
  message: string;
}

/** Maximum wait for objects to disappear from a cluster that can be inspected. */
const REMOVAL_WAIT_MS = 10_000;
const POLL_INTERVAL_MS = 500;
const MARGIN_MS = 1500;
const MAX_LEFT = 5;

export interface SubscriptionRemoval {
  /** Clusters that the Subscription was removed from, as `namespace/name`. */
  bindings: readonly string[];
  /** Clusters that it still selects, whether or not they are currently bound. */
  kept: readonly string[];
  /** The previous Subscription, used for its feeds and subscribers. */
  former: KubeObject | undefined;
}

/**
 * Finds the clusters that cannot confirm a removal. Clusternet unbinds a cluster as soon as it is not Ready, so a
 * selected cluster that is unreachable counts even though it is no longer bound.
 *
 * @param inspect whether the removal has already been requested; if so, waits for it and inspects the reachable
 *   clusters
 * @returns undefined if every removal is confirmed
 */
export async function findUnconfirmedStops(
  attempt: Attempt,
  { bindings, kept, former }: SubscriptionRemoval,
  inspect: boolean,
): Promise<UnconfirmedStops | undefined> {
  let clusters: ManagedCluster[];
  try {
    clusters = await listManagedClusters(attempt.kube, attempt.signal);
  } catch (error) {
    if (attempt.signal.aborted || !(error instanceof KubeError)) throw error;
    if (bindings.length === 0) return undefined;
    const message = `StopUnconfirmed: cannot confirm that the workloads in ${bindings.join(', ')} have stopped (${error.message})`;
    return { clusters: [...bindings], message };
  }
  const abandoned = listSelectedClusters(former, clusters)
    .filter((cluster) => !isReachable(cluster))
    .map(bindingOf)
    .filter((binding) => !kept.includes(binding) && !bindings.includes(binding));
  const lost = [...findUnreachableBindings(bindings, clusters), ...abandoned];
  const texts: string[] = [];
  if (lost.length > 0) {
    texts.push(
      `${lost.join(', ')} ${lost.length === 1 ? 'is' : 'are'} unreachable, so the workloads there may still be running`,
    );
  }
  const notStopped: string[] = [];
  const keys = feedKeys(former);
  if (inspect) {
    const reached = clusters.filter(
      (one) => bindings.includes(bindingOf(one)) && !lost.includes(bindingOf(one)),
    );
    for (const cluster of reached) {
      const { left, pending } = await waitUntilStopped(attempt, cluster, keys, former?.metadata.uid);
      if (left.length === 0 && pending === undefined) continue;
      notStopped.push(bindingOf(cluster));
      const shown = `still has ${left.slice(0, MAX_LEFT).join(', ')}${left.length > MAX_LEFT ? ', …' : ''}`;
      const open = `is not responding to Clusternet, which has not yet removed the workloads there (Description ${pending ?? ''})`;
      texts.push(`${bindingOf(cluster)} ${left.length > 0 ? shown : open}`);
    }
  }
  if (texts.length === 0) return undefined;
  return {
    clusters: [...lost, ...notStopped],
    message: `StopUnconfirmed: ${texts.join('; ')}; make sure that they have stopped before starting a replacement`,
  };
}

/** What is left after a removal, in the cluster (if it can be inspected) and in Clusternet's records. */
interface Remains {
  left: string[];
  /** A Description that Clusternet has not finished deleting. */
  pending: string | undefined;
}

async function waitUntilStopped(
  attempt: Attempt,
  cluster: ManagedCluster,
  keys: readonly ObjectKey[],
  uid: string | undefined,
): Promise<Remains> {
  const end = Math.min(Date.now() + REMOVAL_WAIT_MS, attempt.deadline - MARGIN_MS);
  for (;;) {
    // While a Description remains, the removal is unconfirmed regardless of the cluster's state.
    const pending = uid === undefined ? undefined : await pendingRemoval(attempt, cluster, uid);
    const left =
      pending !== undefined || keys.length === 0
        ? []
        : ((await findRemainingObjects(attempt, cluster, keys)) ?? []);
    const isGone = left.length === 0 && pending === undefined;
    if (isGone || Date.now() + POLL_INTERVAL_MS >= end) return { left, pending };
    await sleep(POLL_INTERVAL_MS);
    attempt.signal.throwIfAborted();
  }
}

/**
 * Clusternet releases a Subscription and its Bases before it removes anything from the clusters. The Descriptions
 * remain until the removal is complete.
 */
async function pendingRemoval(
  { kube, signal }: Attempt,
  cluster: ManagedCluster,
  uid: string,
): Promise<string | undefined> {
  try {
    const { items } = await kube.list(
      { apiVersion: APPS, kind: 'Description' },
      { namespace: cluster.metadata.namespace ?? '', labelSelector: `${SUBSCRIPTION_UID}=${uid}`, signal },
    );
    return items[0]?.metadata.name;
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError)) throw error;
    // An account may be allowed to change Subscriptions without being allowed to read Descriptions.
    return undefined;
  }
}

/**
 * Keys of the objects that a Subscription deploys. Charts are excluded because they are not objects in the child
 * cluster.
 */
function feedKeys(subscription: KubeObject | undefined): ObjectKey[] {
  const spec = isObject(subscription?.spec) ? subscription.spec : {};
  const feeds = Array.isArray(spec.feeds) ? (spec.feeds as unknown[]) : [];
  return feeds.filter(isObject).flatMap(({ apiVersion, kind, name, namespace }): ObjectKey[] => {
    if (typeof apiVersion !== 'string' || typeof kind !== 'string' || typeof name !== 'string') return [];
    if (kind === 'HelmChart') return [];
    return [{ apiVersion, kind, name, ...(typeof namespace === 'string' && { namespace }) }];
  });
}

/** Clusters that a Subscription is bound to, as `namespace/name`. */
export function bindingsOf(subscription: KubeObject | undefined): string[] {
  const status = subscription?.status;
  return isObject(status) && Array.isArray(status.bindingClusters) ? status.bindingClusters.map(String) : [];
}
