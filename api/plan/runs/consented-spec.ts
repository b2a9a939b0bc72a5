/** The execution that does what another one has refused, kept or left out for lack of consent (S16.10). */
import { isTerminalExecution } from '../../core/phase.js';
import { mergeRisks } from '../consent.js';
import { buildContinuationSpec, checkContinuable } from '../continuation.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../types.js';
import { isInDoubt } from '../undo/action-effect.js';
import { listPlacedActions } from '../undo/placed-actions.js';
import { nestingOf } from './links.js';
import { listOwedSteps } from './owed-steps.js';

/** The entries that an execution lacks, unless a later execution has taken its place. */
export function listOpenRisks({ status = {} }: DRPlanExecution): string[] {
  const successor = status.continuedBy ?? status.revertedBy ?? status.reversedBy;
  return isTerminalExecution(status.phase) && successor === undefined ? (status.unaccepted ?? []) : [];
}

/**
 * Builds a revert, a continuation or a new run with the same choices, which also accepts the open risks.
 *
 * @returns undefined if there are none, or if no execution can do the step alone
 */
export function buildConsentedSpec(execution: DRPlanExecution): DRPlanExecutionSpec | undefined {
  const { spec, status = {} } = execution;
  const open = listOpenRisks(execution);
  if (open.length === 0) return undefined;
  // Unless a nested run has succeeded, its parent has stopped too, and has the same entries.
  if (nestingOf(execution) !== undefined && status.phase !== 'Succeeded') return undefined;
  const accept = mergeRisks(spec.accept, open);
  // The time of the request and the plan's holder are those of the past.
  const { requestedAt: _, preempt: __, ...same } = spec;
  if (spec.operationType === 'Revert') return { ...same, approval: undefined, accept };
  const owed = new Set(listOwedSteps(execution).map(({ position }) => position));
  const repeatActions = listPlacedActions(status.stageStatuses ?? [])
    .filter(({ status: own }) => own.outputs?.unaccepted !== undefined)
    .filter(({ status: own, position }) => owed.has(position) || isInDoubt(own))
    .map(({ position }) => position);
  if (checkContinuable(execution, { repeatActions }) === undefined)
    return {
      ...buildContinuationSpec(execution),
      accept,
      inThisCluster: spec.inThisCluster,
      ...(repeatActions.length > 0 && { repeatActions }),
      reason: spec.reason ?? (repeatActions.length > 0 ? 'do the steps that lacked consent' : undefined),
    };
  // A continuation has only the changes to the parameters of its run.
  const canRunAgain = status.phase !== 'Succeeded' && spec.continueExecutionRef === undefined;
  return canRunAgain && spec.runMode !== 'Preview' ? { ...same, accept } : undefined;
}
