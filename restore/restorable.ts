/** Pure functions that prepare archived objects for creation in another cluster. */
import { ANNOTATIONS, FIELD_MANAGER, GROUP, RESTORE_FIELD_MANAGER } from '../api/core/group.js';
import { isTerminalExecution } from '../api/core/phase.js';
import { findOriginalExecutionUid } from '../api/plan/runs/links.js';
import { TRIGGER_KIND_NAME } from '../api/plan/triggers/names.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../api/plan/types.js';
import type { KubeMeta, KubeObject } from '../kube/object.js';

/** Maps the archived UID of an execution to its UID in the target cluster. */
export type RestoredUidMap = ReadonlyMap<string, string>;

/** Admission accepts a restored definition with the mistakes that it was stored with. */
export const restoreManagerOf = ({ kind = '' }: KubeObject): string =>
  ['DRPlan', 'DRWorkflow', TRIGGER_KIND_NAME].includes(kind) ? RESTORE_FIELD_MANAGER : FIELD_MANAGER;

/** Returns the user-authored part of an object, without its status and server-set metadata. */
export function stripServerFields(object: KubeObject, owners?: KubeMeta['ownerReferences']): KubeObject {
  const { status: _, ...body } = object;
  const { name, namespace, labels, annotations } = object.metadata;
  return {
    ...body,
    metadata: {
      name,
      ...(namespace !== undefined && { namespace }),
      ...(labels !== undefined && { labels }),
      ...(annotations !== undefined && { annotations }),
      ...(owners !== undefined && owners.length > 0 && { ownerReferences: owners }),
    },
  };
}

/**
 * Returns the stamp for a restored execution: the UID of the execution that actually ran (S5.60). An execution that was
 * restored before keeps its stamp.
 */
export const resolveRestoreStamp = (execution: DRPlanExecution): string =>
  findOriginalExecutionUid(execution) ?? execution.metadata.uid ?? '';

/**
 * Returns the object's references to owning executions, with their new UIDs, or undefined if none of them is
 * restored yet. A deleted execution is an owner beside its copy for a moment. Other owners are dropped: they are not restored, so the garbage collector would delete the object as an
 * orphan.
 */
export function remapOwnerReferences(
  { ownerReferences = [] }: Pick<KubeMeta, 'ownerReferences'>,
  uids: RestoredUidMap,
): NonNullable<KubeMeta['ownerReferences']> | undefined {
  const executionOwners = ownerReferences.filter(({ kind }) => kind === 'DRPlanExecution');
  const owners = executionOwners.flatMap((owner) => {
    const uid = uids.get(owner.uid);
    return uid === undefined ? [] : [{ ...owner, uid }];
  });
  return owners.length > 0 || executionOwners.length === 0 ? owners : undefined;
}

/**
 * Builds a copy of an execution that never starts. Its stamp identifies the source execution. Finalizers are dropped,
 * because the bridge adds them where they are needed.
 *
 * @param uids new UIDs of the executions that own it
 * @returns undefined if an owner is not restored yet
 */
export function buildRestoredExecution(
  execution: DRPlanExecution,
  uids: RestoredUidMap,
): KubeObject | undefined {
  const { annotations = {} } = execution.metadata;
  const owners = remapOwnerReferences(execution.metadata, uids);
  if (owners === undefined) return undefined;
  const { [ANNOTATIONS.heldFor]: _, ...kept } = annotations;
  const object = execution as unknown as KubeObject;
  const marked = {
    ...object.metadata,
    annotations: { ...kept, [ANNOTATIONS.stamp]: resolveRestoreStamp(execution) },
  };
  return stripServerFields({ ...object, metadata: marked }, owners);
}

/** Replaces archived execution UIDs with the new ones, recursively. */
export function withNewUids<T>(value: T, uids: RestoredUidMap): T {
  if (Array.isArray(value)) return value.map((item: unknown) => withNewUids(item, uids)) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]: [string, unknown]) => [
      key,
      (key === 'uid' || key === 'revertOf') && typeof item === 'string'
        ? (uids.get(item) ?? item)
        : withNewUids(item, uids),
    ]),
  ) as T;
}

/** The plan condition that reports whether the plan is executed, regardless of its phase. */
const EXECUTED = 'Executed';

/**
 * Builds the status of a newly created plan by adding what only the archive knows: its history and whether it is
 * executed. The plan is left unlocked. A run that was in progress during the backup does not run here, so its history
 * entry is marked Failed.
 */
