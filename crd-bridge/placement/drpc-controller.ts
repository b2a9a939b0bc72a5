/** The DRPlacementControl controller. Each object has a workflow for its whole lifetime (P16). */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { findRamenCondition, isDrpcIdle } from '../../api/placement/control.js';
import { DRPC, RAMEN_FINALIZERS, RECORDED_ANNOTATIONS } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { SIGNALS, taskQueues } from '../../workflows/core/contract.js';
import {
  PLACEMENT_WORKFLOWS,
  placementIdPrefix,
  type PlacementDesired,
  type PlacementUpdate,
  PLACEMENT_TURN_UPDATE,
  type PlacementTurn,
  type PlacementTurnEnd,
} from '../../workflows/placement/contract.js';
import type { EntityProjection } from '../core/entity/mirror.js';
import { createEntityController } from '../core/entity/controller.js';
import type { EntityKind } from '../core/entity/entity.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { enqueueOn, type Controller } from '../core/controller.js';
import {
  drpcRefreshTriggers,
  drpcOwnerKeys,
  enqueueOnAvailabilityChange,
  hasHastyView,
} from './refresh-triggers.js';
import {
  drpcStatusSequence,
  setDrpcConditions,
  applyObservedStatus,
  applyDrpcUpdate,
} from './control-status.js';
import { placementTimesOf, type PlacementControllerDeps } from './deps.js';
import { createPlacementMetrics } from './metrics.js';
import { createPlacementTurns } from './turns.js';
import { isHubCrowded } from './urgency.js';
import {
  placementDigestOf,
  labelForBackup,
  recordPlacementEvents,
  assertRamenStopped,
  ramenEntityView,
  enqueueWhenRamenStops,
} from './ramen-entity.js';
import { createDrpcRequestHandler, type DrpcRequestHandler } from './requests.js';
import { createDrpcReview } from './review.js';
import { getCachedPlacement } from './cached-placement.js';
import { observePeerCopy } from './peer-copy.js';
import { isObject } from '../../api/core/json.js';

const MAX_REQUEUE_MS = 86_400_000;
const ERROR_RECHECK_MS = 30_000;
/** Only a workflow that no worker can run takes this long. */
const MAX_TURN_MS = 120_000;

export function createDrpcController(deps: PlacementControllerDeps): Controller {
  const { caches, writer } = deps;
  const requests = createDrpcRequestHandler(deps);
  const turns = createPlacementTurns({ caches, runTurn: (control, turn) => runTurn(deps, control, turn) });
  async function reconcileAdmitted(
    control: DRPlacementControl,
    reconcile: () => Promise<number | undefined>,
  ): Promise<number | undefined> {
    await deleteWithPlacement(deps, control);
    await caches.deployed.refresh(control);
    await writer.status(caches.controls, refOf(control), (current) =>
      drpcStatusSequence(current, Date.now()) === undefined
        ? undefined
        : applyObservedStatus(current, caches, new Date().toISOString()),
    );
    const requeueMs = await requests.around(control, reconcile);
    await clearProblem(deps, control);
    if (hasHastyView(caches, control)) turns.wake(keyOf(control));
    // A claim that leaves Git changes no view.
    if (
      findRamenCondition(caches.controls.get(control.metadata.namespace, control.metadata.name), 'Protected')
        ?.reason === 'Error'
    )
      return Math.min(requeueMs ?? MAX_REQUEUE_MS, ERROR_RECHECK_MS);
    // A primary that has stopped syncing changes no view.
    const { oldAt } = observePeerCopy(control, caches, Date.now()) ?? {};
    return oldAt === undefined ? requeueMs : Math.min(requeueMs ?? MAX_REQUEUE_MS, oldAt - Date.now() + 1000);
  }
  return createEntityController(deps, {
    cache: caches.controls,
    kind: controlKind(deps, requests),
    projection: controlProjection(deps),
    around: async (control, reconcile) =>
      deps.isRamenRunning() ? undefined : turns.admit(control, () => reconcileAdmitted(control, reconcile)),
    watches: [
      turns.requests,
      enqueueWhenRamenStops(deps, caches.controls),
      enqueueOnAvailabilityChange(caches),
      enqueueOn(caches.views, ({ object }) => drpcOwnerKeys(object)),
      enqueueOn(caches.placements, ({ object }) => drpcOwnerKeys(object)),
    ],
    refreshWatches: [turns.order(drpcRefreshTriggers(deps))],
    review: () => createDrpcReview(deps),
  });
}

