/** The phases and stages of a run, and their transitions (T4.1). Pure: no clock and no Temporal calls. */
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { OperationStep } from '../../../api/terraform/operation/terms.js';
import { RUN_STAGES, type RunStage } from '../../../api/terraform/run-stages.js';
import type { RunType, TaskStage } from '../contract.js';

/** The non-terminal phases. */
export type LivePhase = 'pending' | 'running' | 'apply_pending';
/** A run's current phase and stage. */
export interface RunPosition {
  phase: LivePhase | TerminalRunPhase;
  stage: RunStage;
}

/** How a run ends. */
export interface RunEnd {
  phase: TerminalRunPhase;
  /** Machine-readable, in CamelCase. */
  reason: string;
  message: string;
  /** Set if a failed apply made some changes. */
  isPartial?: true;
}

export const INITIAL_RUN_POSITION: RunPosition = { phase: 'pending', stage: 'pending' };

/** The stages from which an apply may go back to prepare its directory again, if it cannot reuse the plan's. */
const AFTER_PLAN_MADE: readonly RunStage[] = ['pre_apply_run_tasks', 'restoring_plan'];

/**
 * Returns the position after entering a stage. Late updates are ignored: earlier stages, and any stage after the run
 * has ended.
 *
 * @returns the same object if nothing changes
 */
export function enterRunStage(position: RunPosition, stage: RunStage): RunPosition {
  if (isTerminalRunPhase(position.phase) || position.stage === stage) return position;
  const goesBack = RUN_STAGES.indexOf(stage) < RUN_STAGES.indexOf(position.stage);
  const isPlanAgain = PLAN_STAGES.includes(stage) && PLAN_STAGES.includes(position.stage);
  const isPreparing = (stage === 'fetching' || stage === 'init') && AFTER_PLAN_MADE.includes(position.stage);
  // An apply prepares its directory in stages that the plan has already passed.
  const isAllowed =
    AFTER_PLAN_MADE.includes(stage) || stage === 'applying' || stage === 'saving_state' || !goesBack;
  if (!isAllowed && !isPlanAgain && !isPreparing) return position;
  return { phase: livePhaseOf(stage), stage };
}

const PLAN_STAGES: readonly RunStage[] = ['init', 'planning', 'saving_plan'];

function livePhaseOf(stage: RunStage): LivePhase {
  return stage === 'pending' || stage === 'apply_pending' ? stage : 'running';
}

/** Returns the final position. `success` moves to `completed`; other phases keep the stage that was reached. */
export function finalRunPosition(position: RunPosition, { phase }: Pick<RunEnd, 'phase'>): RunPosition {
  if (isTerminalRunPhase(position.phase)) return position;
  return { phase, stage: phase === 'success' ? 'completed' : position.stage };
}

/** Maps an operation's step to the run's stage. */
export function stageOfStep(kind: 'plan' | 'apply', step: OperationStep): RunStage {
  // The run has already fetched its inputs, so the plan only unpacks them.
  return kind === 'plan' && step === 'fetching' ? 'init' : step;
}

/** Maps a task stage to the run's stage. */
export const stageOfTasks = (stage: TaskStage): RunStage => `${stage}_run_tasks`;

/** The effect of cancelling a run (T15). */
export type CancelEffect =
  /** The run ends immediately. */
  | 'atOnce'
  /** The operation is revoked, or interrupted if it is a plan that has started. */
  | 'stopsOperation'
  /** An engine is making changes, so an explicit interrupt is required. */
  | 'needsInterrupt'
  /** There is nothing left to cancel. */
  | 'recorded';

/**
 * Returns the effect of a cancellation at this point.
 *
 * @param operation the operation in progress, or undefined between operations
 */
export function cancelEffect(
  { phase, stage }: RunPosition,
  operation: 'plan' | 'apply' | undefined,
): CancelEffect {
  if (isTerminalRunPhase(phase)) return 'recorded';
  switch (stage) {
    case 'applying':
      return 'needsInterrupt';
    case 'saving_state':
    case 'post_apply_run_tasks':
    case 'completed':
      return 'recorded';
    case 'pending':
    case 'fetching':
    case 'pre_plan_run_tasks':
    case 'init':
    case 'planning':
    case 'saving_plan':
    case 'post_plan_run_tasks':
    case 'apply_pending':
    case 'pre_apply_run_tasks':
    case 'restoring_plan':
      return operation === undefined ? 'atOnce' : 'stopsOperation';
  }
}

/** Returns how a run ends after a successful plan, or `decide` if the plan needs approval. */
export function nextStepAfterPlan(type: RunType, hasChanges: boolean): RunEnd | 'decide' {
  if (type === 'plan_only')
    return { phase: 'success', reason: 'Planned', message: hasChanges ? 'there are changes' : 'no changes' };
  if (type === 'drift_check')
    return hasChanges
      ? { phase: 'success', reason: 'Drifted', message: 'the real infrastructure differs from the state' }
      : { phase: 'success', reason: 'NoDrift', message: 'the real infrastructure matches the state' };
  return hasChanges
    ? 'decide'
    : { phase: 'planned_and_finished', reason: 'NoChanges', message: 'no changes: nothing to apply' };
}

/** Run tasks are called for every run except drift checks (T4.1). */
export const callsRunTasks = (type: RunType): boolean => type !== 'drift_check';
