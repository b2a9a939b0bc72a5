/**
 * The changes on the hub that send a refresh signal to a DRPlacementControl's workflow (P11.1). Syncs after the first,
 * and views recreated with the same result, do not count. An idle workflow therefore stays asleep, and a workflow that
 * recreates a view does not trigger itself.
 */
import {
  findRamenCondition,
  primaryClusterOf,
  isDrpcIdle,
  vrgNamespaceOf,
} from '../../api/placement/control.js';
import {
  isManagedClusterAvailable,
  isVrg,
  objectsInList,
  viewState,
  vrgInView,
  vrgInWork,
} from '../../api/placement/managed-objects.js';
import {
  DECISION_MANAGER,
  placementDecisionName,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_LABELS,
  vrgViewName,
  vrgWorkName,
} from '../../api/placement/names.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';
import { outlineOf } from '../../api/placement/steps.js';
import { compareFencingTokens } from '../../api/placement/token.js';
import type {
  DRPlacementControl,
  ManagedClusterView,
  ManifestWork,
  PlacementDecision,
} from '../../api/placement/types.js';
import type { Cacheable, Change, Informer } from '../../kube/informer.js';
import { keyOf } from '../core/object-ref.js';
import { getCachedObject, enqueueOn, type WatchHandler } from '../core/controller.js';
import type { PlacementCaches } from './caches.js';
import { drpcStatusSequence } from './control-status.js';
import type { PlacementControllerDeps } from './deps.js';
import { placementDigestOf, enqueueWhenRamenStops } from './ramen-entity.js';
import { isPlacementRule, type PlacementRule } from '../../api/placement/placement-rule.js';
import { hasNewRequest, progressOf } from './urgency.js';
import { getCachedPlacement } from './cached-placement.js';
import { claimKeyOf, volSyncClaimsOf } from '../../api/placement/volsync.js';
import { idleViewSeconds, SLOW_VIEW_SECONDS } from '../../api/placement/crowd.js';
import { findCopyRisk } from '../../api/placement/copy-risk.js';

/** A view that has been missing for this long is not being recreated. */
const VIEW_GONE_MS = 5000;
/** A fresh read waits a little longer than this for its view's first result (P3.4). */
const LATE_ANSWER_MS = 4000;

/**
 * Returns the key of the DRPlacementControl in the owner annotations of a ManifestWork, view or Placement, if any
 * (P1.5).
 */
export function drpcOwnerKeys(object: Cacheable | undefined): string[] {
  const { [RAMEN_ANNOTATIONS.drpcName]: name, [RAMEN_ANNOTATIONS.drpcNamespace]: namespace } =
    object?.metadata.annotations ?? {};
  return name === undefined || namespace === undefined ? [] : [`${namespace}/${name}`];
}

/** Like {@link enqueueOn}, but ignores the objects in the initial list when the bridge starts. */
const onLiveChange = <T extends Cacheable>(
  cache: Informer<T>,
  keys: (change: Change<T>) => string[],
): WatchHandler => ({
  connect(queue) {
    let isListed = false;
    enqueueOn(cache, (change) => (isListed ? keys(change) : [])).connect(queue);
    isListed = true;
  },
});

/** Enqueues keys when an object is added or deleted, or when the selected part of it changes. */
export const enqueueOnFieldChange = <T extends Cacheable>(
  cache: Informer<T>,
  part: (object: T) => unknown,
  keys: (object: T) => string[],
): WatchHandler =>
  onLiveChange(cache, (change) =>
    change.kind === 'set' &&
    change.previous !== undefined &&
    placementDigestOf([part(change.previous)]) === placementDigestOf([part(change.object)])
      ? []
      : keys(change.object),
  );

const keysWhere = ({ controls }: PlacementCaches, test: (control: DRPlacementControl) => boolean): string[] =>
  controls.list().filter(test).map(keyOf);

const usesCluster = ({ policies }: PlacementCaches, control: DRPlacementControl, cluster: string): boolean =>
  (
    policies.get(undefined, control.spec.drPolicyRef.name ?? '')?.spec.drClusters ??
    recordedPlanOf(control)?.clusters
  )?.includes(cluster) === true;

