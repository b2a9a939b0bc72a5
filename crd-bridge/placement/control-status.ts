/**
 * Builds the status of a DRPlacementControl from its workflow's reports and the view of the primary cluster (P10).
 * Pure.
 */
import { conditionOf, homeOf, vrgNamespaceOf } from '../../api/placement/control.js';
import { isHeard, isVrg, listOf, viewState } from '../../api/placement/managed-objects.js';
import { DRPC_CONDITIONS, RAMEN_ANNOTATIONS, viewName } from '../../api/placement/names.js';
import { protectedOf } from '../../api/placement/protected.js';
import { planOf } from '../../api/placement/recorded-plan.js';
import type {
  DRPlacementControl,
  DrpcStatus,
  RamenCondition,
  VolumeReplicationGroup,
} from '../../api/placement/types.js';
import type { PlacementUpdate } from '../../workflows/placement/contract.js';
import type { PlacementCaches } from './caches.js';
import { timeOf, wellFormed, withConditions, type Stated } from './conditions.js';

const MAX_PVCS = 1000;
const MAX_SKEW_MS = 60_000;

/**
 * Sets conditions on a status. All five are always present and in order, because one of Ramen's printer columns reads
 * the second (P1.2).
 */
export function stating(status: DrpcStatus | undefined, stated: Stated, now: string): DrpcStatus {
  const conditions = withConditions(status?.conditions, stated, now);
  const unstated = (type: string): RamenCondition => ({
    type,
    status: 'False',
    reason: 'Initiating',
    message: '',
    lastTransitionTime: now,
  });
  return {
    ...status,
    conditions: DRPC_CONDITIONS.map((type) => conditions.find((one) => one.type === type) ?? unstated(type)),
  };
}

/** Merges an update from the workflow into the status. */
export function withUpdate({ status }: DRPlacementControl, update: PlacementUpdate, now: string): DrpcStatus {
  return {
    ...stating(status, update.conditions, now),
    phase: update.phase ?? status?.phase,
    progression: update.progression ?? status?.progression,
    observedGeneration: update.observedGeneration,
    preferredDecision: status?.preferredDecision ?? update.preferredDecision,
    actionStartTime: timeOf(update.actionStartTime),
    actionDuration: update.actionDuration ?? undefined,
  };
}

/**
 * Returns the sequence number of the latest update in the status. The schema has no field for it, but sequence numbers
 * are timestamps in milliseconds, so `lastUpdateTime` holds it. Ramen writes whole seconds there, which do not count as
 * a sequence number.
 */
export function sequenceOf({ status }: DRPlacementControl, now: number): number | undefined {
  const time = status?.lastUpdateTime ?? '';
  return time.includes('.') && Date.parse(time) < now + MAX_SKEW_MS ? Date.parse(time) : undefined;
}

/** Sets the Protected condition, resourceConditions and the last sync from the view of the primary cluster (P10.5). */
export function withProtection(
  control: DRPlacementControl,
  caches: Pick<PlacementCaches, 'managed' | 'views'>,
  now: string,
): DrpcStatus {
  const { metadata, status } = control;
  // Use the same generation as Available, so that `kubectl wait` does not mistake the previous primary's protection for
  // the new one's.
  const observedGeneration = conditionOf(control, 'Available')?.observedGeneration;
  const saying = (is: RamenCondition['status'], reason: string, message: string): DrpcStatus =>
    stating(status, { Protected: { status: is, reason, message, observedGeneration } }, now);
  const home = homeOf(control);
  if (home === undefined || isLeaving(control, home))
    return { ...saying('Unknown', 'Unknown', 'the application is not placed yet'), ...NOTHING_SYNCED };
  if (!isHeard(caches.managed.get(undefined, home)))
    return saying('Unknown', 'Unknown', `${home} is unavailable`);
  const view = caches.views.get(home, viewName(metadata.name, vrgNamespaceOf(control)));
  const state = view === undefined ? 'processing' : viewState(view);
  // The view is recreated for every fresh read, so this state is temporary.
  if (state === 'processing') return stating(status, {}, now);
  if (state === 'absent') return saying('False', 'Error', `${home} has no VolumeReplicationGroup`);
  const vrg = view?.status?.result;
  if (
    state !== 'found' ||
    !isVrg(vrg) ||
    vrg.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid] !== metadata.uid
  )
    return saying(
      'Unknown',
      'Unknown',
      `the view of ${home} does not show this application's VolumeReplicationGroup`,
    );
  if (vrg.spec.replicationState !== 'primary')
    return saying('False', 'Progressing', `${home} is not primary`);
  const { ok, reason, message } = protectedOf(vrg, { isAsync: vrg.spec.sync === undefined });
  return { ...saying(ok ? 'True' : 'False', reason, message), ...reportedBy(vrg, control) };
}

const NOTHING_SYNCED: DrpcStatus = {
  resourceConditions: undefined,
  lastGroupSyncTime: undefined,
  lastGroupSyncDuration: undefined,
  lastGroupSyncBytes: undefined,
  lastKubeObjectProtectionTime: undefined,
};

function isLeaving(control: DRPlacementControl, home: string): boolean {
  const plan = planOf(control);
  return (
    plan !== undefined &&
    plan.done === undefined &&
    plan.target !== home &&
    !plan.dryRun &&
    plan.sequence !== 'revert'
  );
}

/** A managed cluster may report anything, so only values that fit the hub's schema are copied. */
function reportedBy({ metadata, status }: VolumeReplicationGroup, control: DRPlacementControl): DrpcStatus {
  const whole = (value: number | undefined): number | undefined =>
    Number.isSafeInteger(value) ? value : undefined;
  const names = (list: unknown): string[] =>
    Array.isArray(list) ? list.filter((name) => typeof name === 'string').slice(0, MAX_PVCS) : [];
  const groups = listOf(status?.pvcgroups).slice(0, MAX_PVCS);
  const duration = status?.lastGroupSyncDuration;
  return {
    resourceConditions: {
      resourceMeta: {
        kind: 'VolumeReplicationGroup',
        name: control.metadata.name,
        namespace: vrgNamespaceOf(control),
        generation: whole(metadata.generation) ?? 0,
        protectedpvcs: names(listOf(status?.protectedPVCs).map(({ name }) => name)),
        ...(groups.length > 0 && { pvcgroups: groups.map(({ grouped }) => ({ grouped: names(grouped) })) }),
      },
      conditions: wellFormed(listOf(status?.conditions), control.metadata.creationTimestamp ?? ''),
    },
    lastGroupSyncTime: timeOf(status?.lastGroupSyncTime),
    lastGroupSyncDuration: typeof duration === 'string' ? duration : undefined,
    lastGroupSyncBytes: whole(status?.lastGroupSyncBytes),
    lastKubeObjectProtectionTime: timeOf(status?.kubeObjectProtection?.captureToRecoverFrom?.endTime),
  };
}
