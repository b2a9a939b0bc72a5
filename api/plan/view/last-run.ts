/** A plan is Ready whatever became of its last run, so the view adds that. */
import type { ViewProblem } from '../../core/view/model.js';
import { findViewedCondition } from '../../core/view/parts.js';
import type { DRPlanExecution, DRPlanStatus } from '../types.js';
import { describeLastRun } from './last-run-words.js';

/** @param runs the executions of the history that the caller has read */
export function findLastRunProblem(
  { executionHistory: [last] = [] }: DRPlanStatus,
  runs: readonly DRPlanExecution[] = [],
): { headline: string; problem: ViewProblem } | undefined {
  if (last === undefined) return undefined;
  const { name, uid, operationType, completionTime: since } = last;
  const { status } = runs.find(({ metadata }) => metadata.uid === uid) ?? {};
  const undone = findViewedCondition(status, 'FullyReverted');
  const state = describeLastRun({ ...last, fullyReverted: undone?.status });
  if (state === undefined) return undefined;
  const isRevert = operationType === 'Revert';
  const subject = isRevert
    ? 'The last run is only partly reverted'
    : `The last run ${last.phase === 'Failed' ? 'failed' : 'was cancelled'}`;
  const fallback = `execution "${name}" has the details`;
  return {
    headline: state.headline,
    problem: {
      subject,
      tone: state.tone,
      message: (isRevert ? undone?.message : status?.message) ?? fallback,
      since,
      link: { label: 'Execution', kind: 'DRPlanExecution', name },
    },
  };
}
