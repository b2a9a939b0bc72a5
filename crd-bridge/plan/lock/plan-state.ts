/**
 * The changes that executions make to their plan's status: acquiring the lock, recording completion and releasing the
 * lock. The functions are pure, so that a write can be recomputed after a conflict.
 */
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { DrillRecord, DRPlanStatus, ExecutionRecord } from '../../../api/plan/types.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import type { TemporalIdentity } from '../../core/temporal-identity.js';
import { upsertHistoryEntry, findHistoryEntry } from './history.js';
import { listLockHolders, updateDrillLock, usesDrillLock } from './drill-lock.js';

/** The condition that records whether a plan is executed, independently of its current phase. */
export const EXECUTED_CONDITION = 'Executed';

/** The fields of an execution that its plan's status refers to. */
export interface ExecutionIdentity {
  name: string;
  namespace: string;
  uid: string;
  operation: 'Execute' | 'Revert';
  /** The mode of an Execute. */
  mode?: string;
  runMode?: string;
  /** The execution that a Revert undoes. The UID is set once the target has been looked up. */
  target?: { name: string; uid?: string };
  /** The UID of the execution that has created this Revert. */
  follows?: string;
  /** Set when a fenced drill, or the revert of one, acquires its lock. From then on, the plan's status shows it. */
  isFenced?: true;
  /** For the history entry of a fenced drill. */
  actionsDigest?: string;
}

/**
 * Whether the lock reference points to this execution. A reference without a UID was written by bcs-drplan-controller.
 */
export function isPlanLockHeldBy(
  holder: ObjectReference | undefined,
  execution: { name: string; uid: string },
): boolean {
  if (holder === undefined) return false;
  return holder.uid === undefined ? holder.name === execution.name : holder.uid === execution.uid;
}

/** Whether the execution holds the plan's ordinary lock or that of drills. */
export const holdsPlanLock = (
  status: DRPlanStatus | undefined,
  execution: { name: string; uid: string },
): boolean => listLockHolders(status).some((holder) => isPlanLockHeldBy(holder, execution));

/** Returns the holder of a lock that keeps the execution from starting. Only drills wait for a drill (O4.6). */
export function findBlockingHolder(
  status: DRPlanStatus | undefined,
  execution: ExecutionIdentity,
): ObjectReference | undefined {
  if (holdsPlanLock(status, execution)) return undefined;
  const { follows } = execution;
  if (follows !== undefined && follows === status?.currentExecution?.uid && hasOfferedLock(status, follows))
    return undefined;
  // Like a drill's own clean-up, the revert of one can run beside a real run.
  if (execution.isFenced === true && execution.operation === 'Revert') return status?.currentDrill;
  return status?.currentExecution ?? (execution.isFenced === true ? status?.currentDrill : undefined);
}

const hasOfferedLock = ({ executionHistory }: DRPlanStatus, uid: string): boolean =>
  findHistoryEntry(executionHistory, uid)?.phase === 'Succeeded';

/**
 * Records that a revert has undone its target. It keeps the lock until the revert of the next attempt takes it, so that no
 * other run starts between the two.
 */
export function offerPlanLock(
  status: DRPlanStatus | undefined,
  revert: ExecutionIdentity,
  completionTime: string,
): DRPlanStatus | undefined {
  if (status === undefined || !isPlanLockHeldBy(status.currentExecution, revert)) return undefined;
  if (hasOfferedLock(status, revert.uid)) return undefined;
  const { currentExecution } = status;
  return { ...recordEndOnPlan(status, revert, { phase: 'Succeeded', completionTime }), currentExecution };
}

/**
 * Returns the status with the lock assigned to the execution and a Running history entry. The result only acts as a
 * lock if the caller writes it with the resourceVersion that it was computed from.
 *
 * @param temporal the Temporal in which the run will start. The history entry records it in case the execution is
 *   deleted.
 * @returns undefined if another execution holds the lock
 */
export function acquirePlanLock(
  status: DRPlanStatus | undefined,
  execution: ExecutionIdentity,
  now: string,
  temporal?: TemporalIdentity,
): DRPlanStatus | undefined {
  if (findBlockingHolder(status, execution) !== undefined) return undefined;
  const { isFenced, ...plain } = execution;
  if (isFenced === true)
    return updateDrillLock(status, (view) => acquirePlanLock(view, plain, now, temporal));
  return {
    ...status,
    currentExecution: {
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      name: execution.name,
      namespace: execution.namespace,
      uid: execution.uid,
    },
    executionHistory: upsertHistoryEntry(status?.executionHistory, {
      name: execution.name,
      namespace: execution.namespace,
      uid: execution.uid,
      operationType: execution.operation,
      ...(execution.mode !== undefined && { mode: execution.mode }),
      ...(execution.runMode !== undefined && { runMode: execution.runMode }),
      ...(execution.actionsDigest !== undefined && { actionsDigest: execution.actionsDigest }),
      phase: 'Running',
      ...(execution.target?.uid !== undefined && { revertOf: execution.target.uid }),
      startTime: findHistoryEntry(status?.executionHistory, execution.uid)?.startTime ?? now,
      ...(temporal !== undefined && {
        temporal: {
          ...(temporal.clusterId !== undefined && { clusterId: temporal.clusterId }),
          ...(temporal.namespaceId !== undefined && { namespaceId: temporal.namespaceId }),
        },
      }),
    }),
  };
}

