/**
 * A fenced drill has its own lock and history in the plan's status (O4.6, O4.8). These functions present them under the
 * names of the ordinary ones, so that one implementation serves both and a drill can change no other field.
 */
import type { ObjectReference } from '../../../api/core/schema.js';
import type { DRPlanStatus } from '../../../api/plan/types.js';

/** Whether the plan knows the execution as a fenced drill, or as the revert of one. */
export const usesDrillLock = (status: DRPlanStatus | undefined, uid: string | undefined): boolean =>
  uid !== undefined &&
  (status?.currentDrill?.uid === uid || (status?.drillHistory?.some((row) => row.uid === uid) ?? false));

function toDrillView({ currentDrill, drillHistory }: DRPlanStatus): DRPlanStatus {
  return {
    ...(currentDrill !== undefined && { currentExecution: currentDrill }),
    ...(drillHistory !== undefined && { executionHistory: drillHistory }),
  };
}

/** Applies a change to the lock and history of drills. */
export function updateDrillLock<Result extends DRPlanStatus | undefined>(
  status: DRPlanStatus | undefined = {},
  change: (view: DRPlanStatus) => Result,
): DRPlanStatus | Result {
  const changed = change(toDrillView(status));
  if (changed === undefined) return changed;
  const { currentDrill: _, drillHistory: __, ...rest } = status;
  const { currentExecution: currentDrill, executionHistory: drillHistory } = changed;
  return { ...rest, ...(currentDrill && { currentDrill }), ...(drillHistory && { drillHistory }) };
}

/** Applies a change to the lock and history that an execution uses. */
export const updateLockOf = <Result extends DRPlanStatus | undefined>(
  status: DRPlanStatus,
  uid: string | undefined,
  change: (view: DRPlanStatus) => Result,
): DRPlanStatus | Result => (usesDrillLock(status, uid) ? updateDrillLock(status, change) : change(status));

/** Returns the lock and history that an execution uses, as `currentExecution` and `executionHistory`. */
export const lockViewOf = (
  status: DRPlanStatus | undefined,
  uid: string | undefined,
): DRPlanStatus | undefined =>
  status !== undefined && usesDrillLock(status, uid) ? toDrillView(status) : status;

/** The holders of a plan's two locks. */
export const listLockHolders = (status: DRPlanStatus | undefined): ObjectReference[] =>
  [status?.currentExecution, status?.currentDrill].filter((holder) => holder !== undefined);
