/**
 * Builds the status of a DRPlacementControl from its workflow's reports and the view of the primary cluster (P10).
 * Pure.
 */
import {
  findRamenCondition,
  primaryClusterOf,
  vrgNamespaceOf,
  declaresNoData,
} from '../../api/placement/control.js';
import {
  isManagedClusterAvailable,
  isVrg,
  objectsInList,
  viewState,
} from '../../api/placement/managed-objects.js';
import { DRPC_CONDITIONS, RAMEN_ANNOTATIONS, vrgViewName } from '../../api/placement/names.js';
import { evaluateVrgProtection } from '../../api/placement/protected.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';
import type {
  DRPlacementControl,
  DrpcStatus,
  RamenCondition,
  VolumeReplicationGroup,
} from '../../api/placement/types.js';
import type { PlacementUpdate } from '../../workflows/placement/contract.js';
import type { PlacementCaches } from './caches.js';
import {
  sanitizeTimestamp,
  sanitizeRamenConditions,
  mergeRamenConditions,
  type RamenConditionUpdates,
} from './conditions.js';
import { describeSpentSnapshots } from '../../api/placement/volsync.js';
import { COPY_AT_RISK, toCopyRisk } from '../../api/placement/copy-risk.js';
import { describePeerCopy, type PeerCopy } from '../../api/placement/peer-copy.js';
import { observePeerCopy } from './peer-copy.js';
import { findUnprotectedClaims } from '../../api/placement/deployed-claims.js';
import { formatTruncatedList } from '../../api/core/text.js';

const OCCASIONAL = ['PrimaryUnreachable', COPY_AT_RISK];
const MAX_PVCS = 1000;
const MAX_NAMED_CLAIMS = 10;
const MAX_SKEW_MS = 60_000;

/**
 * Sets conditions on a status. All five are always present and in order, because one of Ramen's printer columns reads
 * the second (P1.2). The others follow them while they are True.
 */
export function setDrpcConditions(
  status: DrpcStatus | undefined,
  updates: RamenConditionUpdates,
  now: string,
): DrpcStatus {
  const conditions = mergeRamenConditions(status?.conditions, updates, now);
  const initialCondition = (type: string): RamenCondition => ({
    type,
    status: 'False',
    reason: 'Initiating',
    message: '',
    lastTransitionTime: now,
  });
  return {
    ...status,
    conditions: DRPC_CONDITIONS.map(
      (type) => conditions.find((one) => one.type === type) ?? initialCondition(type),
    ).concat(conditions.filter(({ type, status: is }) => OCCASIONAL.includes(type) && is === 'True')),
  };
}

/** Merges an update from the workflow into the status. */
export function applyDrpcUpdate(
  { status }: DRPlacementControl,
  update: PlacementUpdate,
  now: string,
): DrpcStatus {
  return {
    ...setDrpcConditions(status, update.conditions, now),
    phase: update.phase ?? status?.phase,
    progression: update.progression ?? status?.progression,
    observedGeneration: update.observedGeneration,
    preferredDecision: status?.preferredDecision ?? update.preferredDecision,
    actionStartTime: sanitizeTimestamp(update.actionStartTime),
    actionDuration: update.actionDuration ?? undefined,
  };
}

/**
 * Returns the sequence number of the latest update in the status. The schema has no field for it, but sequence numbers
 * are timestamps in milliseconds, so `lastUpdateTime` holds it. Ramen writes whole seconds there, which do not count as
 * a sequence number.
 */
export function drpcStatusSequence({ status }: DRPlacementControl, now: number): number | undefined {
  const time = status?.lastUpdateTime ?? '';
  return time.includes('.') && Date.parse(time) < now + MAX_SKEW_MS ? Date.parse(time) : undefined;
}

const BEING_DELETED = 'The DRPlacementControl is being deleted.';

