/** Restores the values that the actions of a lost run had read, which its last status may lack (S12.4). */
import { findActionStatus } from '../../../api/plan/progress.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, StageStatus } from '../../../api/plan/types.js';
import type { AttemptRecord } from '../../../workflows/plan/contract/journal.js';

export function restoreReadValues(
  stages: StageStatus[],
  inputs: readonly StageInput[],
  records: readonly AttemptRecord[],
): void {
  for (const { at, passed, runPhase, values = {} } of records) {
    const [stage, reader] = [stages[at.stage], findActionStatus(stages, at)];
    if (stage === undefined || reader === undefined) continue;
    if (runPhase !== undefined) stage.runPhase = runPhase;
    if (passed !== undefined) reader.passed = passed;
    for (const source of inputs[at.stage]?.workflows[at.workflow]?.actions[at.action]?.passedFrom ?? [])
      restoreInputs(source.at && findActionStatus(stages, source.at), {
        [source.name]: passed?.[source.param]?.value,
      });
    const siblings = stage.workflowExecutions?.[at.workflow]?.actionStatuses ?? [];
    for (const [action, read] of Object.entries(values))
      restoreInputs(
        siblings.find(({ name }) => name === action),
        read,
      );
  }
}

/** The approval itself stays open, because the journal does not show who gave it. */
function restoreInputs(source: ActionStatus | undefined, read: Record<string, unknown>): void {
  const given = Object.entries(read).filter(([, value]) => value !== undefined && value !== null);
  if (source?.type !== 'Approval' || given.length === 0) return;
  const values = { ...Object.fromEntries(given), ...source.outputs?.values };
  source.outputs = { ...source.outputs, values, keptValues: Object.keys(values) };
}
