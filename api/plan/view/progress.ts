import { isTerminalExecution } from '../../core/phase.js';
import { listActionStatuses } from '../status-actions.js';
import type { DRPlanExecutionStatus } from '../types.js';

/** A run's action counts by phase. */
interface Counts {
  total: number;
  succeeded: number;
  failed: number;
  skipped: number;
}

function countActions({ stageStatuses = [] }: DRPlanExecutionStatus): Counts {
  const phases = listActionStatuses(stageStatuses).map(({ phase }) => phase);
  const countPhase = (wanted: string): number => phases.filter((phase) => phase === wanted).length;
  return {
    total: phases.length,
    succeeded: countPhase('Succeeded'),
    failed: countPhase('Failed'),
    skipped: countPhase('Skipped'),
  };
}

/** `status.summary.progress` counts finished actions, so a run that was cancelled or waits after a failure has `3/3`. */
const hasStoppedShort = ({ phase, waitingFor }: DRPlanExecutionStatus): boolean =>
  waitingFor === 'Failure' || (isTerminalExecution(phase) && phase !== 'Succeeded');

/**
 * Formats a run's progress for a table: `3/7` finished actions, or `1/7 succeeded` for a run that has stopped short.
 * Empty until the actions are known.
 */
export function progressCell(status: DRPlanExecutionStatus = {}): string {
  const { total, succeeded } = countActions(status);
  return hasStoppedShort(status) && total > 0
    ? `${succeeded}/${total} succeeded`
    : (status.summary?.progress ?? '');
}

/**
 * Formats a run's progress as text: `3/7 actions, 1 failed`, or `1/7 actions succeeded, 1 failed, 5 skipped` for a run
 * that has stopped short. Empty until the actions are known.
 */
export function progressText(status: DRPlanExecutionStatus = {}): string {
  const { total, succeeded, failed, skipped } = countActions(status);
  const progress = status.summary?.progress;
  if (progress === undefined) return '';
  const head =
    hasStoppedShort(status) && total > 0 ? `${succeeded}/${total} actions succeeded` : `${progress} actions`;
  return [head, failed === 0 ? '' : `${failed} failed`, skipped === 0 ? '' : `${skipped} skipped`]
    .filter((part) => part !== '')
    .join(', ');
}
