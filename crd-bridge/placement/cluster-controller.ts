/**
 * The DRCluster controller. Each DRCluster has a workflow for its S3 store, fencing and MaintenanceModes (P14.2,
 * P14.3).
 */
import {
  CLUSTER_CONFIG_WORK_NAME,
  clusterIdOf,
  isClassViewName,
} from '../../api/placement/cluster-classes.js';
import { findRamenCondition, primaryClusterOf } from '../../api/placement/control.js';
import { isManagedClusterAvailable } from '../../api/placement/managed-objects.js';
import {
  DR_CLUSTER_WORK_NAME,
  MAINTENANCE_MODE_STATES,
  RAMEN_FINALIZERS,
  RAMEN_LABELS,
} from '../../api/placement/names.js';
import { isMetro } from '../../api/placement/policy.js';
import type { DRCluster } from '../../api/placement/types.js';
import type { Cacheable } from '../../kube/informer.js';
import { taskQueues } from '../../workflows/core/contract.js';
import {
  clusterIdPrefix,
  PLACEMENT_WORKFLOWS,
  type DrClusterDesired,
  type DrClusterUpdate,
} from '../../workflows/placement/contract.js';
import { createEntityController } from '../core/entity/controller.js';
import type { EntityKind } from '../core/entity/entity.js';
import { keyOf } from '../core/object-ref.js';
import type { Controller, WatchHandler } from '../core/controller.js';
import { sanitizeRamenConditions, mergeRamenConditions } from './conditions.js';
import { enqueueOnFieldChange } from './refresh-triggers.js';
import { placementTimesOf, type PlacementControllerDeps } from './deps.js';
import {
  placementDigestOf,
  labelForBackup,
  recordPlacementEvents,
  assertRamenStopped,
  ramenEntityView,
  enqueueWhenRamenStops,
} from './ramen-entity.js';
import { watchRamenSettings } from './settings-watch.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';

export function createDrClusterController(deps: PlacementControllerDeps): Controller {
  const settings = watchRamenSettings(deps, () => deps.caches.clusters.list().map(keyOf));
  const controller = createEntityController(deps, {
    cache: deps.caches.clusters,
    kind: clusterKind(deps),
    projection: {
      merge: (cluster, update) => mergeStatus(cluster, update as DrClusterUpdate),
      // The schema has no field for a mark. Every update is complete, and updates for an older generation are dropped.
      mark: () => undefined,
      withMark: (status) => status,
      recordable: () => false,
      admit: () => assertRamenStopped(deps),
      written: (cluster, report) =>
        recordPlacementEvents(deps, cluster, report, (report.update as DrClusterUpdate).events),
    },
    around: async (_cluster, reconcile) => (deps.isRamenRunning() ? undefined : reconcile()),
    watches: [enqueueWhenRamenStops(deps, deps.caches.clusters)],
    refreshWatches: [...clusterRefreshTriggers(deps), settings],
  });
  return { ...controller, sweeps: [...(controller.sweeps ?? []), settings] };
}

function clusterKind(deps: PlacementControllerDeps): EntityKind<DRCluster> {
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
      ...ramenEntityView(cluster, RAMEN_FINALIZERS.drCluster),
      observed: observedGenerationOf(cluster),
      adopt: true,
    }),
    desired: ({ spec }) => ({
      spec: {
        ...spec,
        digest: placementDigestOf(spec),
        times: placementTimesOf(deps.config),
      } satisfies DrClusterDesired,
    }),
    async prepareStart(cluster) {
      await labelForBackup(deps, deps.caches.clusters, cluster);
      return { kind: 'start' };
    },
    withEnd: () => undefined,
    held(cluster, reason, message) {
      deps.events.record(cluster, { type: FAILURE_EVENT, reason, action: 'Reconcile', message });
      return Promise.resolve();
    },
  };
}

const observedGenerationOf = (cluster: DRCluster): number =>
  findRamenCondition(cluster, 'Validated')?.observedGeneration ?? 0;

function mergeStatus(cluster: DRCluster, update: DrClusterUpdate): DRCluster['status'] {
  if (update.observedGeneration < observedGenerationOf(cluster)) return undefined;
  const { metadata, status } = cluster;
  return {
    phase: update.phase ?? status?.phase,
    conditions: mergeRamenConditions(status?.conditions, update.conditions, new Date().toISOString()),
    maintenanceModes: update.maintenanceModes.map((mode) => ({
      ...mode,
      state: MAINTENANCE_MODE_STATES.find((state) => state === mode.state) ?? 'Unknown',
      conditions: sanitizeRamenConditions(mode.conditions, metadata.creationTimestamp ?? ''),
    })),
  };
}

const OWN_WORKS = new Set([DR_CLUSTER_WORK_NAME, CLUSTER_CONFIG_WORK_NAME]);

function clusterRefreshTriggers(deps: PlacementControllerDeps): WatchHandler[] {
  const { clusters, controls, decisions, managed, policies, views, works } = deps.caches;
  const fencing = (): string[] =>
    clusters
      .list()
      .filter(({ status }) => status?.phase === 'Fencing' || status?.phase === 'Unfencing')
      .map(keyOf);
  const fenced = (): string[] =>
    clusters
      .list()
      .filter(({ spec }) => spec.clusterFence === 'Fenced')
      .map(keyOf);
  const affectedKeys = ({ metadata: { name, namespace = '', labels = {} } }: Cacheable): string[] => {
    if (OWN_WORKS.has(name) || RAMEN_LABELS.maintenanceModes in labels) return [`/${namespace}`];
    // A cluster is fenced with the classes of its peer.
    if (isClassViewName(name) || name.endsWith('-crd-mcv')) return [`/${namespace}`, ...fenced()];
    // The objects of a fence are in the peer's namespace.
    return /-nf-(mw|mcv)$/.test(name) ? clusters.list().map(keyOf) : [];
  };
  return [
    enqueueWhenRamenStops(deps, clusters),
    enqueueOnFieldChange(works, ({ metadata, status }) => [metadata.generation, status], affectedKeys),
    enqueueOnFieldChange(views, ({ metadata }) => metadata.resourceVersion, affectedKeys),
    enqueueOnFieldChange(
      clusters,
      ({ metadata }) => [metadata.annotations, metadata.generation],
      (cluster) => [keyOf(cluster)],
    ),
    enqueueOnFieldChange(
      policies,
      (policy) => [policy.spec.drClusters, isMetro(policy)],
      ({ spec }) => spec.drClusters.map((name) => `/${name}`),
    ),
    enqueueOnFieldChange(
      managed,
      (cluster) => [isManagedClusterAvailable(cluster), clusterIdOf(cluster)],
      (cluster) => [keyOf(cluster), ...fencing()],
    ),
    enqueueOnFieldChange(decisions, ({ status }) => status?.decisions, fencing),
    // The fence records the applications that have left its cluster, until their cleanup ends (P23.5).
    enqueueOnFieldChange(
      controls,
      (control) => [recordedPlanOf(control)?.done, primaryClusterOf(control)],
      () => [...fenced(), ...fencing()],
    ),
  ];
}
