/** The conditions that depend on what a placement is waiting for (P10.4, P10.7). Pure. */
import type { PlacementCondition, PlacementUpdate } from '../contract.js';
import { stepNameOf, stepSummaryOf } from '../moves/plan.js';
import { pauseAdviceFor } from './waits.js';
import { situationOf } from './explain.js';
import type { PlacementContext } from '../context-types.js';

/** Builds the Progressing condition (P10.4). */
export function progressingOf({
  state,
  waiting,
  request,
  effects,
  name: object,
}: PlacementContext): Omit<PlacementCondition, 'observedGeneration'> {
  const { running, paused, refused } = state;
  const name = running === undefined ? undefined : stepNameOf(running);
  const advice = request?.advice === undefined ? '' : `. To fix: ${request.advice}`;
  const pendingRequest =
    request === undefined
      ? ''
      : `; ${request.action} to ${request.target} is waiting: ${request.until}${advice}`;
  if (running !== undefined && name !== undefined) {
    const refusal = refused === undefined ? '' : `; the newest spec is refused: ${refused.message}`;
    const reason = waiting?.reason === 'WaitingForOldHome' ? waiting.reason : name;
    return {
      status: 'True',
      reason,
      message: `${waiting?.message ?? stepSummaryOf(name, running)}${pendingRequest}${refusal}`,
    };
  }
  // The plan is past its last step but has not ended, and a reverted test still shows the test's phase.
  if (running !== undefined)
    return {
      status: 'True',
      reason: running.steps.at(-1)?.step ?? 'Initiating',
      message: running.steps.at(-1)?.summary ?? '',
    };
  if (paused !== undefined)
    return {
      status: 'False',
      reason: 'Paused',
      message:
        advice === ''
          ? `${paused.message}. ${paused.remedy ?? pauseAdviceFor({ ...object, plan: state.plan })}`
          : `${paused.message}${pendingRequest}`,
    };
  if (waiting !== undefined) return { status: 'True', reason: waiting.step, message: waiting.message };
  if (effects.retiring() !== undefined) return { status: 'True', reason: 'Deleting', message: '' };
  if (refused === undefined && state.observed > state.handled)
    return { status: 'True', reason: 'Initiating', message: 'about to process the latest spec' };
  return { status: 'False', reason: 'Idle', message: '' };
}

/** Replaces the messages that identify a state with those that explain it (P10.7). */
export function explainConditions(
  placement: PlacementContext,
  conditions: PlacementUpdate['conditions'],
): PlacementUpdate['conditions'] {
  const { waiting, failing, state } = placement;
  const { Available, Progressing, Stuck } = conditions;
  // While the application is moving, Available only repeats the phase.
  const isMoving =
    state.running !== undefined && Available?.status === 'False' && Available.message === Available.reason;
  const explained = { ...placement, waiting: waiting && { ...waiting, message: waiting.explanation } };
  return {
    ...conditions,
    Available: isMoving ? { ...Available, message: situationOf(placement).where } : Available,
    Stuck: Stuck && { ...Stuck, message: failing ?? state.stuck?.explanation ?? Stuck.message },
    Progressing: Progressing && { ...Progressing, ...progressingOf(explained) },
  };
}
