/**
 * Verifies Descriptions against the child clusters. A Description reports Success as soon as its objects are accepted,
 * and keeps reporting it while a change rolls out. Clusternet also does not repair later changes in the cluster. So
 * only the cluster itself shows whether an application is running.
 */
import { isObject } from '../../../../api/core/json.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isNotFound, isRetryable, KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { connectToChildCluster } from './child-cluster.js';
import type { ChildConnection } from './child-cluster.js';
import { evaluateObjectReadiness } from './child-readiness.js';
import { APPS, bindingOf, isReachable, listManagedClusters, SUBSCRIPTION_UID } from './clusternet.js';
import type { ManagedCluster } from './clusternet.js';
import { findDriftedPaths } from './drift.js';
import type { Attempt } from '../../attempt/handler.js';
import { listDeployedObjects } from './subscription-ready.js';

export type ChildCheckResult =
  | {
      kind: 'ready';
      /** Clusters, as `namespace/name`, in which all objects were verified. */
      verified: string[];
      /** Clusters that could not be inspected, or only partly, with the reason. */
      unverified: { binding: string; why: string }[];
      /** Objects that exist but differ from what was deployed. */
      drift: string[];
    }
  | { kind: 'waiting'; for: string; failure?: string };

export interface ChildCheckTimeouts {
  timeoutMs: number;
  /** How long a difference is treated as a rollout in progress. After that it counts as drift. */
  driftAfterMs: number;
}

/** Clusternet applies a change within seconds. A difference that lasts longer was made in the child cluster. */
export const DRIFT_AFTER_MS = 15_000;
const POLL_INTERVAL_MS = 1000;
/** Maximum number of items listed in a message. */
const MAX_NAMED = 5;

const HELM_NOT_INSPECTED = 'objects from a Helm chart are checked only through the release status';

interface Observations {
  /** Clusters in which objects were inspected. */
  objects: Set<string>;
  /** Clusters with charts, whose objects are not known here. */
  charts: Set<string>;
  waiting: string[];
  failures: string[];
  drift: string[];
}

/**
 * Polls every cluster that a Subscription is bound to until all objects in its Descriptions exist, match what was
 * deployed, and are ready. Calls `progress` with what it is waiting for.
 *
 * @param subscription the result of `evaluateSubscriptionReadiness`; `stale` Descriptions are skipped
 */
export async function checkChildClusters(
  attempt: Attempt,
  subscription: { uid: string; bindings: readonly string[]; stale: readonly string[] },
  bounds: ChildCheckTimeouts,
  progress: (waitingFor: string) => void,
): Promise<ChildCheckResult> {
  const { kube, signal } = attempt;
  const started = Date.now();
  const clusters = await listManagedClusters(kube, signal);
  const children = new Map<string, ChildConnection>();
  for (const binding of subscription.bindings) {
    const cluster = clusters.find((one) => bindingOf(one) === binding);
    children.set(
      binding,
      cluster === undefined
        ? { ok: false, why: 'no ManagedCluster with this name exists' }
        : await connectToChildCluster(attempt, cluster),
    );
  }
  const open = [...children].flatMap(([binding, child]) => (child.ok ? [{ binding, kube: child.kube }] : []));
  const unverified = [...children].flatMap(([binding, child]) =>
    child.ok ? [] : [{ binding, why: child.why }],
  );
  if (open.length === 0) return { kind: 'ready', verified: [], unverified, drift: [] };
  for (;;) {
    const seen = await inspectClusters(attempt, subscription, open);
    const elapsed = Date.now() - started;
    const isStable = elapsed >= bounds.driftAfterMs;
    const pending = [...seen.failures, ...seen.waiting, ...(isStable ? [] : seen.drift)];
    if (pending.length === 0) {
      const charts = open
        .filter(({ binding }) => seen.charts.has(binding))
        .map(({ binding }) => ({ binding, why: HELM_NOT_INSPECTED }));
      const verified = open.map(({ binding }) => binding).filter((binding) => seen.objects.has(binding));
      return { kind: 'ready', verified, unverified: [...unverified, ...charts], drift: seen.drift };
    }
    const text = formatList(pending);
    progress(text);
    if (elapsed + POLL_INTERVAL_MS >= bounds.timeoutMs) {
      const failure = seen.failures.length > 0 ? { failure: formatList(seen.failures) } : {};
      return { kind: 'waiting', for: text, ...failure };
    }
    await sleepUnlessAborted(POLL_INTERVAL_MS, signal);
    signal.throwIfAborted();
  }
}

