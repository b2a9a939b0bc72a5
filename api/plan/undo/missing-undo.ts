/**
 * An undo stops at a step that it cannot undo, because undoing the steps before it could lift a fence while a promotion
 * stays (S16.8). Workflow code imports this file.
 */
import { traitsOf } from '../actions/traits.js';
import type { UndoStageInput, UndoStep } from '../snapshot/run.js';
import type { Action, ActionStatus } from '../types.js';
import { findRequestKind, isMarkedWithoutUndo, lacksRollback } from './job-work.js';

/** The Approvals of plans that release 0.4.0 generated, which could not state that they stand for work. */
const GENERATED_WORK = new Set(['data-is-moved', 'traffic-is-switched']);

/** Whether Drover itself cannot reverse what an action does. Deleting a Job or a Restore does not reverse its work. */
function hasNoInverse(action: Action): boolean {
  const { name, type, approval, terraform, job } = action;
  if (!lacksRollback(action)) return false;
  if (approval !== undefined) return !(approval.readOnly ?? !GENERATED_WORK.has(name));
  if (terraform !== undefined) return terraform.undo !== 'Destroy';
  if (job !== undefined) return job.readOnly !== true;
  return traitsOf(type).noInverse !== undefined || findRequestKind(action) !== undefined;
}

/** Whether an action may change something that no undo reverses, and the plan does not accept that. */
export const lacksUndo = (action: Action, changesNothing: boolean): boolean =>
  (!changesNothing || action.type === 'Approval') && hasNoInverse(action) && !isMarkedWithoutUndo(action);

export const needsNoUndo = (action: Action): boolean => hasNoInverse(action) && isMarkedWithoutUndo(action);

/** A Terraform run without changes, and an Approval that was not given, have left nothing to undo. */
export function mayHaveDoneWork({ type, phase, outputs, earlierAttempts }: ActionStatus): boolean {
  if (type === 'Approval') return phase === 'Succeeded';
  return outputs?.run?.phase !== 'planned_and_finished' || earlierAttempts !== undefined;
}

/** Deleting a Job that has ended, or running a hook, puts nothing back that an earlier step had taken away. */
export const restoresState = ({ hook, input }: UndoStep): boolean =>
  hook !== true &&
  (input.rollback !== undefined ||
    (input.type !== 'Job' && input.lacksUndo !== true && input.needsNoUndo !== true));

/**
 * The steps after which an undo still restores something, and those that it reaches only after lifting a fence: a plan may
 * also promote first.
 *
 * @param isFollowed whether the undo of a parent run goes on after this one
 */
export function listFollowedSteps(undo: readonly UndoStageInput[], isFollowed: boolean): UndoStep[] {
  const steps = undo.flatMap((stage) => stage.steps);
  if (isFollowed) return steps;
  const last = steps.findLastIndex(restoresState);
  const fence = steps.findIndex(liftsFence);
  const isBehindFence = ({ input }: UndoStep, index: number): boolean =>
    fence !== -1 && index > fence && (input.lacksUndo === true || input.type === 'Plan');
  return steps.filter((step, index) => index < last || isBehindFence(step, index));
}

const liftsFence = (step: UndoStep): boolean =>
  (step.input.isFence ?? step.forward.outputs?.planExecutionRef?.hasFence) === true && restoresState(step);

/** The missing undo that keeps a rollback from beginning, because it is the first step, or a fence would be lifted before it. */
export function findBlockingStep(undo: readonly UndoStageInput[]): UndoStep | undefined {
  const steps = undo.flatMap((stage) => stage.steps).filter(({ hook }) => hook !== true);
  const index = steps.findIndex(isMissingUndo);
  return index === 0 || steps.slice(0, index).some(liftsFence) ? steps[index] : undefined;
}

/** The steps of the whole undo that a part of it leaves out, although it restores something after them. */
export function listPassedSteps(
  whole: readonly UndoStep[],
  isInPart: (step: UndoStep) => boolean,
  isFollowed: boolean,
): UndoStep[] {
  const end = isFollowed
    ? whole.length
    : whole.findLastIndex((step) => isInPart(step) && restoresState(step));
  return whole.filter((step, index) => index < end && !isInPart(step) && restoresState(step));
}

/** Whether an undo fails at this step without trying anything. */
export const isMissingUndo = ({ hook, input, isFollowed }: UndoStep): boolean =>
  isFollowed === true && hook !== true && input.lacksUndo === true;

export const MISSING_UNDO_RISK = 'undoing the other steps could let two sites write';
