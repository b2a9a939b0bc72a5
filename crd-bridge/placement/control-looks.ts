/**
 * The changes on the hub that send a refresh signal to a DRPlacementControl's workflow (P11.1). Syncs after the first,
 * and views recreated with the same result, do not count. An idle workflow therefore stays asleep, and a workflow that
 * recreates a view does not trigger itself.
 */
import { conditionOf, homeOf, isAtRest, vrgNamespaceOf } from '../../api/placement/control.js';
import { isHeard, isVrg, listOf, viewState, vrgInWork } from '../../api/placement/managed-objects.js';
import {
  DECISION_MANAGER,
  decisionName,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_LABELS,
  viewName,
  workName,
} from '../../api/placement/names.js';
import { planOf } from '../../api/placement/recorded-plan.js';
import { compareTokens } from '../../api/placement/token.js';
import type {
  DRPlacementControl,
  ManagedClusterView,
  ManifestWork,
  PlacementDecision,
} from '../../api/placement/types.js';
import type { Cacheable, Change, Informer } from '../../kube/informer.js';
import { keyOf } from '../core/object-ref.js';
import { objectOf, wakeOn, type Wake } from '../core/row.js';
import type { PlacementCaches } from './caches.js';
import { sequenceOf } from './control-status.js';
import type { PlacementDeps } from './deps.js';
import { digestOf, whenOriginalStops } from './ramen-entity.js';

/** A view that has been missing for this long is not being recreated. */
const VIEW_GONE_MS = 5000;

/**
 * Returns the key of the DRPlacementControl in the owner annotations of a ManifestWork, view or Placement, if any
 * (P1.5).
 */
export function ownerKeys(object: Cacheable | undefined): string[] {
  const { [RAMEN_ANNOTATIONS.drpcName]: name, [RAMEN_ANNOTATIONS.drpcNamespace]: namespace } =
    object?.metadata.annotations ?? {};
  return name === undefined || namespace === undefined ? [] : [`${namespace}/${name}`];
}

/** Like {@link wakeOn}, but ignores the objects in the initial list when the bridge starts. */
const onNews = <T extends Cacheable>(cache: Informer<T>, keys: (change: Change<T>) => string[]): Wake => ({
  connect(queue) {
    let isListed = false;
    wakeOn(cache, (change) => (isListed ? keys(change) : [])).connect(queue);
    isListed = true;
  },
});

/** Enqueues keys when an object is added or deleted, or when the selected part of it changes. */
export const onChangeOf = <T extends Cacheable>(
  cache: Informer<T>,
  part: (object: T) => unknown,
  keys: (object: T) => string[],
): Wake =>
  onNews(cache, (change) =>
    change.kind === 'set' &&
    change.previous !== undefined &&
    digestOf([part(change.previous)]) === digestOf([part(change.object)])
      ? []
      : keys(change.object),
  );

const keysWhere = ({ controls }: PlacementCaches, test: (control: DRPlacementControl) => boolean): string[] =>
  controls.list().filter(test).map(keyOf);

const isOn = ({ policies }: PlacementCaches, control: DRPlacementControl, cluster: string): boolean =>
  (
    policies.get(undefined, control.spec.drPolicyRef.name ?? '')?.spec.drClusters ?? planOf(control)?.clusters
  )?.includes(cluster) === true;

/** Enqueues a managed cluster's placements when it becomes unavailable or available again. */
export const whenClusterChanges = (
  caches: PlacementCaches,
  test: (control: DRPlacementControl) => boolean = () => true,
): Wake =>
  onChangeOf(caches.managed, isHeard, ({ metadata }) =>
    keysWhere(caches, (control) => test(control) && isOn(caches, control, metadata.name)),
  );

/** All the watch handlers that send a workflow a refresh signal. */
export function controlLooks(deps: PlacementDeps): Wake[] {
  const { caches } = deps;
  const isBusy = (control: DRPlacementControl): boolean => !isAtRest(control);
  const placedBy = (namespace: string | undefined, name: string | undefined): string[] =>
    keysWhere(
      caches,
      ({ metadata, spec }) => metadata.namespace === namespace && spec.placementRef.name === name,
    );
  return [
    // Also fires when this bridge starts, to catch up on changes that no bridge was watching.
    whenOriginalStops(deps, caches.controls, (control) => isBusy(control) || !seemsWhole(caches, control)),
    whenClusterChanges(caches, isBusy),
    viewLooks(caches),
    onNews(caches.works, (change) => (isOwnWrite(change) ? [] : ownerKeys(change.object))),
    onNews(caches.decisions, (change) => {
      const { object, previous = object } = change.kind === 'gone' ? { object: change.object } : change;
      const names = new Set(
        [object, previous].map(({ metadata }) => metadata.labels?.[RAMEN_LABELS.placement]),
      );
      if (names.size === 1 && !isDecisionNews(change)) return [];
      return [...names].flatMap((name) => placedBy(object.metadata.namespace, name));
    }),
    onChangeOf(
      caches.placements,
      ({ metadata }) => [metadata.annotations, metadata.finalizers],
      ({ metadata }) => placedBy(metadata.namespace, metadata.name),
    ),
    onChangeOf(
      caches.policies,
      ({ spec, status }) => [spec, status],
      ({ metadata }) => keysWhere(caches, ({ spec }) => spec.drPolicyRef.name === metadata.name),
    ),
    onChangeOf(
      caches.clusters,
      ({ status }) => status,
      ({ metadata }) =>
        keysWhere(caches, (control) => isBusy(control) && isOn(caches, control, metadata.name)),
    ),
    onNews(caches.controls, (change) => {
      // Revalidate placements that may have been rejected because of a conflict with the deleted one.
      if (change.kind === 'gone')
        return keysWhere(
          caches,
          (control) => conditionOf(control, 'Available')?.reason === 'ValidationFailed',
        );
      const { object, previous = object } = change;
      return isOlder(object, previous) ? [keyOf(object)] : [];
    }),
  ];
}