async function runTurn(
  { workflows }: PlacementControllerDeps,
  control: DRPlacementControl,
  argument: PlacementTurn,
): Promise<PlacementTurnEnd> {
  const { workflowId = '' } = parseEpochAnnotation(control.metadata) ?? {};
  const end = await workflows.executeUpdate(workflowId, {
    name: PLACEMENT_TURN_UPDATE,
    argument,
    timeoutMs: MAX_TURN_MS,
  });
  return isObject(end) && typeof end.pollMs === 'number' ? { pollMs: end.pollMs } : {};
}

function controlKind(
  deps: PlacementControllerDeps,
  requests: DrpcRequestHandler,
): EntityKind<DRPlacementControl> {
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
      ...ramenEntityView(control, RAMEN_FINALIZERS.drpc),
      // An observedGeneration that Ramen wrote does not count as observed by the workflow.
      observed:
        drpcStatusSequence(control, Date.now()) === undefined
          ? undefined
          : control.status?.observedGeneration,
      isIdle: isDrpcIdle(control),
      adopt: requests.requestsAdoption(control),
    }),
    desired: ({ spec }) => ({
      spec: {
        ...(spec.action !== '' && { action: spec.action }),
        preferredCluster: spec.preferredCluster,
        failoverCluster: spec.failoverCluster,
        dryRun: spec.dryRun,
        digest: placementDigestOf(spec),
        isDiscovered: (spec.protectedNamespaces ?? []).length > 0,
        policy: spec.drPolicyRef.name,
        placement: spec.placementRef.name,
        searchAttributes: temporal.searchAttributes,
        times: placementTimesOf(config),
      } satisfies PlacementDesired,
    }),
    async prepareStart(control) {
      await labelForBackup(deps, caches.controls, control);
      return { kind: 'start' };
    },
    withEnd: () => undefined,
    async held(control, reason, problem) {
      const { name, namespace = '' } = control.metadata;
      const message =
        reason === 'TemporalMismatch'
          ? `${problem}, or, if that Temporal is lost, run: drover placement resolve ${name} adopt -n ${namespace}`
          : problem;
      await writer.status(caches.controls, refOf(control), (current) =>
        findRamenCondition(current, 'Progressing')?.reason === reason
          ? undefined
          : setDrpcConditions(
              current.status,
              { Progressing: { status: 'False', reason, message } },
              new Date().toISOString(),
            ),
      );
    },
  };
}

function controlProjection(deps: PlacementControllerDeps): EntityProjection<DRPlacementControl> {
  const { stepSeconds } = createPlacementMetrics(deps.metrics.registry, deps.caches);
  return {
    merge(control, update) {
      const now = new Date().toISOString();
      return applyObservedStatus(
        { ...control, status: applyDrpcUpdate(control, update as PlacementUpdate, now) },
        deps.caches,
        now,
      );
    },
    mark(control) {
      const sequence = drpcStatusSequence(control, Date.now());
      return sequence === undefined
        ? undefined
        : { epoch: parseEpochAnnotation(control.metadata)?.epoch ?? 0, sequence };
    },
    withMark: (status, _source, { sequence }) => ({
      ...status,
      lastUpdateTime: new Date(sequence).toISOString(),
    }),
    recordable: (key) => RECORDED_ANNOTATIONS.includes(key),
    waits: (update) => (update as PlacementUpdate).waits,
    skipsPassedUpdates: () => isHubCrowded(deps.caches),
    admit: () => assertRamenStopped(deps),
    written(control, report) {
      const { events, ended = [] } = report.update as PlacementUpdate;
      recordPlacementEvents(deps, control, report, events);
      for (const { action, step, seconds } of ended) stepSeconds.observe({ action, step }, seconds);
    },
  };
}

/**
 * Deletes a DRPlacementControl when its Placement is deleted. Its finalizer holds the Placement until protection has
 * been removed (P12.1).
 */
async function deleteWithPlacement(
  { caches, kube }: PlacementControllerDeps,
  control: DRPlacementControl,
): Promise<void> {
  const { namespace, name, uid, deletionTimestamp } = control.metadata;
  const placement = getCachedPlacement(caches, control);
  if (deletionTimestamp !== undefined || placement?.metadata.deletionTimestamp === undefined) return;
  if (drpcOwnerKeys(placement).includes(keyOf(control)))
    await kube.delete({ ...DRPC, namespace, name }, { uid });
}

/**
 * If the bridge overwrote the Progressing condition with a problem of its own, sends a refresh signal. The workflow
 * then notices the overwrite and reports its status again.
 */
async function clearProblem(
  { workflows }: PlacementControllerDeps,
  control: DRPlacementControl,
): Promise<void> {
  const progressing = findRamenCondition(control, 'Progressing');
  const epoch = parseEpochAnnotation(control.metadata);
  if (epoch !== undefined && progressing !== undefined && progressing.observedGeneration === undefined)
    await workflows.signal(epoch.workflowId, SIGNALS.look);
}
