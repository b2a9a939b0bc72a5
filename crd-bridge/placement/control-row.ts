/** The DRPlacementControl controller. Each object has a workflow for its whole lifetime (P16). */
import { annotatedEpoch } from '../../api/core/epoch-annotation.js';
import { conditionOf, isAtRest } from '../../api/placement/control.js';
import { leaseKey } from '../../api/placement/lease.js';
import { DRPC, RAMEN_FINALIZERS, RECORDED_ANNOTATIONS } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { SIGNALS, taskQueues } from '../../workflows/core/contract.js';
import {
  PLACEMENT_WORKFLOWS,
  placementIdPrefix,
  type PlacementDesired,
  type PlacementUpdate,
} from '../../workflows/placement/contract.js';
import type { EntityProjection } from '../core/entity-mirror.js';
import { entityRow } from '../core/entity-row.js';
import type { EntityKind } from '../core/entity.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { wakeOn, type Row } from '../core/row.js';
import { controlLooks, ownerKeys, whenClusterChanges } from './control-looks.js';
import { sequenceOf, stating, withProtection, withUpdate } from './control-status.js';
import { timesOf, type PlacementDeps } from './deps.js';
import { createPlacementMetrics } from './metrics.js';
import { createPacing } from './pacing.js';
import {
  digestOf,
  labelForBackup,
  recordEvents,
  refuseWhileOriginalRuns,
  viewOf,
  whenOriginalStops,
} from './ramen-entity.js';
import { createRequests, type Requests } from './requests.js';
import { createControlReview } from './review.js';

export function controlRow(deps: PlacementDeps): Row {
  const { caches, writer } = deps;
  const requests = createRequests(deps);
  const pacing = createPacing(() => deps.kube.get(leaseKey(deps.config['ramen-namespace'])));
  return entityRow(deps, {
    cache: caches.controls,
    kind: controlKind(deps, requests),
    projection: controlProjection(deps),
    async around(control, reconcile) {
      if (deps.isOriginalRunning() || !pacing.admits(control)) return undefined;
      await followPlacement(deps, control);
      await writer.status(caches.controls, refOf(control), (current) =>
        sequenceOf(current, Date.now()) === undefined
          ? undefined
          : withProtection(current, caches, new Date().toISOString()),
      );
      const again = await requests.around(control, reconcile);
      await clearTrouble(deps, control);
      return again;
    },
    wakes: [
      pacing,
      whenOriginalStops(deps, caches.controls),
      whenClusterChanges(caches),
      wakeOn(caches.views, ({ object }) => ownerKeys(object)),
      wakeOn(caches.placements, ({ object }) => ownerKeys(object)),
    ],
    looks: controlLooks(deps),
    review: () => createControlReview(deps),
  });
}

function controlKind(deps: PlacementDeps, requests: Requests): EntityKind<DRPlacementControl> {
  const { caches, cluster, config, temporal, writer } = deps;
  return {
    words: { one: 'placement', several: 'placements' },
    workflowType: PLACEMENT_WORKFLOWS.placement,
    taskQueue: taskQueues(cluster).worker,
    idPrefix: placementIdPrefix(cluster),
    finalizer: RAMEN_FINALIZERS.drpc,
    actsWhileDeleting: true,
    retiresUnstarted: true,
    view: (control) => ({
      ...viewOf(control, RAMEN_FINALIZERS.drpc),
      // An observedGeneration that Ramen wrote does not count as observed by the workflow.
      observed:
        sequenceOf(control, Date.now()) === undefined ? undefined : control.status?.observedGeneration,
      isIdle: isAtRest(control),
      adopt: requests.asksToAdopt(control),
    }),
    desired: ({ spec }) => ({
      spec: {
        ...(spec.action !== '' && { action: spec.action }),
        preferredCluster: spec.preferredCluster,
        failoverCluster: spec.failoverCluster,
        dryRun: spec.dryRun,
        digest: digestOf(spec),
        isDiscovered: (spec.protectedNamespaces ?? []).length > 0,
        policy: spec.drPolicyRef.name,
        placement: spec.placementRef.name,
        searchAttributes: temporal.searchAttributes,
        times: timesOf(config),
      } satisfies PlacementDesired,
    }),
    async prepareStart(control) {
      await labelForBackup(deps, caches.controls, control);
      return { kind: 'start' };
    },
    withEnd: () => undefined,
    async held(control, reason, trouble) {
      const { name, namespace = '' } = control.metadata;
      const message =
        reason === 'TemporalMismatch'
          ? `${trouble}, or, if that Temporal is lost, run: drover placement resolve ${name} adopt -n ${namespace}`
          : trouble;
      await writer.status(caches.controls, refOf(control), (current) =>
        conditionOf(current, 'Progressing')?.reason === reason
          ? undefined
          : stating(
              current.status,
              { Progressing: { status: 'False', reason, message } },
              new Date().toISOString(),
            ),
      );
    },
  };
}

function controlProjection(deps: PlacementDeps): EntityProjection<DRPlacementControl> {
  const { stepSeconds } = createPlacementMetrics(deps.metrics.registry, deps.caches);
  return {
    merge(control, update) {
      const now = new Date().toISOString();
      return withProtection(
        { ...control, status: withUpdate(control, update as PlacementUpdate, now) },
        deps.caches,
        now,
      );
    },
    mark(control) {
      const sequence = sequenceOf(control, Date.now());
      return sequence === undefined
        ? undefined
        : { epoch: annotatedEpoch(control.metadata)?.epoch ?? 0, sequence };
    },
    withMark: (status, _speaker, { sequence }) => ({
      ...status,
      lastUpdateTime: new Date(sequence).toISOString(),
    }),
    recordable: (key) => RECORDED_ANNOTATIONS.includes(key),
    admit: () => refuseWhileOriginalRuns(deps),
    written(control, said) {
      const { events, ended = [] } = said.update as PlacementUpdate;
      recordEvents(deps, control, said, events);
      for (const { action, step, seconds } of ended) stepSeconds.observe({ action, step }, seconds);
    },
  };
}

/**
 * Deletes a DRPlacementControl when its Placement is deleted. Its finalizer holds the Placement until protection has
 * been removed (P12.1).
 */
async function followPlacement({ caches, kube }: PlacementDeps, control: DRPlacementControl): Promise<void> {
  const { namespace, name, uid, deletionTimestamp } = control.metadata;
  const placement = caches.placements.get(namespace, control.spec.placementRef.name ?? '');
  if (deletionTimestamp !== undefined || placement?.metadata.deletionTimestamp === undefined) return;
  if (ownerKeys(placement).includes(keyOf(control))) await kube.delete({ ...DRPC, namespace, name }, { uid });
}

/**
 * If the bridge overwrote the Progressing condition with a problem of its own, sends a refresh signal. The workflow
 * then notices the overwrite and reports its status again.
 */
async function clearTrouble({ workflows }: PlacementDeps, control: DRPlacementControl): Promise<void> {
  const progressing = conditionOf(control, 'Progressing');
  const epoch = annotatedEpoch(control.metadata);
  if (epoch !== undefined && progressing !== undefined && progressing.observedGeneration === undefined)
    await workflows.signal(epoch.workflowId, SIGNALS.look);
}
