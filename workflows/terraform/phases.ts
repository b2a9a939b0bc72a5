/** Phases and stages of a run, and how one follows the other (T4.1). Pure: no clock, no Temporal. */
import { isEnd } from '../../api/terraform/run-ends.js';
import type { EndPhase } from '../../api/terraform/run-ends.js';
import type { OperationStep } from '../../api/terraform/operation-terms.js';
import type { RunType, TaskStage } from './contract.js';

/** Phases that a run passes through. */
export type LivePhase = 'pending' | 'running' | 'apply_pending';
/** Stages, in their order. */
export const STAGES = [
  'pending',
  'fetching',
  'pre_plan_run_tasks',
  'init',
  'planning',
  'saving_plan',
  'post_plan_run_tasks',
  'apply_pending',
  'pre_apply_run_tasks',
  'restoring_plan',
  'applying',
  'saving_state',
  'post_apply_run_tasks',
  'completed',
] as const;
/** One of {@link STAGES}. */
export type Stage = (typeof STAGES)[number];

/** Where a run is. */
export interface Place {
  phase: LivePhase | EndPhase;
  stage: Stage;
}

/** How a run ends. */
export interface RunEnd {
  phase: EndPhase;
  /** Stable, in CamelCase. */
  reason: string;
  message: string;
  /** A failed apply has changed something. */
  isPartial?: true;
}

/** Where every run begins. */
export const FIRST: Place = { phase: 'pending', stage: 'pending' };

/** Stages after each other, but for an apply, which prepares its folder anew where it is not reused. */
const AFTER_PLAN_MADE: readonly Stage[] = ['pre_apply_run_tasks', 'restoring_plan'];

/**
 * The place after a stage was entered. What comes late is passed over: a stage that lies behind, and any after the end.
 *
 * @returns the same object where nothing changes
 */
export function enter(place: Place, stage: Stage): Place {
  if (isEnd(place.phase) || place.stage === stage) return place;
  const goesBack = STAGES.indexOf(stage) < STAGES.indexOf(place.stage);
  const isPlanAgain = PLAN_STAGES.includes(stage) && PLAN_STAGES.includes(place.stage);
  const isPreparing = (stage === 'fetching' || stage === 'init') && AFTER_PLAN_MADE.includes(place.stage);
  // The folder of an apply is prepared by stages that its plan has passed already.
  const comesBack =
    AFTER_PLAN_MADE.includes(stage) || stage === 'applying' || stage === 'saving_state' || !goesBack;
  if (!comesBack && !isPlanAgain && !isPreparing) return place;
  return { phase: livePhaseOf(stage), stage };
}

const PLAN_STAGES: readonly Stage[] = ['init', 'planning', 'saving_plan'];

function livePhaseOf(stage: Stage): LivePhase {
  return stage === 'pending' || stage === 'apply_pending' ? stage : 'running';
}

/** The place after the end. `success` has completed; all others keep the stage that was reached. */
export function endAt(place: Place, { phase }: Pick<RunEnd, 'phase'>): Place {
  if (isEnd(place.phase)) return place;
  return { phase, stage: phase === 'success' ? 'completed' : place.stage };
}

/** The stage of a run while its operation is at a step. */
export function stageOfStep(kind: 'plan' | 'apply', step: OperationStep): Stage {
  // What a run has fetched, its plan only unpacks.
  return kind === 'plan' && step === 'fetching' ? 'init' : step;
}

/** The stage of a run while its tasks are asked. */
export const stageOfTasks = (stage: TaskStage): Stage => `${stage}_run_tasks`;

/** What a cancel does to a run (T15). */
export type CancelEffect =
  /** It ends at once. */
  | 'atOnce'
  /** Its operation is revoked; a plan that has begun is interrupted. */
  | 'stopsOperation'
  /** An engine is changing things: that needs an interrupt. */
  | 'needsInterrupt'
  /** Nothing is left to be cancelled. */
  | 'recorded';

/**
 * What a cancel does now.
 *
 * @param operation what goes on; undefined between operations
 */
export function cancelEffect({ phase, stage }: Place, operation: 'plan' | 'apply' | undefined): CancelEffect {
  if (isEnd(phase)) return 'recorded';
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

/** What follows a plan that was made. */
export function afterPlan(type: RunType, hasChanges: boolean): RunEnd | 'decide' {
  if (type === 'plan_only')
    return { phase: 'success', reason: 'Planned', message: hasChanges ? 'there are changes' : 'no changes' };
  if (type === 'drift_check')
    return hasChanges
      ? { phase: 'success', reason: 'Drifted', message: 'what exists differs from the state' }
      : { phase: 'success', reason: 'NoDrift', message: 'what exists is as the state says' };
  return hasChanges
    ? 'decide'
    : { phase: 'planned_and_finished', reason: 'NoChanges', message: 'no changes: nothing to apply' };
}

/** Tasks are asked about every run but a check for drift (T4.1). */
export const asksTasks = (type: RunType): boolean => type !== 'drift_check';