/** Enqueues a managed cluster's placements when it becomes unavailable or available again. */
export const enqueueOnAvailabilityChange = (
  caches: PlacementCaches,
  test: (control: DRPlacementControl) => boolean = () => true,
): WatchHandler =>
  enqueueOnFieldChange(caches.managed, isManagedClusterAvailable, ({ metadata }) =>
    keysWhere(caches, (control) => test(control) && usesCluster(caches, control, metadata.name)),
  );

/** The annotations that the gates of a request read. Changing one raises no generation. */
const GATE_ANNOTATIONS = [
  PLACEMENT_ANNOTATIONS.noData,
  PLACEMENT_ANNOTATIONS.emergency,
  PLACEMENT_ANNOTATIONS.requestedAt,
];

const isCopyOld = (control: DRPlacementControl): boolean => findCopyRisk(control)?.kind === 'Old';

/** An idle workflow confirms an old copy while the primary can still answer (P29.8). */
const hasNewEvidence = (now: DRPlacementControl, before: DRPlacementControl): boolean =>
  now.metadata.generation === before.metadata.generation &&
  ((isCopyOld(now) && !isCopyOld(before)) ||
    GATE_ANNOTATIONS.some((key) => now.metadata.annotations?.[key] !== before.metadata.annotations?.[key]));

/** All the watch handlers that send a workflow a refresh signal. */
export function drpcRefreshTriggers(deps: PlacementControllerDeps): WatchHandler[] {
  const { caches } = deps;
  const isBusy = (control: DRPlacementControl): boolean => !isDrpcIdle(control);
  const placedBy = (namespace: string | undefined, name: string | undefined): string[] =>
    keysWhere(
      caches,
      ({ metadata, spec }) => metadata.namespace === namespace && spec.placementRef.name === name,
    );
  return [
    // Also fires when this bridge starts, to catch up on changes that no bridge was watching.
    enqueueWhenRamenStops(
      deps,
      caches.controls,
      (control) => isBusy(control) || !appearsConsistent(caches, control),
    ),
    enqueueOnAvailabilityChange(caches, isBusy),
    viewRefreshTrigger(caches),
    lostSourceTrigger(caches),
    onLiveChange(caches.works, (change) => (isOwnWrite(change) ? [] : drpcOwnerKeys(change.object))),
    onLiveChange(caches.decisions, (change) => {
      const { object, previous = object } = change.kind === 'gone' ? { object: change.object } : change;
      const names = new Set(
        [object, previous].map(({ metadata }) => metadata.labels?.[RAMEN_LABELS.placement]),
      );
      if (names.size === 1 && !isExternalDecisionChange(change)) return [];
      return [...names].flatMap((name) => placedBy(object.metadata.namespace, name));
    }),
    enqueueOnFieldChange(
      caches.placements,
      ({ metadata }) => [metadata.annotations, metadata.finalizers],
      ({ metadata }) => placedBy(metadata.namespace, metadata.name),
    ),
    onLiveChange(caches.rules, (change) => {
      const { namespace, name } = change.object.metadata;
      return isExternalRuleChange(change) ? placedBy(namespace, name) : [];
    }),
    enqueueOnFieldChange(
      caches.policies,
      ({ spec, status }) => [spec, status],
      ({ metadata }) => keysWhere(caches, ({ spec }) => spec.drPolicyRef.name === metadata.name),
    ),
    enqueueOnFieldChange(
      caches.clusters,
      ({ status }) => status,
      ({ metadata }) =>
        keysWhere(caches, (control) => isBusy(control) && usesCluster(caches, control, metadata.name)),
    ),
    enqueueOnFieldChange(
      caches.clusters,
      ({ metadata }) => metadata.deletionTimestamp,
      ({ metadata }) => keysWhere(caches, (control) => usesCluster(caches, control, metadata.name)),
    ),
    onLiveChange(caches.controls, (change) => {
      // Revalidate placements that may have been rejected because of a conflict with the deleted one.
      if (change.kind === 'gone')
        return keysWhere(
          caches,
          (control) => findRamenCondition(control, 'Available')?.reason === 'ValidationFailed',
        );
      const { object, previous = object } = change;
      return wasRolledBack(object, previous) || hasNewEvidence(object, previous) ? [keyOf(object)] : [];
    }),
  ];
}

