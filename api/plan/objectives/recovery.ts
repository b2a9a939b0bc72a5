/** Decides from a run's status whether it has recovered the service (O6.1). */
import { isLegacyTimer } from '../legacy.js';
import { flatMapActions, listActionStatuses } from '../status-actions.js';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../types.js';
import { withoutFinally } from '../progress.js';
import { isPassive } from '../undo/action-effect.js';
import { findEffectsHold } from '../read-back/names.js';

export type Recovery =
  /** `at` is in Unix milliseconds. */
  | { kind: 'recovered'; at: number }
  /** `undone`: at the end of the run, its targets no longer had what it recovered (S14.3). */
  | { kind: 'incomplete' | 'rolledBack' | 'undone' }
  /** The stages have ended without a failure, but their actions were left out, or a user skipped a health check. */
  | { kind: 'nothingRan'; skippedCheck?: string };

const HIDDEN_FAILURES: ReadonlySet<string | undefined> = new Set(['SkippedByUser', 'ToleratedInEmergency']);

export function findRecovery(
  { stageStatuses = [], conditions = [], objectives }: DRPlanExecutionStatus,
  recoveredAfter?: string,
): Recovery {
  const stages = withoutFinally(stageStatuses);
  const needed = recoveredAfter === undefined ? stages : stages.filter(({ name }) => name === recoveredAfter);
  const at = Math.max(...needed.map(endOf));
  if (!needed.every(hasEndedWithoutFailure) || !Number.isFinite(at)) return { kind: 'incomplete' };
  if (conditions.some(({ type }) => type === 'RolledBack')) return { kind: 'rolledBack' };
  if (findEffectsHold({ conditions })?.reason === 'RecoveryUndone') return { kind: 'undone' };
  const earlier = stages.filter((stage) => endOf(stage) <= at);
  const showsNothing = !listActionStatuses(needed).some(showsRecovery);
  // If this stage shows nothing, the stages before it must.
  if (showsNothing && earlier.some(({ phase }) => phase === 'Failed')) return { kind: 'incomplete' };
  const positions = new Set(objectives?.rto?.healthChecks);
  const checks = flatMapActions(stageStatuses, (action, position, stage): HealthCheck[] =>
    positions.has(position) && earlier.includes(stage) ? [{ action, isNeeded: needed.includes(stage) }] : [],
  );
  const skippedCheck = findSkippedCheck(checks)?.name;
  if (skippedCheck !== undefined) return { kind: 'nothingRan', skippedCheck };
  if (showsNothing && listActionStatuses(needed).some(({ reason }) => HIDDEN_FAILURES.has(reason)))
    return { kind: 'nothingRan' };
  return hasDoneWork(earlier) ? { kind: 'recovered', at } : { kind: 'nothingRan' };
}

interface HealthCheck {
  action: ActionStatus;
  /** Whether its stage is one of those that stop the clock. */
  isNeeded: boolean;
}

/** A later check makes up only for one that is outside those stages, or whose target was down, as the old site is. */
function findSkippedCheck(checks: readonly HealthCheck[]): ActionStatus | undefined {
  return checks.find(({ action, isNeeded }, index) => {
    if (action.reason !== 'SkippedByUser') return false;
    const isReplaceable = !isNeeded || action.unreachable !== undefined;
    const passesLater = (other: HealthCheck, otherIndex: number): boolean =>
      showsRecovery(other.action) &&
      // An action that a continuation skips in advance has no times.
      (Number.isNaN(endOf(action))
        ? otherIndex > index
        : Date.parse(other.action.startTime ?? '') >= endOf(action));
    return !isReplaceable || !checks.some(passesLater);
  })?.action;
}

const showsRecovery = (action: ActionStatus): boolean =>
  action.phase === 'Succeeded' &&
  action.type !== 'Notify' &&
  !['NoEvidence', 'Elapsed'].includes(action.reason ?? '') &&
  !isLegacyTimer(action);

/** Waits, approvals and messages count only if no other action was left out. */
export function hasDoneWork(stages: readonly StageStatus[]): boolean {
  const actions = listActionStatuses(withoutFinally(stages)).filter(({ reason }) => reason !== 'OtherMode');
  const active = actions.filter((action) => !isPassive(action));
  return (active.length > 0 ? active : actions).some(
    ({ phase, outputs }) =>
      phase === 'Succeeded' &&
      outputs?.planExecutionRef?.ranNothing !== true &&
      outputs?.resourceRefs?.length !== 0,
  );
}

const endOf = ({ completionTime = '' }: StageStatus | ActionStatus): number => Date.parse(completionTime);

/** A stage that is skipped because of a failure has no start time, unlike one whose condition is false. */
const hasEndedWithoutFailure = ({ phase, reason, startTime }: StageStatus): boolean =>
  phase === 'Succeeded' || (phase === 'Skipped' && startTime !== undefined && reason !== 'Cancelled');
