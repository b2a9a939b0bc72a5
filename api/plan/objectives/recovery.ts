/** Decides from a run's status whether it has recovered the service (O6.1). */
import { isLegacyTimer } from '../legacy.js';
import { flatMapActions, listActionStatuses } from '../status-actions.js';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../types.js';
import { withoutFinally } from '../progress.js';
import { isPassive } from '../undo/action-effect.js';
import { findEffectsHold } from '../read-back/names.js';
import { hasTestedNoPlacement, isIncompleteDrill } from '../drill/incomplete.js';
import { RECOVERY_UNDONE, TOLERATED } from '../reasons/properties.js';

export type Recovery =
  /** `at` is in Unix milliseconds. */
  | { kind: 'recovered'; at: number }
  /** `undone`: at the end of the run, its targets no longer had what it recovered (S14.3). */
  | { kind: 'incomplete' | 'rolledBack' | 'undone' }
  /** The stages have ended without a failure, but their actions were left out, or a user skipped a health check. */
  | { kind: 'nothingRan'; skippedCheck?: string };

const HIDDEN_FAILURES: ReadonlySet<string | undefined> = new Set(['SkippedByUser', 'ToleratedInEmergency']);

export function findRecovery(
  { stageStatuses = [], conditions = [], objectives, continues, startTime }: DRPlanExecutionStatus,
  recoveredAfter?: string,
): Recovery {
  const stages = withoutFinally(stageStatuses);
  const needed = recoveredAfter === undefined ? stages : stages.filter(({ name }) => name === recoveredAfter);
  const at = Math.max(...needed.map(endOf));
  if (!needed.every(hasEndedWithoutFailure) || !Number.isFinite(at)) return { kind: 'incomplete' };
  if (conditions.some(({ type }) => type === 'RolledBack')) return { kind: 'rolledBack' };
  if (findEffectsHold({ conditions })?.reason === 'RecoveryUndone') return { kind: 'undone' };
  if (
    isIncompleteDrill({ conditions, stageStatuses }) ||
    hasTestedNoPlacement(stageStatuses, ['Failover', 'Relocate'])
  )
    return { kind: 'nothingRan' };
  const earlier = stages.filter((stage) => endOf(stage) <= at);
  const showsNothing = !listActionStatuses(needed).some(showsRecovery);
  // If this stage shows nothing, the stages before it must.
  if (showsNothing && earlier.some(({ phase }) => phase === 'Failed')) return { kind: 'incomplete' };
  const skippedCheck = findSkippedCheck(stageStatuses, objectives?.rto?.healthChecks, { needed, earlier });
  if (skippedCheck !== undefined) return { kind: 'nothingRan', skippedCheck };
  if (showsNothing && listActionStatuses(needed).some(({ reason }) => HIDDEN_FAILURES.has(reason)))
    return { kind: 'nothingRan' };
  if (!hasDoneWork(earlier)) return { kind: 'nothingRan' };
  // After a repair by hand, no action runs again, and the times of the kept ones are too early.
  const wasUndone = continues?.parts.some(({ reason }) => reason === RECOVERY_UNDONE) === true;
  return { kind: 'recovered', at: wasUndone ? Math.max(at, Date.parse(startTime ?? '') || at) : at };
}

/** Whether {@link findSkippedCheck} needs the positions of the health checks. */
export const hasSkips = (stages: readonly StageStatus[]): boolean =>
  listActionStatuses(stages).some(isSkipped);

/** An Emergency run tolerates the checks of a site that is down. */
const isSkipped = ({ reason, unreachable, outputs }: ActionStatus): boolean =>
  reason === 'SkippedByUser' ||
  (reason === TOLERATED && unreachable === undefined) ||
  outputs?.planExecutionRef?.skippedCheck !== undefined;

/**
 * Names a health check that was skipped or tolerated, also in a nested plan. A later check makes up only for one that is
 * outside the stages that stop the clock, or that may be for the old site: it was tolerated, or its target was down.
 *
 * @param counted the stages that stop the clock, and all that had ended by then. By default, both are the whole run.
 */
export function findSkippedCheck(
  stages: readonly StageStatus[],
  positions: readonly string[] = [],
  counted?: Record<'needed' | 'earlier', readonly StageStatus[]>,
): string | undefined {
  const { needed, earlier } = counted ?? { needed: withoutFinally(stages), earlier: withoutFinally(stages) };
  const wanted = new Set(positions);
  const checks = flatMapActions(stages, (action, position, stage) =>
    (wanted.has(position) || action.outputs?.planExecutionRef?.skippedCheck !== undefined) &&
    earlier.includes(stage)
      ? [{ action, isNeeded: needed.includes(stage) }]
      : [],
  );
  const skipped = checks.find(({ action, isNeeded }, index) => {
    if (!isSkipped(action)) return false;
    const isReplaceable = !isNeeded || action.unreachable !== undefined || action.reason === TOLERATED;
    const passesLater = ({ action: other }: { action: ActionStatus }, otherIndex: number): boolean =>
      showsRecovery(other) &&
      !isSkipped(other) &&
      // An action that a continuation skips in advance has no times.
      (Number.isNaN(endOf(action)) ? otherIndex > index : Date.parse(other.startTime ?? '') >= endOf(action));
    return !isReplaceable || !checks.some(passesLater);
  })?.action;
  return skipped?.outputs?.planExecutionRef?.skippedCheck ?? skipped?.name;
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