/** Adds what the bridge knows better than the workflow: the protection, and a deletion that waits for a plan (P10.7). */
export function applyObservedStatus(
  control: DRPlacementControl,
  caches: Pick<PlacementCaches, 'managed' | 'views' | 'deployed'>,
  now: string,
): DrpcStatus {
  const primary = primaryClusterOf(control);
  const copy = observePeerCopy(control, caches, Date.parse(now))?.copy;
  // A move away from the cluster needs no reminder, and must not cost another write.
  const isDown =
    primary !== undefined &&
    !isLeaving(control, primary) &&
    !isManagedClusterAvailable(caches.managed.get(undefined, primary));
  const outage = {
    status: isDown ? 'True' : 'False',
    reason: 'ClusterUnreachable',
    message: `${primary} is unavailable`,
  } as const;
  const status = setDrpcConditions(
    applyProtectionStatus(control, caches, { copy, now }),
    { PrimaryUnreachable: outage, ...reportCopy(control, copy) },
    now,
  );
  if (control.metadata.deletionTimestamp === undefined) return status;
  const withDeletion = (condition: RamenCondition): RamenCondition => {
    const { type, message = '' } = condition;
    const isShown = type === 'Progressing' || (type === 'Stuck' && condition.status === 'True');
    return isShown && !message.startsWith(BEING_DELETED)
      ? { ...condition, message: `${BEING_DELETED} ${message}`.trim() }
      : condition;
  };
  return { ...status, conditions: status.conditions?.map(withDeletion) };
}

/** Without a result, such as during a fresh read, the last finding stands. */
function reportCopy(control: DRPlacementControl, copy: PeerCopy | undefined): RamenConditionUpdates {
  const isMoot = control.status?.phase === 'Deleting' || isLeaving(control, primaryClusterOf(control) ?? '');
  if (copy === undefined && !isMoot) return {};
  const risk = isMoot ? undefined : toCopyRisk(copy);
  return {
    [COPY_AT_RISK]: {
      status: risk ? 'True' : 'False',
      reason: risk?.kind ?? 'Current',
      message: risk?.message ?? '',
    },
  };
}

/** Sets the Protected condition, resourceConditions and the last sync from the view of the primary cluster (P10.5). */
function applyProtectionStatus(
  control: DRPlacementControl,
  caches: Pick<PlacementCaches, 'managed' | 'views' | 'deployed'>,
  { copy, now }: { copy: PeerCopy | undefined; now: string },
): DrpcStatus {
  const { metadata, status } = control;
  // Use the same generation as Available, so that `kubectl wait` does not mistake the previous primary's protection for
  // the new one's.
  const observedGeneration = findRamenCondition(control, 'Available')?.observedGeneration;
  const withProtected = (is: RamenCondition['status'], reason: string, message: string): DrpcStatus =>
    setDrpcConditions(status, { Protected: { status: is, reason, message, observedGeneration } }, now);
  if (status?.phase === 'Deleting')
    return withProtected('False', 'Deleting', 'the protection is being removed');
  const primary = primaryClusterOf(control);
  if (primary === undefined || isLeaving(control, primary)) {
    const message = `the application is ${primary === undefined ? 'not placed yet' : `leaving ${primary}`}`;
    return { ...withProtected('Unknown', 'Unknown', message), ...NOTHING_SYNCED };
  }
  if (!isManagedClusterAvailable(caches.managed.get(undefined, primary)))
    return withProtected('Unknown', 'Unknown', `${primary} is unavailable`);
  const view = caches.views.get(primary, vrgViewName(metadata.name, vrgNamespaceOf(control)));
  const state = view === undefined ? 'processing' : viewState(view);
  // The view is recreated for every fresh read, so this state is temporary.
  if (state === 'processing') return setDrpcConditions(status, {}, now);
  if (state === 'absent') return withProtected('False', 'Error', `${primary} has no VolumeReplicationGroup`);
  const vrg = view?.status?.result;
  if (
    state !== 'found' ||
    !isVrg(vrg) ||
    vrg.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid] !== metadata.uid
  )
    return withProtected(
      'Unknown',
      'Unknown',
      `the view of ${primary} does not show this application's VolumeReplicationGroup`,
    );
  if (vrg.spec.replicationState !== 'primary')
    return withProtected('False', 'Progressing', `${primary} is not primary`);
  const spent = describeSpentSnapshots(vrg, recordedPlanOf(control));
  if (spent !== undefined)
    return { ...withProtected('False', 'Progressing', spent), ...statusFromVrg(vrg, control) };
  const { ok, reason, message } = evaluateVrgProtection(vrg, {
    isAsync: vrg.spec.sync === undefined,
    hasNoData: declaresNoData(control),
  });
  if (ok && copy !== undefined && copy.kind !== 'Current') {
    const [is, why] = PROTECTION_BY_COPY[copy.kind];
    return { ...withProtected(is, why, describePeerCopy(copy)), ...statusFromVrg(vrg, control) };
  }
  const unprotected = ok ? findUnprotectedClaims(caches.deployed.get(control), control, vrg) : [];
  if (unprotected.length > 0) {
    const risk = `a move would delete the deployed claims ${formatTruncatedList(unprotected, MAX_NAMED_CLAIMS)}, which spec.pvcSelector does not select`;
    return { ...withProtected('False', 'Error', risk), ...statusFromVrg(vrg, control) };
  }
  return { ...withProtected(ok ? 'True' : 'False', reason, message), ...statusFromVrg(vrg, control) };
}

