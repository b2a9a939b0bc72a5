import { isTerminalExecution } from '../../core/phase.js';
import type { ViewProblem, ViewStep } from '../../core/view/model.js';
import { conditionProblem, failuresFirst } from '../../core/view/parts.js';
import type { ActionFinding } from '../schema/preflight.js';
import type { DRPlanExecutionStatus } from '../types.js';
import { findConditionsNeedingAttention } from './conditions.js';
import { listOutageProblems } from './outage.js';
import { listPlacedActions } from '../undo/placed-actions.js';

/** Reasons of `Progressing=False` that a wait already describes. */
const WAIT_REASONS = new Set(['Paused', 'PausedByUser', 'AwaitingApproval', 'Holding']);

/** Lists what is wrong with a run: failed steps, findings of the preflight, conditions, and then tolerated failures. */
export function listRunProblems(
  status: DRPlanExecutionStatus,
  { steps, isWaiting }: { steps: readonly ViewStep[]; isWaiting: boolean },
): ViewProblem[] {
  const causes = listCauses(status, steps).map(stepProblem);
  const conditions = findConditionsNeedingAttention(
    status.conditions ?? [],
    isTerminalExecution(status.phase),
  )
    .filter(
      ({ type, reason }) =>
        reason !== status.reason &&
        reason !== 'Unreachable' &&
        !(isWaiting && type === 'Progressing' && WAIT_REASONS.has(reason)),
    )
    .map((condition) => conditionProblem(condition));
  return failuresFirst([
    ...listOutageProblems(status),
    ...causes,
    ...(isTerminalExecution(status.phase) ? [] : listBlockedTerraformActions(status)),
    ...(status.preflight?.findings ?? []).map(findingProblem),
    ...conditions,
  ]);
}

function listCauses(status: DRPlanExecutionStatus, steps: readonly ViewStep[]): ViewStep[] {
  const continuedAt = status.continues === undefined ? NaN : Date.parse(status.startTime ?? '');
  const troubled = steps.filter(({ tone }) => tone === 'failure' || tone === 'warning');
  // A stage or workflow that has failed or was left out because of one of its own steps adds nothing.
  const parents = new Set(troubled.filter(({ level }) => level !== 'attempt').map(({ parent }) => parent));
  return troubled.filter(
    ({ id, level, phase, effect, end = '' }) =>
      !parents.has(id) &&
      // Only what an interrupted step may have changed is its own problem.
      (phase !== 'Cancelled' || effect === 'Unknown') &&
      // The execution that this one continues reports its own failures.
      !(level === 'attempt' && Date.parse(end) <= continuedAt),
  );
}

/** Includes the Plan actions whose executions have such an action. */
export const listBlockedTerraformActions = ({
  stageStatuses = [],
}: DRPlanExecutionStatus = {}): ViewProblem[] =>
  listPlacedActions(stageStatuses)
    .filter(
      ({ status }) =>
        status.phase === 'Running' &&
        (status.outputs?.run ?? status.outputs?.planExecutionRef)?.isBlocked === true,
    )
    .map(({ position, name, status }) => ({
      subject: `Action "${name}" waits`,
      step: position,
      tone: 'warning',
      message: status.message ?? '',
    }));

const OUTCOMES: Record<string, string> = {
  Failed: 'failed',
  Cancelled: 'was interrupted, and may have taken effect',
  Succeeded: 'has a warning',
};

const stepProblem = ({ id, level, name, phase, tone, reason, message = '', end }: ViewStep): ViewProblem => ({
  subject: `${level.charAt(0).toUpperCase()}${level.slice(1)} "${name}" ${reason === 'MayHaveRun' ? 'may have run' : (OUTCOMES[phase] ?? 'was skipped')}`,
  step: id,
  tone: tone === 'failure' ? 'failure' : 'warning',
  reason,
  message,
  since: end,
});

export const findingProblem = ({ at, action, level, reason, message }: ActionFinding): ViewProblem => ({
  subject: `Action "${action}" ${level === 'Problem' ? 'would fail' : 'has a warning'}`,
  step: at,
  tone: level === 'Problem' ? 'failure' : 'warning',
  reason,
  message,
});
