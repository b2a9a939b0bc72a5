/**
 * Per-cluster Subscriptions: the action writes one Subscription for each cluster instead of one for all
 * (`clusterExecutionMode: PerCluster` in bcs-drplan-controller). The Subscription handler treats each as an ordinary
 * Subscription with its own name and subscriber.
 */
import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { childSubscriptionName, labelValue } from '../../../../api/plan/naming.js';
import { DECISION_NEEDED } from '../../../../api/plan/reasons/properties.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { SubscriptionAction } from '../../../../api/plan/types.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import { watchObjectsUntil } from '../../objects/observe.js';
import type { ClusterTarget, TargetsOutcome } from '../../../../workflows/plan/contract/tasks.js';
import {
  APPS,
  bindingOf,
  CLUSTER_ID,
  CLUSTERS,
  listManagedClusters,
  checkClusternetKind,
} from './clusternet.js';
import type { ManagedCluster } from './clusternet.js';
import { renderSubscriptionSpec } from '../../../../api/plan/actions/clusternet-body.js';
import type { Attempt, AttemptResult, Handler } from '../../attempt/handler.js';
import type { ObjectHandler } from '../objects/object-handler.js';
import { renderObjectOperation } from '../objects/operations.js';
import { selectSubscriberClusters } from './subscription-targets.js';
import { DRILL_TARGET_ALLOWED, refuseSubscribers } from '../../../../api/plan/drill/fence.js';

/** Maximum number of clusters per action. Each one adds an entry to status. */
export const MAX_CLUSTERS = 200;

/** Fields that schedule across clusters and have no meaning for a single one. */
const MULTI_CLUSTER_FIELDS = new Set([
  'subscribers',
  'schedulingStrategy',
  'dividingScheduling',
  'schedulingBySubGroup',
]);

/** Adds per-cluster execution to a Subscription handler. */
export function withPerClusterMode(
  handler: ObjectHandler,
): ObjectHandler & Required<Pick<Handler, 'targets'>> {
  return {
    targets: findTargets,
    run: (attempt) => (isPerCluster(attempt) ? runForCluster(attempt, handler) : handler.run(attempt)),
    capture: (attempt) => handler.capture(toClusterAttempt(attempt)),
    undo: (attempt) => handler.undo(toClusterAttempt(attempt)),
    settle: (attempt) => handler.settle(toClusterAttempt(attempt)),
    leftovers: (attempt) => handler.leftovers(toClusterAttempt(attempt)),
    writes: (attempt) => handler.writes(toClusterAttempt(attempt)),
  };
}

const isPerCluster = ({ task }: Attempt): boolean => task.at.cluster !== undefined;

/**
 * Derives the attempt for one cluster's Subscription. Placeholders are left in place so that they are rendered only
 * once.
 */
function toClusterAttempt(attempt: Attempt): Attempt {
  const { action, scope, task } = attempt;
  const { cluster } = task.at;
  const block = action.subscription;
  if (cluster === undefined || block === undefined) return attempt;
  const clusterId = task.clusterId ?? '';
  const subscription = renderString(block.name, scope);
  return {
    ...attempt,
    member: { subscription, cluster, clusterId },
    action: {
      ...action,
      subscription: buildChildBlock(block, {
        name: childSubscriptionName(subscription, cluster),
        // In a fenced drill, the cluster must also be open to drills.
        labels: {
          [CLUSTER_ID]: clusterId,
          ...(task.run.fence && { [LABELS.drillTarget]: DRILL_TARGET_ALLOWED }),
        },
        operation: renderString(block.operation || 'Create', scope),
      }),
    },
  };
}