/** Takes the lock from its holder, and marks the holder's history entry so that its run is stopped (O2.7). */
export function displaceHolder(
  { currentExecution, ...status }: DRPlanStatus,
  { name, uid }: ExecutionIdentity,
): DRPlanStatus {
  const executionHistory = status.executionHistory?.map((entry) =>
    entry.uid === currentExecution?.uid ? { ...entry, preemptedBy: { name, uid } } : entry,
  );
  return { ...status, executionHistory };
}

/** How an execution ended. */
export interface ExecutionEnd extends Pick<
  DrillRecord,
  'cleanedUp' | 'coverage' | 'incomplete' | 'ranNothing' | 'measured'
> {
  phase: 'Succeeded' | 'Failed' | 'Cancelled';
  startTime?: string;
  completionTime: string;
}

/**
 * Records the end of an execution in its plan's status: history entry, phase, last execution and lock. Guarded by UID:
 * an execution that does not hold the lock only closes its own open entry, so a late or repeated call never overwrites
 * what a newer execution wrote (S5.24).
 */
export function recordEndOnPlan(
  status: DRPlanStatus | undefined,
  execution: ExecutionIdentity,
  end: ExecutionEnd,
): DRPlanStatus {
  if (usesDrillLock(status, execution.uid)) return recordDrillEnd(status, execution, end);
  const entry = findHistoryEntry(status?.executionHistory, execution.uid);
  const isHolder = isPlanLockHeldBy(status?.currentExecution, execution);
  const isOpen = entry !== undefined && !isTerminalExecution(entry.phase);
  if (!isHolder && !isOpen) return { ...status };
  const next: DRPlanStatus = {
    ...status,
    executionHistory: upsertHistoryEntry(status?.executionHistory, {
      name: execution.name,
      namespace: execution.namespace,
      uid: execution.uid,
      operationType: execution.operation,
      ...(execution.mode !== undefined && { mode: execution.mode }),
      phase: end.phase,
      ...(execution.target?.uid !== undefined && { revertOf: execution.target.uid }),
      ...(end.startTime !== undefined && { startTime: end.startTime }),
      completionTime: end.completionTime,
      ...(end.measured !== undefined && { measured: end.measured }),
    }),
  };
  if (!isHolder) return next;
  delete next.currentExecution;
  if (end.phase !== 'Succeeded') return next;
  next.lastExecutionRef = execution.name;
  next.lastExecutionTime = end.completionTime;
  const restored = findRestoredExecution(next.executionHistory, execution);
  if (execution.operation === 'Execute' && execution.mode === 'Delete') {
    // The plan's effects were deleted, so it can be executed again.
    delete next.executedBy;
  } else if (execution.operation === 'Execute') {
    const { name, namespace, uid } = execution;
    next.executedBy = { apiVersion: API_VERSION, kind: 'DRPlanExecution', name, namespace, uid };
  } else if (restored !== undefined) {
    next.executedBy = { apiVersion: API_VERSION, kind: 'DRPlanExecution', ...restored };
  } else if (!isInEffect(status, execution.target?.name, execution.target?.uid ?? entry?.revertOf)) {
    // An earlier or failed run was reverted. The newest successful run is still in effect.
    return next;
  } else {
    delete next.executedBy;
  }
  const executed = next.executedBy !== undefined;
  const [reason, what] = describeOperation(execution, restored !== undefined);
  next.conditions = setCondition(
    next.conditions,
    {
      type: EXECUTED_CONDITION,
      status: executed ? 'True' : 'False',
      reason,
      message: `${what} by DRPlanExecution "${execution.name}"`,
    },
    end.completionTime,
  );
  if (next.phase !== 'Invalid') next.phase = executed ? 'Executed' : 'Ready';
  return next;
}

function recordDrillEnd(
  status: DRPlanStatus | undefined,
  execution: ExecutionIdentity,
  end: ExecutionEnd,
): DRPlanStatus {
  const next = updateDrillLock(status, (view) => recordEndOnPlan(view, execution, end));
  const { phase, cleanedUp, coverage, incomplete, ranNothing } = end;
  const reverted =
    phase === 'Succeeded' ? findHistoryEntry(next.drillHistory, execution.uid)?.revertOf : undefined;
  const drillHistory = (next.drillHistory ?? []).map((row) => {
    if (reverted !== undefined && row.uid === reverted) return { ...row, cleanedUp: true };
    return row.uid === execution.uid && coverage !== undefined
      ? { cleanedUp, coverage, ...(incomplete && { incomplete }), ...(ranNothing && { ranNothing }), ...row }
      : row;
  });
  return { ...next, drillHistory };
}

