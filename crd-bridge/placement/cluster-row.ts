/**
 * The DRCluster controller. Each DRCluster has a workflow for its S3 store, fencing and MaintenanceModes (P14.2,
 * P14.3).
 */
import { conditionOf } from '../../api/placement/control.js';
import { isHeard } from '../../api/placement/managed-objects.js';
import { CLUSTER_WORK, MODE_STATES, RAMEN_FINALIZERS, RAMEN_LABELS } from '../../api/placement/names.js';
import type { DRCluster } from '../../api/placement/types.js';
import type { Cacheable } from '../../kube/informer.js';
import { taskQueues } from '../../workflows/core/contract.js';
import {
  clusterIdPrefix,
  PLACEMENT_WORKFLOWS,
  type DrClusterDesired,
  type DrClusterUpdate,
} from '../../workflows/placement/contract.js';
import { entityRow } from '../core/entity-row.js';
import type { EntityKind } from '../core/entity.js';
import { keyOf } from '../core/object-ref.js';
import type { Row, Wake } from '../core/row.js';
import { wellFormed, withConditions } from './conditions.js';
import { onChangeOf } from './control-looks.js';
import { timesOf, type PlacementDeps } from './deps.js';
import {
  digestOf,
  labelForBackup,
  recordEvents,
  refuseWhileOriginalRuns,
  viewOf,
  whenOriginalStops,
} from './ramen-entity.js';

export const clusterRow = (deps: PlacementDeps): Row =>
  entityRow(deps, {
    cache: deps.caches.clusters,
    kind: clusterKind(deps),
    projection: {
      merge: (cluster, update) => statusWith(cluster, update as DrClusterUpdate),
      // The schema has no field for a mark. Every update is complete, and updates for an older generation are dropped.
      mark: () => undefined,
      withMark: (status) => status,
      recordable: () => false,
      admit: () => refuseWhileOriginalRuns(deps),
      written: (cluster, said) => recordEvents(deps, cluster, said, (said.update as DrClusterUpdate).events),
    },
    around: async (_cluster, reconcile) => (deps.isOriginalRunning() ? undefined : reconcile()),
    wakes: [whenOriginalStops(deps, deps.caches.clusters)],
    looks: clusterLooks(deps),
  });

function clusterKind(deps: PlacementDeps): EntityKind<DRCluster> {
  return {
    words: { one: 'DRCluster', several: 'DRClusters' },
    workflowType: PLACEMENT_WORKFLOWS.cluster,
    taskQueue: taskQueues(deps.cluster).worker,
    idPrefix: clusterIdPrefix(deps.cluster),
    finalizer: RAMEN_FINALIZERS.drCluster,
    actsWhileDeleting: true,
    retiresUnstarted: true,
    // Adoption is always safe: the workflow has no state that is not on the hub, and the workflow in the other Temporal
    // service can no longer write.
    view: (cluster) => ({
      ...viewOf(cluster, RAMEN_FINALIZERS.drCluster),
      observed: observedOf(cluster),
      adopt: true,
    }),
    desired: ({ spec }) => ({
      spec: { ...spec, digest: digestOf(spec), times: timesOf(deps.config) } satisfies DrClusterDesired,
    }),
    async prepareStart(cluster) {
      await labelForBackup(deps, deps.caches.clusters, cluster);
      return { kind: 'start' };
    },
    withEnd: () => undefined,
    held(cluster, reason, message) {
      deps.events.record(cluster, { type: 'Warning', reason, action: 'Reconcile', message });
      return Promise.resolve();
    },
  };
}

const observedOf = (cluster: DRCluster): number => conditionOf(cluster, 'Validated')?.observedGeneration ?? 0;

function statusWith(cluster: DRCluster, update: DrClusterUpdate): DRCluster['status'] {
  if (update.observedGeneration < observedOf(cluster)) return undefined;
  const { metadata, status } = cluster;
  return {
    phase: update.phase ?? status?.phase,
    conditions: withConditions(status?.conditions, update.conditions, new Date().toISOString()),
    maintenanceModes: update.maintenanceModes.map((mode) => ({
      ...mode,
      state: MODE_STATES.find((state) => state === mode.state) ?? 'Unknown',
      conditions: wellFormed(mode.conditions, metadata.creationTimestamp ?? ''),
    })),
  };
}

function clusterLooks(deps: PlacementDeps): Wake[] {
  const { clusters, decisions, managed, policies, views, works } = deps.caches;
  const fencing = (): string[] =>
    clusters
      .list()
      .filter(({ status }) => status?.phase === 'Fencing' || status?.phase === 'Unfencing')
      .map(keyOf);
  const concerned = ({ metadata: { name, namespace = '', labels = {} } }: Cacheable): string[] => {
    if (name === CLUSTER_WORK || RAMEN_LABELS.maintenanceModes in labels) return [`/${namespace}`];
    // The objects of a fence are in the peer's namespace.
    return /-nf-(mw|mcv)$/.test(name) ? clusters.list().map(keyOf) : [];
  };
  return [
    whenOriginalStops(deps, clusters),
    onChangeOf(works, ({ metadata, status }) => [metadata.generation, status], concerned),
    onChangeOf(views, ({ metadata }) => metadata.resourceVersion, concerned),
    onChangeOf(
      clusters,
      ({ metadata }) => [metadata.annotations, metadata.generation],
      (cluster) => [keyOf(cluster)],
    ),
    onChangeOf(
      policies,
      ({ spec }) => spec.drClusters,
      ({ spec }) => spec.drClusters.map((name) => `/${name}`),
    ),
    onChangeOf(managed, isHeard, (cluster) => [keyOf(cluster), ...fencing()]),
    onChangeOf(decisions, ({ status }) => status?.decisions, fencing),
  ];
}