/** Whether the hub was restored to an older spec, or to a point before a plan ended. */
function isOlder(control: DRPlacementControl, previous: DRPlacementControl): boolean {
  if ((control.metadata.generation ?? 0) < (previous.metadata.generation ?? 0)) return true;
  const [plan, before] = [planOf(control), planOf(previous)];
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
  return compareTokens(tokenOf(object), tokenOf(previous)) > 0;
}

/** The workflow already knows the decisions that it wrote, unless a hub restore brought back older ones. */
function isDecisionNews(change: Change<PlacementDecision>): boolean {
  if (change.kind === 'gone' || change.previous === undefined) return true;
  const { object, previous } = change;
  if (digestOf([object.status?.decisions]) === digestOf([previous.status?.decisions])) return false;
  const tokenOf = ({ metadata }: PlacementDecision): string | undefined =>
    metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];
  const managers = (object.metadata.managedFields ?? []).map(({ manager }) => manager);
  // A writer that only removes a field does not appear as a field manager.
  if (object.status?.decisions === undefined) return true;
  return managers.join() !== DECISION_MANAGER || compareTokens(tokenOf(object), tokenOf(previous)) < 0;
}

function viewLooks({ controls, views }: PlacementCaches): Wake {
  return {
    connect(queue) {
      const answers = new Map(views.list().map((view) => [keyOf(view), answerOf(view)]));
      views.onChange(({ kind, object }) => {
        const key = keyOf(object);
        const [owner] = ownerKeys(object);
        if (owner === undefined) return;
        if (kind === 'gone') {
          setTimeout(() => {
            if (objectOf(views, key) !== undefined) return;
            answers.delete(key);
            if (objectOf(controls, owner) !== undefined) queue.add(owner);
          }, VIEW_GONE_MS).unref();
          return;
        }
        const answer = answerOf(object);
        if (answer === undefined || answers.get(key) === answer) return;
        answers.set(key, answer);
        queue.add(owner);
      });
    },
  };
}

/** Returns a digest of the view fields that steps read, or undefined while the view has no result. */
function answerOf(view: ManagedClusterView): string | undefined {
  const state = viewState(view);
  if (state === 'processing') return undefined;
  const vrg = view.status?.result;
  if (state !== 'found' || !isVrg(vrg)) return state;
  const { metadata, status } = vrg;
  return digestOf([
    [metadata.uid, metadata.generation, metadata.annotations, metadata.deletionTimestamp],
    [
      status?.state,
      status?.observedGeneration,
      status?.prepareForFinalSyncComplete,
      status?.finalSyncComplete,
      status?.lastGroupSyncTime === undefined,
    ],
    listOf(status?.conditions).map((one) => [one.type, one.status, one.observedGeneration]),
    listOf(status?.protectedPVCs).map((one) => [one.storageClassName, one.replicationID]),
  ]);
}

/** Whether the hub objects match what is expected of an idle placement. */
function seemsWhole({ decisions, views, works }: PlacementCaches, control: DRPlacementControl): boolean {
  const { name, namespace } = control.metadata;
  const home = homeOf(control);
  const vrgNamespace = vrgNamespaceOf(control);
  const placed = decisions.get(namespace, decisionName(control.spec.placementRef.name ?? ''))?.status
    ?.decisions;
  const isWholeOn = (cluster: string): boolean => {
    const view = views.get(cluster, viewName(name, vrgNamespace));
    const state = vrgInWork(works.get(cluster, workName(name, vrgNamespace)))?.spec.replicationState;
    return (
      view !== undefined &&
      viewState(view) === 'found' &&
      state === (cluster === home ? 'primary' : 'secondary')
    );
  };
  return (
    sequenceOf(control, Date.now()) !== undefined &&
    placed?.map(({ clusterName }) => clusterName).join() === home &&
    planOf(control)?.clusters.every(isWholeOn) === true
  );
}
