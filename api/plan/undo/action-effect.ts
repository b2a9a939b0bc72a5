/** Answers "may this have happened?" from the status of one action. Workflow code imports this file. */
import { isTerminalItem } from '../../core/phase.js';
import { hasUnknownEnd, isIntentionalSkip, PASSED_OVER } from '../reasons/properties.js';
import { DECISION_NEEDED } from '../reasons/properties.js';
import type { ActionStatus } from '../types.js';

type EffectRecord = Pick<ActionStatus, 'phase' | 'effect' | 'reason' | 'unobserved'>;

/** Whether the action's type changes nothing. */
export const isPassive = ({ type }: Pick<ActionStatus, 'type'>): boolean =>
  type === 'Wait' || type === 'Approval' || type === 'Notify';

/** It may have run after the last known status. Earlier releases recorded that only by its reason. */
export const isUnobserved = ({ unobserved, phase, reason }: EffectRecord): boolean =>
  unobserved ?? (phase === 'Skipped' && reason === 'RestoredCopy');

/** A user can skip an action that has failed, and one that ended with its run has recorded no effect. */
export function classifyEffect(action: EffectRecord): 'Done' | 'None' | 'Unknown' {
  const { phase, effect } = action;
  if (phase === 'Succeeded' || effect === 'Done') return 'Done';
  if (phase === 'Running' || isUnobserved(action)) return 'Unknown';
  return effect ?? (phase === 'Failed' ? 'Unknown' : 'None');
}

/** Whether there may be something to undo. An attempt that is still running counts once it has been settled. */
export const mayHaveEffect = (action: EffectRecord): boolean =>
  classifyEffect(action.phase === 'Running' ? { ...action, phase: 'Pending' } : action) !== 'None';

export const isFinished = ({ phase, reason }: EffectRecord): boolean =>
  phase === 'Succeeded' || (phase === 'Skipped' && isIntentionalSkip(reason));

/** Whether a user should check the action's target before the run goes on. */
export const isInDoubt = (action: ActionStatus): boolean =>
  !isPassive(action) &&
  !isFinished(action) &&
  (classifyEffect(action) !== 'None' || action.reason === PASSED_OVER || action.reason === DECISION_NEEDED);

/** Whether a write or a message may yet arrive (O2.8). A nested execution answers for its own actions. */
export const mayStillArrive = (action: ActionStatus): boolean =>
  !['Wait', 'Approval', 'Plan'].includes(action.type ?? '') &&
  (action.phase === 'Running' ||
    classifyEffect(action) === 'Unknown' ||
    action.outputs?.stopUnconfirmed !== undefined);

const lacksReport = (action: EffectRecord): boolean =>
  action.reason === 'Interrupted' || action.reason === PASSED_OVER || isUnobserved(action);

/** Whether the action has a result, or may have had one that status does not show. */
export const mayHaveSucceeded = (action: EffectRecord): boolean =>
  !isIntentionalSkip(action.reason) &&
  (action.phase === 'Succeeded' ||
    !isTerminalItem(action.phase) ||
    lacksReport(action) ||
    hasUnknownEnd(action.reason));

/** Who reads a status: the run itself, or the bridge, whose copy lags while the run is open and may lack its end. */
export type StatusSource = 'ownRun' | 'openRun' | 'endedRun';

/** Whether the command of an Exec, or one in a nested run, may still be running (S11.5). */
export function mayCommandOutlive(action: ActionStatus, source: StatusSource): boolean {
  const { type, phase, outputs } = action;
  if (type !== 'Exec') return outputs?.planExecutionRef?.commandMayRun === true;
  if (outputs?.stopUnconfirmed !== undefined) return true;
  if (source === 'openRun') return !isTerminalItem(phase);
  return source === 'endedRun' && lacksReport(action) && classifyEffect(action) === 'Unknown';
}