async function inspectClusters(
  { kube, signal }: Attempt,
  { uid, stale }: { uid: string; stale: readonly string[] },
  children: readonly { binding: string; kube: KubeClient }[],
): Promise<Observations> {
  const seen: Observations = { objects: new Set(), charts: new Set(), waiting: [], failures: [], drift: [] };
  const { items } = await kube.list(
    { apiVersion: APPS, kind: 'Description' },
    { labelSelector: `${SUBSCRIPTION_UID}=${uid}`, signal },
  );
  for (const { binding, kube: child } of children) {
    const namespace = binding.split('/', 1)[0];
    const descriptions = items
      .filter(({ metadata }) => metadata.namespace === namespace && metadata.deletionTimestamp === undefined)
      .filter(({ metadata }) => !stale.includes(`${namespace}/${metadata.name}`));
    if (descriptions.some(({ spec }) => isObject(spec) && spec.deployer === 'Helm')) seen.charts.add(binding);
    const objects = descriptions.flatMap(listDeployedObjects);
    if (objects.length > 0) seen.objects.add(binding);
    for (const deployed of objects) await inspect(child, deployed, binding, seen, signal);
  }
  return seen;
}

async function inspect(
  child: KubeClient,
  deployed: KubeObject,
  binding: string,
  seen: Observations,
  signal: AbortSignal,
): Promise<void> {
  const { apiVersion = '', kind = '' } = deployed;
  const { name, namespace } = deployed.metadata;
  const key = { apiVersion, kind, name, ...(namespace !== undefined && { namespace }) };
  const what = `${binding}: ${describeKey(key)}`;
  let live: KubeObject | undefined;
  try {
    live = await child.get(key, { signal });
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError)) throw error;
    // Keep waiting for an unresponsive cluster until the timeout.
    const list = isRetryable(error) ? seen.waiting : seen.failures;
    list.push(`${what} cannot be read: ${error.message}`);
    return;
  }
  if (live === undefined) {
    seen.waiting.push(`${what} does not exist`);
    return;
  }
  if (live.metadata.deletionTimestamp !== undefined) {
    seen.waiting.push(`${what} is being deleted`);
    return;
  }
  const wanted = replicasOf(deployed);
  if (wanted !== undefined && wanted > 0 && replicasOf(live) === 0) {
    seen.waiting.push(`${what} is scaled to 0 but should have ${wanted} replicas`);
    return;
  }
  const readiness = evaluateObjectReadiness({ ...live, apiVersion, kind });
  if (readiness.kind === 'failed') seen.failures.push(`${what}: ${readiness.why}`);
  if (readiness.kind === 'waiting') seen.waiting.push(`${what} is waiting for ${readiness.for}`);
  const paths = findDriftedPaths(deployed, live);
  if (paths.length > 0) seen.drift.push(`${what} differs from what was deployed in ${paths.join(', ')}`);
}

/**
 * Lists objects that still exist in a cluster although Clusternet reports them as removed. Returns undefined if the
 * cluster cannot be inspected. Ignores objects that another Description has deployed since.
 */
export async function findRemainingObjects(
  attempt: Attempt,
  cluster: ManagedCluster,
  keys: readonly ObjectKey[],
): Promise<string[] | undefined> {
  if (!isReachable(cluster)) return undefined;
  const child = await connectToChildCluster(attempt, cluster);
  if (!child.ok) return undefined;
  const left: string[] = [];
  for (const key of keys) {
    try {
      const live = await child.kube.get(key, { signal: attempt.signal });
      if (live === undefined || (await isRedeployed(attempt, live))) continue;
      left.push(
        `${describeKey(key)}${live.metadata.deletionTimestamp === undefined ? '' : ' (being deleted)'}`,
      );
    } catch (error) {
      if (attempt.signal.aborted || !(error instanceof KubeError)) throw error;
      if (error.reason === 'KindNotFound' || isNotFound(error)) continue;
      return undefined;
    }
  }
  return left;
}

/** Annotation on objects deployed by Clusternet. It names their Description as `namespace.name`. */
const OWNED_BY = 'apps.clusternet.io/owned-by-description';

async function isRedeployed({ kube, signal }: Attempt, live: KubeObject): Promise<boolean> {
  const owner = live.metadata.annotations?.[OWNED_BY];
  // Clusternet did not deploy this object, so it was not expected to remove it.
  if (owner === undefined) return true;
  const dot = owner.indexOf('.');
  const key = {
    apiVersion: APPS,
    kind: 'Description',
    namespace: owner.slice(0, dot),
    name: owner.slice(dot + 1),
  };
  const description = await kube.get(key, { signal });
  return description !== undefined && description.metadata.deletionTimestamp === undefined;
}

function replicasOf({ kind, spec }: KubeObject): number | undefined {
  const isWorkload = kind === 'Deployment' || kind === 'StatefulSet' || kind === 'ReplicaSet';
  const replicas = isWorkload && isObject(spec) ? spec.replicas : undefined;
  return typeof replicas === 'number' ? replicas : undefined;
}

function formatList(texts: readonly string[]): string {
  const more = texts.length - MAX_NAMED;
  return `${texts.slice(0, MAX_NAMED).join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
}
