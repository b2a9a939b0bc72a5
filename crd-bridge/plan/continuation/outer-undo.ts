/** The undo of a run undoes its nested runs too, and after a loss their status may not show that (S9.1). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { hasUndoBegun } from '../../../api/plan/continuation.js';
import { isUndoKey } from '../../../api/plan/naming.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { mayLackLaterRuns } from '../../../api/plan/reasons/properties.js';
import { askLive, type RunFinder } from '../../../api/plan/runs/graph.js';
import { findOriginalExecutionUid, parentNameOf } from '../../../api/plan/runs/links.js';
import { followChain, listNestingLevels } from '../../../api/plan/runs/relations.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';

export interface OuterRunReader {
  /** Reads an execution in the namespace of the continuation. */
  find: (name: string) => Promise<DRPlanExecution | undefined>;
  /** Whether its snapshot has `onFailure: Rollback`, or cannot be read. */
  rollsBack(execution: DRPlanExecution): Promise<boolean>;
}

/** Applies to a user's continuation of a nested run. An outer run has passed its own checks before it continues one. */
export async function checkUnseenOuterUndo(
  reader: OuterRunReader,
  execution: DRPlanExecution,
  predecessor: DRPlanExecution,
): Promise<PlanRefusal | undefined> {
  if (execution.spec.force === true || parentNameOf(execution) !== undefined || !mayBeOutdated(predecessor))
    return undefined;
  for (const outer of await askLive(reader.find, (runs) => listUndoers(runs, predecessor)))
    if (hasUndoBegun(outer) || (mayLackLaterRuns(outer.status?.reason) && (await reader.rollsBack(outer))))
      return {
        reason: 'MayHaveRolledBack',
        message: `execution "${predecessor.metadata.name}" is nested in "${outer.metadata.name}", whose rollback or revert may have undone actions that its status shows as done; check their targets, then continue with --force (spec.force)`,
      };
  return undefined;
}

/** Its own journal mode proves nothing, because the undo may have run in another. */
const mayBeOutdated = (execution: DRPlanExecution): boolean =>
  mayLackLaterRuns(execution.status?.reason) || findOriginalExecutionUid(execution) !== undefined;

/** The last part of each outer run whose undo would reach an execution. Nothing undoes the plan of a rollback. */
function listUndoers(runs: RunFinder<DRPlanExecution>, execution: DRPlanExecution): DRPlanExecution[] {
  const undoers: DRPlanExecution[] = [];
  for (const { inner, outer } of listNestingLevels(runs, execution, 'chain')) {
    if (outer?.spec.operationType !== 'Execute' || isUndoKey(inner.metadata.annotations?.[ANNOTATIONS.key]))
      break;
    undoers.push(followChain(runs, outer).last);
  }
  return undoers;
}
