/** Decides when an action's Job or command may outlive the action, and names it in `outputs.stopUnconfirmed`. */
import { formatTruncatedList } from '../../../api/core/text.js';
import { traitsOf } from '../../../api/plan/actions/traits.js';
import { unnamedCommandOf, unnamedJobOf } from '../../../api/plan/outage.js';
import { MAX_UNCONFIRMED_STOPS } from '../../../api/plan/schema/outage.js';
import type { Action, ActionOutputs } from '../../../api/plan/types.js';
import type { ActionOutcome, ActionTask } from '../../../workflows/plan/contract/tasks.js';

/** A handler's own list is more exact, so it stays. */
export const withRunningJob = (outputs: ActionOutputs | undefined, job: string): ActionOutputs => ({
  ...outputs,
  stopUnconfirmed: outputs?.stopUnconfirmed ?? [job],
});

/**
 * The time can run out before an attempt has seen the Job that an earlier one created. That Job is not named, because
 * the outputs may be those of an earlier round.
 */
export function withUnseenJob(outcome: ActionOutcome, { type, name }: ActionTask): ActionOutcome {
  if (outcome.phase !== 'Failed' || traitsOf(type).lingers !== true) return outcome;
  const { reason, effect, outputs } = outcome;
  if (effect === 'None' || (reason !== 'Timeout' && reason !== 'TotalTimeout')) return outcome;
  return { ...outcome, outputs: withRunningJob(outputs, unnamedJobOf(name)) };
}

/** For an action that has ended because its cluster is silent or its emergency limit has passed. */
export function withUnstoppedJob(outcome: ActionOutcome, { type, name }: ActionTask): ActionOutcome {
  if (outcome.phase !== 'Failed' || traitsOf(type).lingers !== true) return outcome;
  const { reason, effect, outputs } = outcome;
  if (effect === 'None' || reason === 'JobFailed') return outcome;
  const { jobRef } = outputs ?? {};
  const job = jobRef === undefined ? unnamedJobOf(name) : `Job ${jobRef.namespace}/${jobRef.name}`;
  return { ...outcome, outputs: withRunningJob(outputs, job) };
}

interface CommandSeries {
  task: ActionTask;
  exec: Action['exec'];
  progress: { outputs?: ActionOutputs };
  /** Whether an earlier attempt was lost. */
  lost: boolean;
}

/** Nothing stops a command, so one without a result may still be running, however later attempts end (S11.5). */
export function withRunningCommand(
  { task, exec, progress, lost }: CommandSeries,
  outputs: ActionOutputs | undefined,
  effect: 'Done' | 'None' | 'Unknown',
): ActionOutputs | undefined {
  if (task.type !== 'Exec' || task.direction !== 'forward' || exec?.readOnly === true) return outputs;
  const hasEnded = exec !== undefined && exec.idempotent !== true && outputs?.exec !== undefined;
  if (hasEnded) return outputs;
  const places = new Set([progress.outputs, outputs].flatMap((one) => one?.stopUnconfirmed ?? []));
  if (places.size === 0 && (effect === 'Unknown' || lost)) places.add(unnamedCommandOf(task.name));
  return places.size === 0
    ? outputs
    : { ...outputs, stopUnconfirmed: [...places].slice(0, MAX_UNCONFIRMED_STOPS) };
}

/** An idempotent command starts again although an earlier copy has no result. The output, if any, follows the message. */
export function withEarlierCopies(
  message: string,
  { exec }: CommandSeries,
  outputs: ActionOutputs | undefined,
): string {
  const places = exec?.idempotent === true ? outputs?.stopUnconfirmed : undefined;
  return places === undefined
    ? message
    : `an earlier copy may still be running in ${formatTruncatedList(places, 3)}; ${message}`;
}