/** Whether the hub was restored to an older spec, or to a point before a plan ended. */
function wasRolledBack(control: DRPlacementControl, previous: DRPlacementControl): boolean {
  if ((control.metadata.generation ?? 0) < (previous.metadata.generation ?? 0)) return true;
  const [plan, before] = [recordedPlanOf(control), recordedPlanOf(previous)];
  return before?.done !== undefined && plan?.done === undefined && plan?.plan === before.plan;
}

/** The workflow already knows its own writes, and an agent's acknowledgment proves nothing (P3.6). */
function isOwnWrite(change: Change<ManifestWork>): boolean {
  if (change.kind === 'gone') return false;
  const { object, previous = object } = change;
  if (object.metadata.deletionTimestamp !== previous.metadata.deletionTimestamp) return false;
  if (object.metadata.generation === previous.metadata.generation) return true;
  const tokenOf = (work: ManifestWork): string | undefined =>
    vrgInWork(work)?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];
  return compareFencingTokens(tokenOf(object), tokenOf(previous)) > 0;
}

/** The workflow already knows the decisions that it wrote, unless a hub restore brought back older ones. */
function isExternalDecisionChange(change: Change<PlacementDecision> | Change<PlacementRule>): boolean {
  if (change.kind === 'gone' || change.previous === undefined) return true;
  const { object, previous } = change;
  if (placementDigestOf([object.status?.decisions]) === placementDigestOf([previous.status?.decisions]))
    return false;
  const tokenOf = ({ metadata }: PlacementDecision | PlacementRule): string | undefined =>
    metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];
  const managers = (object.metadata.managedFields ?? []).map(({ manager }) => manager);
  // A writer that only removes a field does not appear as a field manager.
  if (object.status?.decisions === undefined) return true;
  return managers.join() !== DECISION_MANAGER || compareFencingTokens(tokenOf(object), tokenOf(previous)) < 0;
}

/** A PlacementRule is both the Placement and the PlacementDecision of an application. */
function isExternalRuleChange(change: Change<PlacementRule>): boolean {
  if (change.kind === 'gone' || change.previous === undefined) return true;
  const digestOf = (rule: PlacementRule): string =>
    placementDigestOf([
      rule.spec,
      rule.metadata.finalizers,
      rule.metadata.deletionTimestamp,
      drpcOwnerKeys(rule),
    ]);
  return digestOf(change.object) !== digestOf(change.previous) || isExternalDecisionChange(change);
}

/** No view changes when a cleanup begins on an unavailable cluster, but the workflow should report what it waits for. */
function lostSourceTrigger({ controls, managed }: PlacementCaches): WatchHandler {
  const awaitsLostSource = (control: DRPlacementControl | undefined): boolean =>
    control !== undefined &&
    outlineOf(progressOf(control)).cleansOldPrimary === 'demote' &&
    !isManagedClusterAvailable(managed.get(undefined, recordedPlanOf(control)?.home ?? ''));
  return onLiveChange(controls, (change) =>
    change.kind === 'set' && awaitsLostSource(change.object) && !awaitsLostSource(change.previous)
      ? [keyOf(change.object)]
      : [],
  );
}

function viewRefreshTrigger({ controls, views }: PlacementCaches): WatchHandler {
  return {
    connect(queue) {
      const digests = new Map(views.list().map((view) => [keyOf(view), viewDigest(view)]));
      const unansweredSince = new Map<string, number>();
      views.onChange(({ kind, object }) => {
        const key = keyOf(object);
        const [owner] = drpcOwnerKeys(object);
        if (owner === undefined) return;
        const askedAt = unansweredSince.get(key) ?? Date.now();
        unansweredSince.delete(key);
        if (kind === 'gone') {
          setTimeout(() => {
            if (getCachedObject(views, key) !== undefined) return;
            digests.delete(key);
            if (getCachedObject(controls, owner) !== undefined) queue.add(owner);
          }, VIEW_GONE_MS).unref();
          return;
        }
        const digest = viewDigest(object);
        if (digest === undefined) unansweredSince.set(key, askedAt);
        const control = getCachedObject(controls, owner);
        // A workflow that has reported nothing yet is still waiting for this answer.
        const isLate = Date.now() - askedAt > LATE_ANSWER_MS && !(control && hasNewRequest(control));
        if (digest === undefined || (digests.get(key) === digest && !isLate)) return;
        digests.set(key, digest);
        queue.add(owner);
      });
    },
  };
}