function buildChildBlock(
  block: SubscriptionAction,
  child: { name: string; labels: Record<string, string>; operation: string },
): SubscriptionAction {
  const { operation, name: _, namespace, spec, ...flat } = block;
  // A spec given in both forms is rejected later, when the action runs.
  if (spec !== undefined && Object.values(flat).some((value) => value !== undefined)) {
    return { ...block, name: child.name };
  }
  const body = Object.entries(spec ?? flat).filter(
    ([field, value]) => !MULTI_CLUSTER_FIELDS.has(field) && value !== undefined,
  );
  const one = {
    subscribers: [{ clusterAffinity: { matchLabels: child.labels } }],
    schedulingStrategy: 'Replication',
  };
  const isWhole = child.operation !== 'Patch' && child.operation !== 'Delete';
  return {
    name: child.name,
    ...(operation !== undefined && { operation }),
    ...(namespace !== undefined && { namespace }),
    spec: { ...Object.fromEntries(body), ...(isWhole && one) },
  };
}

/** Selects the target clusters once. Later changes to the set of clusters do not affect the action. */
async function findTargets(attempt: Attempt): Promise<TargetsOutcome> {
  const { action, kube, scope, signal, task } = attempt;
  const block = action.subscription;
  const failed = (refusal: Refusal): TargetsOutcome => ({
    kind: 'failed',
    reason: refusal.reason,
    message: refusal.message,
  });
  if (block === undefined) {
    return failed({
      reason: 'InvalidSpec',
      message: `action "${action.name}" has no "subscription" block; specify the Subscription to change`,
    });
  }
  const named = renderObjectOperation('Subscription', block.operation, scope);
  if (!named.ok) return failed(named);
  const body = renderSubscriptionSpec(block, scope);
  if (!body.ok) return failed(body);
  const missing = await checkClusternetKind(kube, 'Subscription');
  if (missing !== undefined) return failed(missing);
  const { subscribers } = body.spec;
  const isWritten = Array.isArray(subscribers) && subscribers.length > 0;
  if (named.operation === 'Delete' && !isWritten) {
    // A repeat would find only the remaining clusters, and its revert would count as full.
    if (task.resume !== undefined)
      return failed({
        reason: DECISION_NEEDED,
        message: `it may have deleted Subscriptions in clusters that are unknown here, so it cannot be repeated; delete the others by hand, then run "drover continue ${task.run.name} --reason TEXT --skip ${positionOf(task.at)}"`,
      });
    const name = renderString(block.name, scope);
    const namespace = renderString(block.namespace ?? '', scope) || task.run.namespace;
    const clusters = await clustersOfChildren(attempt, name, namespace);
    return clusters.length === 0
      ? { kind: 'clusters', clusters, message: `no per-cluster Subscriptions exist for ${name}` }
      : toTargetsOutcome(clusters);
  }
  const outside = task.run.fence && refuseSubscribers(renderString(block.name, scope), body);
  if (outside !== undefined) return failed({ reason: 'PolicyRefused', message: outside });
  const targets = selectSubscriberClusters(subscribers, await listManagedClusters(kube, signal));
  if (!targets.ok) return failed(targets);
  const mislabeled = targets.matched.find(
    ({ metadata, spec }) => !spec?.clusterId || metadata.labels?.[CLUSTER_ID] !== spec.clusterId,
  );
  if (mislabeled !== undefined) {
    return failed({
      reason: 'ClusterNotSelectable',
      message: `ManagedCluster ${bindingOf(mislabeled)} does not have its clusterId in the label ${CLUSTER_ID}, so a Subscription cannot select it alone; set the label to ${JSON.stringify(mislabeled.spec?.clusterId ?? '')}`,
    });
  }
  const clusters = targets.matched.map((cluster) => ({
    cluster: bindingOf(cluster),
    clusterId: cluster.spec?.clusterId ?? '',
  }));
  const outcome = toTargetsOutcome(clusters);
  return outcome.kind === 'clusters' && targets.warning !== undefined
    ? { ...outcome, message: targets.warning }
    : outcome;
}

