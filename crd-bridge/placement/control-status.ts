/** The status of a DRPlacementControl: what its workflow reports, and what the view of home shows (P10). Pure. */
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

/** A status with some conditions set. All five are always there, in order: a column of the original reads the second (P1.2). */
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

/** The status with an update of the workflow laid into it. */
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
 * The sequence of the newest update that a status shows. The schema has no field for it, but sequences are milliseconds of the
 * clock, so `lastUpdateTime` holds it. The original writes whole seconds there: those are no sequence.
 */
export function sequenceOf({ status }: DRPlacementControl, now: number): number | undefined {
  const time = status?.lastUpdateTime ?? '';
  return time.includes('.') && Date.parse(time) < now + MAX_SKEW_MS ? Date.parse(time) : undefined;
}

/** The status with Protected, resourceConditions and the last sync, from the view of home (P10.5). */
export function withProtection(
  control: DRPlacementControl,
  caches: Pick<PlacementCaches, 'managed' | 'views'>,
  now: string,
): DrpcStatus {
  const { metadata, status } = control;
  // Of the same generation as Available: `kubectl wait` must not take the old home's protection for the new one's.
  const observedGeneration = conditionOf(control, 'Available')?.observedGeneration;
  const saying = (is: RamenCondition['status'], reason: string, message: string): DrpcStatus =>
    stating(status, { Protected: { status: is, reason, message, observedGeneration } }, now);
  const home = homeOf(control);
  if (home === undefined || isLeaving(control, home))
    return { ...saying('Unknown', 'Unknown', 'the application is not placed yet'), ...NOTHING_SYNCED };
  if (!isHeard(caches.managed.get(undefined, home)))
    return saying('Unknown', 'Unknown', `${home} does not answer`);
  const view = caches.views.get(home, viewName(metadata.name, vrgNamespaceOf(control)));
  const state = view === undefined ? 'processing' : viewState(view);
  // A view is made anew for every fresh answer.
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

/** A managed cluster may report anything; only what fits the hub's schema is taken. */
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
