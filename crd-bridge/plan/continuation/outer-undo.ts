/** The undo of a run undoes its nested runs too, and after a loss their status may not show that (S9.1). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { hasUndoBegun } from '../../../api/plan/continuation.js';
import { isUndoKey } from '../../../api/plan/naming.js';
import { parentNameOf } from '../../../api/plan/related-executions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { findOriginalExecutionUid } from '../start/checks.js';
import { mayLackLaterRuns } from '../status/unobserved.js';

export interface OuterRunReader {
  /** Reads an execution in the namespace of the continuation. */
  find(name: string): Promise<DRPlanExecution | undefined>;
  /** Whether its snapshot has `onFailure: Rollback`, or cannot be read. */
  rollsBack(execution: DRPlanExecution): Promise<boolean>;
}

/** Applies to a user's continuation of a nested run. An outer run has passed its own checks before it continues one. */
export async function checkUnseenOuterUndo(
  reader: OuterRunReader,
  execution: DRPlanExecution,
  predecessor: DRPlanExecution,
): Promise<Refusal | undefined> {
  if (execution.spec.force === true || parentNameOf(execution) !== undefined || !mayBeOutdated(predecessor))
    return undefined;
  const outer = await findUndoingRun(reader, predecessor);
  return (
    outer && {
      reason: 'MayHaveRolledBack',
      message: `execution "${predecessor.metadata.name}" is nested in "${outer.metadata.name}", whose rollback or revert may have undone actions that its status shows as done; check their targets, then continue with --force (spec.force)`,
    }
  );
}

/** Its own journal mode proves nothing, because the undo may have run in another. */
const mayBeOutdated = (execution: DRPlanExecution): boolean =>
  mayLackLaterRuns(execution.status?.reason) || findOriginalExecutionUid(execution) !== undefined;

async function findUndoingRun(
  reader: OuterRunReader,
  inner: DRPlanExecution,
): Promise<DRPlanExecution | undefined> {
  const first = await findFirstPart(reader, inner);
  const name = parentNameOf(first);
  // Nothing undoes the plan of a rollback.
  if (name === undefined || isUndoKey(first.metadata.annotations?.[ANNOTATIONS.key])) return undefined;
  const outer = await findLastPart(reader, name);
  if (outer?.spec.operationType !== 'Execute') return undefined;
  const mayHaveUndone =
    hasUndoBegun(outer) || (mayLackLaterRuns(outer.status?.reason) && (await reader.rollsBack(outer)));
  return mayHaveUndone ? outer : findUndoingRun(reader, outer);
}

async function findFirstPart(reader: OuterRunReader, execution: DRPlanExecution): Promise<DRPlanExecution> {
  const [first] = execution.status?.continues?.parts ?? [];
  return (first && (await reader.find(first.name))) ?? execution;
}

async function findLastPart(reader: OuterRunReader, name: string): Promise<DRPlanExecution | undefined> {
  const found = await reader.find(name);
  const link = found?.status?.continuedBy;
  return (link && (await findLastPart(reader, link.name))) ?? found;
}
