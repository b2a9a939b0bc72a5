import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanStatus, ExecutionRecord } from '../../../../api/plan/types.js';

/**
 * Returns a plan's most recently finished execution, whatever its result. If the history is empty, falls back to
 * `lastExecutionRef`, which is the last successful one.
 */
export function findLastFinishedExecution(
  status: DRPlanStatus = {},
): Pick<ExecutionRecord, 'name' | 'phase' | 'completionTime'> | undefined {
  // The history is newest first, and a plan has only one run at a time.
  const last = status.executionHistory?.find(({ phase }) => isTerminalExecution(phase));
  if (last !== undefined) return last;
  const { lastExecutionRef: name, lastExecutionTime: completionTime } = status;
  return name === undefined
    ? undefined
    : { name, phase: 'Succeeded', ...(completionTime !== undefined && { completionTime }) };
}
