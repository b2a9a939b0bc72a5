/** Decides from a run's status whether it has recovered the service (O6.1). */
import { isLegacyTimer } from '../legacy.js';
import { listActionStatuses } from '../status-actions.js';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../types.js';
import { withoutFinally } from '../progress.js';
import { isPassive } from '../undo/action-effect.js';

export type Recovery =
  /** `at` is in Unix milliseconds. */
  | { kind: 'recovered'; at: number }
  /** `nothingRan`: the stages have ended without a failure, but their actions were left out. */
  | { kind: 'incomplete' | 'rolledBack' | 'nothingRan' };

const HIDDEN_FAILURES: ReadonlySet<string | undefined> = new Set(['SkippedByUser', 'ToleratedInEmergency']);

export function findRecovery(
  { stageStatuses = [], conditions = [] }: DRPlanExecutionStatus,
  recoveredAfter?: string,
): Recovery {
  const stages = withoutFinally(stageStatuses);
  const needed = recoveredAfter === undefined ? stages : stages.filter(({ name }) => name === recoveredAfter);
  const at = Math.max(...needed.map(endOf));
  if (!needed.every(hasEndedWithoutFailure) || !Number.isFinite(at)) return { kind: 'incomplete' };
  if (conditions.some(({ type }) => type === 'RolledBack')) return { kind: 'rolledBack' };
  const earlier = stages.filter((stage) => endOf(stage) <= at);
  if (!listActionStatuses(needed).some(showsRecovery)) {
    // This stage shows nothing, so the stages before it must.
    if (earlier.some(({ phase }) => phase === 'Failed')) return { kind: 'incomplete' };
    if (listActionStatuses(needed).some(({ reason }) => HIDDEN_FAILURES.has(reason)))
      return { kind: 'nothingRan' };
  }
  return hasDoneWork(earlier) ? { kind: 'recovered', at } : { kind: 'nothingRan' };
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

const endOf = ({ completionTime = '' }: StageStatus): number => Date.parse(completionTime);

/** A stage that is skipped because of a failure has no start time, unlike one whose condition is false. */
const hasEndedWithoutFailure = ({ phase, reason, startTime }: StageStatus): boolean =>
  phase === 'Succeeded' || (phase === 'Skipped' && startTime !== undefined && reason !== 'Cancelled');