function describeOperation({ operation, mode }: ExecutionIdentity, restored: boolean): [string, string] {
  if (operation === 'Execute') return mode === 'Delete' ? ['Deleted', 'deleted'] : ['Executed', 'executed'];
  return restored ? ['Restored', 'deletion reverted'] : ['Reverted', 'reverted'];
}

/** For a Revert of a run in mode Delete, returns the execution whose effects exist again. */
function findRestoredExecution(
  history: readonly ExecutionRecord[] = [],
  { operation, uid, target }: ExecutionIdentity,
): { name: string; namespace?: string; uid?: string } | undefined {
  if (operation !== 'Revert') return undefined;
  const undone = target?.uid ?? findHistoryEntry(history, uid)?.revertOf;
  if (undone === undefined || findHistoryEntry(history, undone)?.mode !== 'Delete') return undefined;
  const reverted = new Set(
    history.flatMap(({ phase, revertOf }) => (phase === 'Succeeded' && revertOf ? [revertOf] : [])),
  );
  const entry = history.find(
    (candidate) =>
      candidate.operationType === 'Execute' &&
      candidate.phase === 'Succeeded' &&
      candidate.mode !== 'Delete' &&
      !reverted.has(candidate.uid ?? ''),
  );
  if (entry === undefined) return undefined;
  const { name, namespace, uid: executed } = entry;
  return {
    name,
    ...(namespace !== undefined && { namespace }),
    ...(executed !== undefined && { uid: executed }),
  };
}

/**
 * Releases the lock and closes the open history entry of an execution that another controller abandoned. Nothing else
 * changes, because the execution's result is unknown.
 *
 * @returns undefined if there is nothing to change
 */
export function recordAbandonedOnPlan(
  status: DRPlanStatus,
  execution: ExecutionIdentity,
  end: ExecutionEnd,
): DRPlanStatus | undefined {
  const isHolder = isPlanLockHeldBy(status.currentExecution, execution);
  const entries = status.executionHistory ?? [];
  const open = entries.find(
    (entry) =>
      !isTerminalExecution(entry.phase) &&
      (entry.uid === undefined ? entry.name === execution.name : entry.uid === execution.uid),
  );
  if (!isHolder && open === undefined) return undefined;
  const { currentExecution, ...rest } = status;
  return {
    ...rest,
    ...(!isHolder && currentExecution !== undefined && { currentExecution }),
    ...(open !== undefined && {
      executionHistory: entries.map((entry) =>
        entry === open
          ? { ...entry, uid: execution.uid, phase: end.phase, completionTime: end.completionTime }
          : entry,
      ),
    }),
  };
}

/** Whether this is the run that made the plan Executed. Also true if no such run is known. */
function isInEffect(
  status: DRPlanStatus | undefined,
  name: string | undefined,
  uid: string | undefined,
): boolean {
  const executedBy = findExecutionInEffect(status);
  if (executedBy === undefined) return true;
  return executedBy.uid === undefined || uid === undefined
    ? executedBy.name === name
    : executedBy.uid === uid;
}

/**
 * Returns the newest successful Execute that has not been reverted. Falls back to the history if `status.executedBy` is
 * not set.
 */
export function findExecutionInEffect(
  status: DRPlanStatus | undefined,
): { name: string; uid?: string | undefined } | undefined {
  if (!isPlanExecuted(status)) return undefined;
  return (
    status?.executedBy ??
    status?.executionHistory?.find(
      (entry) => entry.operationType === 'Execute' && entry.phase === 'Succeeded',
    )
  );
}

/** Clears the lock of a holder that is known to have finished but has not recorded its end. */
export function clearPlanLock(status: DRPlanStatus, uid: string | undefined): DRPlanStatus {
  if (status.currentExecution === undefined || status.currentExecution.uid !== uid) return status;
  const { currentExecution: _, ...next } = status;
  return next;
}

/**
 * Whether the last successful operation was an Execute. This is stored as a condition, so it survives edits and the
 * Invalid phase. For a status written by bcs-drplan-controller, it is derived from the phase or the history.
 */
export function isPlanExecuted(status: DRPlanStatus | undefined): boolean {
  const condition = findCondition(status?.conditions, EXECUTED_CONDITION);
  if (condition !== undefined) return condition.status === 'True';
  if (status?.phase === 'Executed') return true;
  if (status?.phase === 'Ready') return false;
  const last = status?.executionHistory?.find((entry) => entry.phase === 'Succeeded');
  return last?.operationType === 'Execute';
}