export function buildRestoredPlanStatus(
  current: DRPlanStatus | undefined,
  archived: DRPlanStatus,
  { uids, takenAt }: { uids: RestoredUidMap; takenAt: string },
): DRPlanStatus {
  const { executedBy, executionHistory, drillHistory, lastExecutionRef, lastExecutionTime } = withNewUids(
    archived,
    uids,
  );
  const closeRecord = <Row extends { phase: string }>(record: Row): Row =>
    isTerminalExecution(record.phase) ? record : { ...record, phase: 'Failed', completionTime: takenAt };
  const executed = archived.conditions?.find(({ type }) => type === EXECUTED);
  const others = (current?.conditions ?? []).filter(({ type }) => type !== EXECUTED);
  const conditions = [...others, ...(executed === undefined ? [] : [executed])];
  const wasExecuted =
    archived.phase === EXECUTED || (archived.phase === 'Invalid' && executed?.status === 'True');
  return {
    ...current,
    ...(executedBy !== undefined && { executedBy }),
    ...(lastExecutionRef !== undefined && { lastExecutionRef }),
    ...(lastExecutionTime !== undefined && { lastExecutionTime }),
    ...(executionHistory !== undefined && { executionHistory: executionHistory.map(closeRecord) }),
    ...(drillHistory !== undefined && { drillHistory: drillHistory.map(closeRecord) }),
    ...(conditions.length > 0 && { conditions }),
    // Until a bridge reconciles the plan, the phase decides whether it can be executed again.
    ...(wasExecuted && current?.phase !== 'Invalid' && { phase: EXECUTED }),
  };
}

/** Returns the status to write to a restored copy, or undefined if the archived execution never started. */
export const getRestorableStatus = ({ status }: DRPlanExecution): DRPlanExecution['status'] =>
  isTerminalExecution(status?.phase) || status?.temporal !== undefined ? status : undefined;

/** Reports whether a copy still needs its archived status. A bridge may already have finished it as `RestoredCopy`. */
export const needsArchivedStatus = (current: DRPlanExecution['status']): boolean =>
  (current?.phase ?? '') === '' || (current?.reason === 'RestoredCopy' && current.temporal === undefined);

export const hasNoHistory = (status: DRPlanStatus | undefined): boolean =>
  (status?.executionHistory ?? []).length === 0 &&
  (status?.drillHistory ?? []).length === 0 &&
  status?.executedBy === undefined;

/** A site that has not been active for a while still has the state from before. */
export function withoutRuns(status: DRPlanStatus = {}): DRPlanStatus {
  const {
    executedBy: _by,
    currentExecution: _run,
    currentDrill: _drill,
    oppositeRuns: _opposite,
    ...rest
  } = status;
  return rest.phase === 'Executed' ? { ...rest, phase: 'Ready' } : rest;
}

/** Whether an archived plan has a later run than the one in the cluster, which has none that is open. */
export function hasLaterRun(archived: DRPlanStatus, current: DRPlanStatus | undefined): boolean {
  const newestStart = ({ executionHistory = [] }: DRPlanStatus = {}): number =>
    Math.max(0, ...executionHistory.map(({ startTime = '' }) => Date.parse(startTime) || 0));
  return (
    (current?.currentExecution ?? current?.currentDrill) === undefined &&
    newestStart(archived) > newestStart(current)
  );
}

const SUSPENDED_BY_RESTORE = `${GROUP}/suspended-by-restore`;

/** Whether a trigger is suspended only because a restore has created it, and no user has changed its spec since. */
export const isSuspendedByRestore = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[SUSPENDED_BY_RESTORE] === 'true' && metadata.generation === 1;

/** The original of a restored trigger may still be firing on another hub (O11.5). */
export function suspendIfTrigger(object: KubeObject): KubeObject {
  if (object.kind !== TRIGGER_KIND_NAME.kind) return object;
  const spec = object.spec as { suspend?: boolean };
  const { [SUSPENDED_BY_RESTORE]: _, ...others } = object.metadata.annotations ?? {};
  const isWanted = spec.suspend !== true || isSuspendedByRestore(object);
  const annotations = { ...others, ...(isWanted && { [SUSPENDED_BY_RESTORE]: 'true' }) };
  return { ...object, metadata: { ...object.metadata, annotations }, spec: { ...spec, suspend: true } };
}

/** Names the cluster that a plan was written for, unless it comes from an even earlier site (S10.15). */
export const withWrittenFor = <T extends Pick<KubeObject, 'metadata'> | DRPlan>(
  plan: T,
  cluster: string,
): T => ({
  ...plan,
  metadata: {
    ...plan.metadata,
    annotations: {
      ...plan.metadata.annotations,
      [ANNOTATIONS.writtenFor]: plan.metadata.annotations?.[ANNOTATIONS.writtenFor] || cluster,
    },
  },
});