/** Whether an idle view asks far more of its agent than its share, as it does after its cluster has grown (P3.6). */
export function hasHastyView({ views }: PlacementCaches, control: DRPlacementControl): boolean {
  if (!isDrpcIdle(control)) return false;
  const name = vrgViewName(control.metadata.name, vrgNamespaceOf(control));
  return (recordedPlanOf(control)?.clusters ?? []).some((cluster) => {
    const view = views.get(cluster, name);
    const seconds = view?.spec.scope.updateIntervalSeconds ?? 0;
    const isSecondary = vrgInView(view)?.spec.replicationState === 'secondary';
    if (seconds < SLOW_VIEW_SECONDS || seconds >= idleViewSeconds(Infinity, isSecondary)) return false;
    const { length } = views.list().filter(({ metadata }) => metadata.namespace === cluster);
    return seconds <= idleViewSeconds(length, isSecondary) / 2;
  });
}

/** Returns a digest of the view fields that steps read, or undefined while the view has no result. */
function viewDigest(view: ManagedClusterView): string | undefined {
  const state = viewState(view);
  if (state === 'processing') return undefined;
  const vrg = view.status?.result;
  if (state !== 'found' || !isVrg(vrg)) return state;
  const { metadata, status } = vrg;
  return placementDigestOf([
    [metadata.uid, metadata.generation, metadata.annotations, metadata.deletionTimestamp],
    [
      status?.state,
      status?.observedGeneration,
      status?.prepareForFinalSyncComplete,
      status?.finalSyncComplete,
      status?.lastGroupSyncTime === undefined,
    ],
    objectsInList(status?.conditions).map((one) => [one.type, one.status, one.observedGeneration]),
    objectsInList(status?.protectedPVCs).map((one) => [
      claimKeyOf(one),
      one.storageClassName,
      one.replicationID,
      // A claim counts as protected or restored only with its own DataReady (P27.1).
      objectsInList(one.conditions).flatMap(({ type, status: is, reason, observedGeneration }) =>
        type === 'DataReady' ? [is, reason, observedGeneration] : [],
      ),
    ]),
    // The peer needs each VolSync claim as it is, and a failover needs to know of its first sync (P19.4, P19.9).
    volSyncClaimsOf(vrg).map((one) => ({
      ...one,
      conditions: objectsInList(one.conditions).map(({ type, status: is }) => [type, is]),
      lastSyncTime: one.lastSyncTime === undefined,
      lastSyncDuration: undefined,
      lastSyncBytes: undefined,
    })),
    status?.rdInfo,
  ]);
}

/** Whether the hub objects match what is expected of an idle placement. */
function appearsConsistent(caches: PlacementCaches, control: DRPlacementControl): boolean {
  const { decisions, views, works } = caches;
  const { name, namespace } = control.metadata;
  const home = primaryClusterOf(control);
  const vrgNamespace = vrgNamespaceOf(control);
  const placement = getCachedPlacement(caches, control);
  const decision = isPlacementRule(placement)
    ? placement
    : decisions.get(namespace, placementDecisionName(control.spec.placementRef.name ?? ''));
  const placed = decision?.status?.decisions;
  const isConsistentOn = (cluster: string): boolean => {
    const view = views.get(cluster, vrgViewName(name, vrgNamespace));
    const state = vrgInWork(works.get(cluster, vrgWorkName(name, vrgNamespace)))?.spec.replicationState;
    return (
      view !== undefined &&
      viewState(view) === 'found' &&
      state === (cluster === home ? 'primary' : 'secondary')
    );
  };
  return (
    drpcStatusSequence(control, Date.now()) !== undefined &&
    placed?.map(({ clusterName }) => clusterName).join() === home &&
    recordedPlanOf(control)?.clusters.every(isConsistentOn) === true
  );
}