/** The reasons are Ramen's. */
const PROTECTION_BY_COPY = {
  Incomplete: ['False', 'Progressing'],
  NoClaims: ['False', 'Progressing'],
  Old: ['False', 'Error'],
  Unknown: ['Unknown', 'Unknown'],
} as const;

const NOTHING_SYNCED: DrpcStatus = {
  resourceConditions: undefined,
  lastGroupSyncTime: undefined,
  lastGroupSyncDuration: undefined,
  lastGroupSyncBytes: undefined,
  lastKubeObjectProtectionTime: undefined,
};

function isLeaving(control: DRPlacementControl, primary: string): boolean {
  const plan = recordedPlanOf(control);
  return (
    plan !== undefined &&
    plan.done === undefined &&
    plan.target !== primary &&
    !plan.dryRun &&
    plan.sequence !== 'revert'
  );
}

/** A managed cluster may report anything, so only values that fit the hub's schema are copied. */
function statusFromVrg(
  { metadata, status }: VolumeReplicationGroup,
  control: DRPlacementControl,
): DrpcStatus {
  const integer = (value: number | undefined): number | undefined =>
    Number.isSafeInteger(value) ? value : undefined;
  const names = (list: unknown): string[] =>
    Array.isArray(list) ? list.filter((name) => typeof name === 'string').slice(0, MAX_PVCS) : [];
  const groups = objectsInList(status?.pvcgroups).slice(0, MAX_PVCS);
  const duration = status?.lastGroupSyncDuration;
  return {
    resourceConditions: {
      resourceMeta: {
        kind: 'VolumeReplicationGroup',
        name: control.metadata.name,
        namespace: vrgNamespaceOf(control),
        generation: integer(metadata.generation) ?? 0,
        protectedpvcs: names(objectsInList(status?.protectedPVCs).map(({ name }) => name)),
        ...(groups.length > 0 && { pvcgroups: groups.map(({ grouped }) => ({ grouped: names(grouped) })) }),
      },
      conditions: sanitizeRamenConditions(
        objectsInList(status?.conditions),
        control.metadata.creationTimestamp ?? '',
      ),
    },
    lastGroupSyncTime: sanitizeTimestamp(status?.lastGroupSyncTime),
    lastGroupSyncDuration: typeof duration === 'string' ? duration : undefined,
    lastGroupSyncBytes: integer(status?.lastGroupSyncBytes),
    lastKubeObjectProtectionTime: sanitizeTimestamp(
      status?.kubeObjectProtection?.captureToRecoverFrom?.endTime,
    ),
  };
}
