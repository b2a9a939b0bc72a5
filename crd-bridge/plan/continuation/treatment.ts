/** Decides what a continuation does with one action, by its recorded outcome (S9.3). Pure. */
import { traitsOf } from '../../../api/plan/actions/traits.js';
import type { UndoneAction } from '../../../api/plan/read-back/types.js';
import { isObjectType } from '../../../api/plan/read-back/writing-actions.js';
import { DECISION_NEEDED, PASSED_OVER, RECOVERY_UNDONE } from '../../../api/plan/reasons/properties.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { isHarmlessInput, refuseRepeat } from '../../../api/plan/steering/repeats.js';
import type { ActionStatus } from '../../../api/plan/types.js';
import { classifyEffect, isFinished } from '../../../api/plan/undo/action-effect.js';
import type { NestedRef } from '../../../workflows/plan/contract/bridge.js';

export type Choice = 'repeat' | 'skip';

/** `resume` looks for the earlier effect first. `undecided` needs a {@link Choice}. */
export type Treatment = Choice | 'keep' | 'run' | 'resume' | 'undecided';

/** The newest execution of a Plan action, with those nested in it. */
export interface NestedRun {
  name: string;
  hasSucceeded: boolean;
  hasUndoBegun?: boolean;
  /** Another cluster that has objects of it. Set only if it has succeeded. */
  ranIn: string | undefined;
  approvals: ActionStatus[];
  /** The reference to it, if one of its commands is not known to have ended. */
  withCommand?: NestedRef | undefined;
}

export interface RecordedAction {
  input: ActionInput;
  status: ActionStatus;
  /** It had failed, and its run was lost while a user could still retry it. */
  mayBeRetried?: boolean;
  isInFinally?: boolean;
  nested?: NestedRun | undefined;
  undone?: UndoneAction | undefined;
}

export interface Circumstances {
  choice: Choice | undefined;
  /** Whether a step after the action has taken effect, or may have. */
  isPassed: boolean;
  /** Whether the run mode or a parameter changes. */
  isChanged: boolean;
  requester: string | undefined;
  isEmergency?: boolean;
  isAutomatic?: boolean | undefined;
}

/** An action that the snapshot skips cannot have run, whatever a loss has marked. */
export const effectOf = ({ input, status }: RecordedAction): NonNullable<ActionStatus['effect']> =>
  input.skip === undefined ? classifyEffect(status) : 'None';

export const isHarmless = ({ input }: RecordedAction): boolean => isHarmlessInput(input);

/** Whether an undo of the action would have something to do. */
export const needsUndo = (action: RecordedAction): boolean =>
  action.isInFinally !== true &&
  effectOf(action) !== 'None' &&
  (!isHarmless(action) || action.input.rollback !== undefined);

/** Once finished, these have done their work, wherever they ran. */
const ONE_TIME_TYPES: readonly (string | undefined)[] = ['Job', 'Exec', 'HTTP', 'Terraform'];

/** The other cluster that has an action's objects, unless a user has accepted that. */
export function findClusterToDecide({
  status,
  nested,
}: Pick<RecordedAction, 'status' | 'nested'>): string | undefined {
  const isSettled =
    status.reason === 'SkippedByUser' || (ONE_TIME_TYPES.includes(status.type) && isFinished(status));
  return isSettled ? undefined : (status.ranIn ?? nested?.ranIn);
}

export function decideTreatment(action: RecordedAction, circumstances: Circumstances): Treatment {
  const { input, status } = action;
  if (circumstances.choice !== undefined) return circumstances.choice;
  if (circumstances.isAutomatic === true && isFinished(status)) return 'keep';
  if (action.isInFinally === true) return 'run';
  if (input.skip === undefined && findClusterToDecide(action) !== undefined) return 'undecided';
  // An Emergency run has gone past the end of this nested run, whose own continuation repeats what is undone.
  if (input.type === 'Plan' && status.reason === RECOVERY_UNDONE) return 'resume';
  // A person may have restarted that site on purpose (S14.14).
  if (action.undone !== undefined)
    return circumstances.isEmergency === true && action.undone.isRepeatable ? 'repeat' : 'undecided';
  if (isFinished(status) && staysValid(action, circumstances)) return 'keep';
  if (status.reason === PASSED_OVER) return 'undecided';
  const effect = effectOf(action);
  if (effect === 'None' || isHarmless(action)) return 'run';
  if (input.type === 'Plan') return action.mayBeRetried === true ? 'undecided' : 'resume';
  // It finds what is left to do, wherever an earlier attempt has stopped.
  if (input.type === 'Workloads' && status.phase === 'Failed' && status.reason !== DECISION_NEEDED)
    return 'resume';
  const canFindEffect = !['HTTP', 'Exec', 'Terraform'].includes(input.type);
  const hasSearched = status.reason === DECISION_NEEDED || status.reason === 'JobDisappeared';
  // A preemption deletes a running Job, and leaves a placement's request behind as an effect.
  const { lingers, asksFirst } = traitsOf(input.type);
  if (status.phase === 'Running' && (lingers ?? asksFirst) === true) return 'undecided';
  return effect === 'Unknown' && canFindEffect && !hasSearched ? 'resume' : 'undecided';
}

function staysValid(
  { input, status }: RecordedAction,
  { isPassed, isChanged, requester }: Circumstances,
): boolean {
  // Later actions may need this approval only now.
  if (input.type === 'Approval' && (isChanged || status.reason === 'WhenFalse')) return false;
  if (status.reason === 'WhenFalse') return isPassed;
  return !isOwnApproval(status, requester);
}

/** Whether the requester has answered an approval that excludes the requester. */
export function isOwnApproval({ outputs }: ActionStatus, requester: string | undefined): boolean {
  const { excludeRequester = false, answers = [] } = outputs?.approval ?? {};
  return excludeRequester && answers.some(({ user, verified }) => verified && user === (requester ?? user));
}

/** Completes the sentence `is "promote", …` if the user may not make this choice. */
export function refuseChoice(
  action: RecordedAction,
  choice: Choice,
  { mayRepeatWrite, requester }: { mayRepeatWrite: boolean; requester: string | undefined },
): string | undefined {
  if (action.input.type === 'Approval') return 'an Approval, which only its approvers can pass';
  if ((action.status.ranIn ?? action.nested?.ranIn) !== undefined) return undefined;
  if (action.nested?.approvals.some((one) => isOwnApproval(one, requester)) === true) return undefined;
  if (action.isInFinally === true || action.status.phase !== 'Succeeded') return undefined;
  // A skip accepts that its writes have been undone.
  const isReadBack = action.input.type === 'Plan' || isObjectType(action.input.type);
  if (choice === 'skip' && mayRepeatWrite && isReadBack) return undefined;
  return choice === 'repeat' && (mayRepeatWrite || isHarmless(action))
    ? refuseRepeat(action.input)
    : 'which has succeeded and is kept; leave it out';
}
