/** One sentence on what is true now after a run, or during it, and what to do next (O10.7). */
import { isTerminalExecution } from '../../core/phase.js';
import type { ViewModel } from '../../core/view/model.js';
import { findViewedCondition } from '../../core/view/parts.js';
import { isAlive } from '../outage.js';
import { hasUnknownEnd } from '../reasons/properties.js';
import { hasRecovered, isCatchUp, isOwed, listOwedSteps } from '../runs/owed-steps.js';
import { listActionStatuses } from '../status-actions.js';
import type { DRPlanExecution, Unreachable } from '../types.js';
import { hasEffects } from '../undo/effects.js';
import { isHeldAfterOutage, nameTarget } from './outage.js';
import { isFencedDrill } from './steering.js';

type Parts = Pick<ViewModel, 'steps' | 'waits' | 'problems'>;

/** The run has changed something that is not undone. For a revert, it has left something to undo. */
export function hasRemainingEffects(run: DRPlanExecution): boolean {
  const { spec, status = {} } = run;
  if (spec.operationType === 'Revert') return true;
  if (isFencedDrill(run)) return findViewedCondition(status, 'CleanedUp')?.status === 'False';
  return findViewedCondition(status, 'RolledBack')?.status !== 'True' && hasEffects(status);
}

/** @returns undefined where the run's own message says it better, as for a preview or a lost run */
export function describeLead(run: DRPlanExecution, parts: Parts): string | undefined {
  const { spec, status = {} } = run;
  const { continuedBy, revertedBy, reversedBy } = status;
  if (spec.runMode === 'Preview' || hasUnknownEnd(status.reason)) return undefined;
  if (!isTerminalExecution(status.phase)) return describeOpenRun(run, parts);
  if (revertedBy !== undefined) return `Execution "${revertedBy.name}" has reverted this run.`;
  if (reversedBy !== undefined) return `Execution "${reversedBy.name}" has moved back since this run.`;
  if (continuedBy !== undefined)
    return `Execution "${continuedBy.name}" has continued this run, and shows what is true now.`;
  if (spec.operationType === 'Revert' || isFencedDrill(run)) return undefined;
  return hasRecovered(run) ? describeRecovery(run, parts) : describeFailure(run, parts);
}

const nameAll = (targets: readonly Unreachable[]): string => [...new Set(targets.map(nameTarget))].join(', ');

function describeOpenRun(
  { spec, status = {} }: DRPlanExecution,
  { steps, waits }: Parts,
): string | undefined {
  if (status.cancelRequest !== undefined) return 'The run is being cancelled.';
  // A wait has its own sentence, with the answers beside it.
  if (waits.length > 0) return undefined;
  const silent = isHeldAfterOutage(status) ? [] : (status.unreachable ?? []).filter((one) => !isAlive(one));
  if (silent.length > 0)
    return spec.runMode === 'Emergency' || spec.operationType === 'Revert'
      ? `The run has no answer from ${nameAll(silent)}, and waits for as long as its steps allow.`
      : `The run has no answer from ${nameAll(silent)}, so wait or, if that is lost, continue as an emergency.`;
  if (findViewedCondition(status, 'Progressing')?.status === 'False') return undefined;
  const stage = steps.find(({ level, phase }) => level === 'stage' && phase === 'Running');
  return stage && `Stage "${stage.name}" is running, and nothing waits for you.`;
}

/** The targets for whose silence all the steps that a run owes were left out. Empty if any has another cause. */
export function listSilentDebtors(run: DRPlanExecution): Unreachable[] {
  if (listOwedSteps(run).length === 0) return [];
  const owed = listActionStatuses(run.status?.stageStatuses).filter(isOwed);
  const silent = owed.flatMap(({ unreachable }) => (unreachable && !isAlive(unreachable) ? unreachable : []));
  return silent.length === owed.length ? silent : [];
}

function describeRecovery(run: DRPlanExecution, { problems }: Parts): string {
  const silent = listSilentDebtors(run);
  if (silent.length > 0)
    return `The recovery is done, but ${nameAll(silent)} did not answer, so its steps are owed until it is back and caught up.`;
  if (listOwedSteps(run).length > 0)
    return 'The recovery is done, but it owes steps that failed, so fix their cause and catch up.';
  if (problems.length > 0) return 'The run has succeeded, but not without the problems that follow.';
  return isCatchUp(run.status)
    ? 'The owed steps are settled, and nothing is left to do.'
    : 'The run has succeeded, and nothing is left to do.';
}

function describeFailure(run: DRPlanExecution, { steps, problems }: Parts): string | undefined {
  const isChanged = hasRemainingEffects(run);
  if (run.status?.phase === 'Cancelled')
    return isChanged
      ? 'The run was cancelled with changes in place, so continue it or revert it.'
      : 'The run was cancelled, and has left no change.';
  const cause = problems.find(({ tone }) => tone === 'failure');
  const name = steps.find(({ id, phase }) => id === cause?.step && phase === 'Failed')?.name;
  if (name === undefined) return undefined;
  return isChanged
    ? `The run failed at "${name}" with changes in place, so fix the cause and continue it, or revert it.`
    : `The run failed at "${name}" and has left no change, so fix the cause and run it again.`;
}