function toTargetsOutcome(clusters: ClusterTarget[]): TargetsOutcome {
  if (clusters.length > MAX_CLUSTERS) {
    return {
      kind: 'failed',
      reason: 'TooManyClusters',
      message: `${clusters.length} clusters match, but a per-cluster action supports at most ${MAX_CLUSTERS}; narrow the labels and split it into several actions`,
    };
  }
  return {
    kind: 'clusters',
    clusters: [...clusters].sort((a, b) => (a.cluster < b.cluster ? -1 : 1)),
  };
}

/** Lists the clusters that have a per-cluster Subscription for this name, including clusters that no longer exist. */
async function clustersOfChildren(
  { kube, signal }: Attempt,
  name: string,
  namespace: string,
): Promise<ClusterTarget[]> {
  const { items } = await kube.list(
    { apiVersion: APPS, kind: 'Subscription' },
    { namespace, labelSelector: `${LABELS.subscription}=${labelValue(name)}`, signal },
  );
  return items.flatMap(({ metadata }) => {
    const cluster = metadata.annotations?.[ANNOTATIONS.cluster];
    if (cluster === undefined || metadata.name !== childSubscriptionName(name, cluster)) return [];
    return [{ cluster, clusterId: metadata.annotations?.[ANNOTATIONS.clusterId] ?? '' }];
  });
}

/** Runs the action for one cluster. Stops waiting if the cluster is removed, because nothing will be deployed to it. */
async function runForCluster(attempt: Attempt, handler: Handler): Promise<AttemptResult> {
  const part = toClusterAttempt(attempt);
  const operation = renderString(attempt.action.subscription?.operation || 'Create', attempt.scope);
  if (operation === 'Delete') return handler.run(part);
  const { kube, task } = attempt;
  const [namespace = '', name = ''] = (task.at.cluster ?? '').split('/');
  const key = { apiVersion: CLUSTERS, kind: 'ManagedCluster', namespace, name };
  const clusterExists = (cluster: unknown): boolean =>
    isObject(cluster) && isObject(cluster.spec) && cluster.spec.clusterId === task.clusterId;
  const gone = {
    kind: 'failed',
    reason: 'ClusterGone',
    message: `ManagedCluster ${namespace}/${name} with clusterId ${task.clusterId ?? ''} no longer exists; start another run to include a cluster that joins later`,
  } as const;
  if (!clusterExists(await kube.get<ManagedCluster>(key, { signal: attempt.signal }))) {
    return { ...gone, effect: 'None' };
  }
  // Uses explicit controllers because Node 20 may garbage-collect `AbortSignal.any` signals before they fire.
  const lost = new AbortController();
  const finished = new AbortController();
  const stop = (): void => {
    lost.abort(attempt.signal.reason);
    finished.abort(attempt.signal.reason);
  };
  if (attempt.signal.aborted) stop();
  else attempt.signal.addEventListener('abort', stop, { once: true });
  let isGone = false;
  const watch = watchObjectsUntil(
    kube,
    { cluster: key },
    ({ cluster: [cluster] }) => (clusterExists(cluster) ? undefined : true),
    {
      signal: finished.signal,
      timeoutMs: Math.max(0, attempt.deadline - Date.now()),
    },
  ).then(
    (found) => {
      isGone = found === true;
      if (isGone) lost.abort('cluster gone');
    },
    // If clusters cannot be watched, the wait lasts until the timeout.
    () => undefined,
  );
  try {
    const result = await handler.run({ ...part, signal: lost.signal });
    if (!isGone || attempt.signal.aborted || result.kind !== 'interrupted') return result;
    return {
      ...gone,
      effect: result.effect,
      ...(result.outputs !== undefined && { outputs: result.outputs }),
    };
  } catch (error) {
    if (!isGone || attempt.signal.aborted) throw error;
    return { ...gone, effect: 'Unknown' };
  } finally {
    attempt.signal.removeEventListener('abort', stop);
    finished.abort();
    await watch;
  }
}
