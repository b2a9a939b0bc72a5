/** Merges the stages of an update into those of a status. Pure. */
import { isTerminalItem } from '../../../api/core/phase.js';
import type { StageStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import type { MirrorUpdate, StageUpdate, WorkflowChange } from '../../../workflows/plan/contract/updates.js';
import { closeInterruptedStage } from './interrupted-stage.js';

/** @returns undefined when no stage changes */
export function mergeStages(
  known: readonly StageStatus[],
  update: Pick<MirrorUpdate, 'from' | 'sequence' | 'stages'>,
  now: string,
): StageStatus[] | undefined {
  let merged: StageStatus[] | undefined;
  for (const entry of update.stages) {
    const current = (merged ?? known)[entry.index];
    const next = mergeStage(current, entry, update, now);
    if (next === undefined) continue;
    merged ??= [...known];
    merged[entry.index] = next;
  }
  return merged;
}

function mergeStage(
  known: StageStatus | undefined,
  entry: StageUpdate,
  source: Pick<MirrorUpdate, 'from' | 'sequence'>,
  now: string,
): StageStatus | undefined {
  if (known !== undefined && isTerminalItem(known.phase)) return undefined;
  const own = source.from === entry.index;
  const sequence = known?.sequence ?? 0;
  if (own && source.sequence <= sequence) return undefined;
  // For a stage in progress, the run's report is older than the stage's own.
  if (!own && sequence > 0 && !isTerminalItem(entry.status.phase)) return undefined;
  const numbered = own ? source.sequence : sequence;
  const merged = mergeStageDetails(known, entry, now);
  return { ...merged, ...(numbered > 0 && { sequence: numbered }) };
}

function mergeStageDetails(known: StageStatus | undefined, entry: StageUpdate, now: string): StageStatus {
  if (entry.interrupted === true) return closeInterruptedStage(known, entry, now);
  const workflows = known?.workflowExecutions;
  if (entry.told === true) return { ...entry.status, ...(workflows && { workflowExecutions: workflows }) };
  if (entry.changes === undefined) return entry.status;
  return { ...entry.status, workflowExecutions: withChanges(workflows ?? [], entry.changes) };
}

function withChanges(
  known: readonly WorkflowExecutionStatus[],
  changes: readonly WorkflowChange[],
): WorkflowExecutionStatus[] {
  const workflows = [...known];
  for (const change of changes) {
    const actionStatuses = [...(workflows[change.index]?.actionStatuses ?? [])];
    for (const action of change.actions) actionStatuses[action.index] = action.status;
    workflows[change.index] = { ...change.status, actionStatuses };
  }
  return workflows;
}
