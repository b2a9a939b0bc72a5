import {
  ActivityFailure,
  ApplicationFailure,
  CancellationScope,
  CancelledFailure,
  isCancellation,
  TimeoutFailure,
} from '@temporalio/workflow';
import { isDefaultRetry } from '../../../api/plan/actions/default-retry.js';
import { activityOf, isStepType, traitsOf } from '../../../api/plan/actions/traits.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { rootCauseMessage } from '../../core/failure.js';
import { isPatched } from '../../core/patches.js';
import { createActionCalls, SiteGone, siteGoneOutcome } from './calls.js';
import type { ActionCalls } from './calls.js';
import { UNSETTLED, expandOutcome } from '../contract/tasks.js';
import type { ActionOutcome, ActionTask, CleanupOutcome, PriorRef, Spent } from '../contract/tasks.js';
import { withUnconfirmedWork } from './give-up.js';
import { actionActivities, helperActivities, settleTask, withStop } from '../options.js';
import { prepareEffect } from './preparation.js';
import type { SeriesSetup } from './series.js';
import { withLastResort } from './site.js';
import { runWorkflowStep } from './step.js';
import { awaitRelease, readHold } from './hold.js';

type Series = SeriesSetup & { calls: ActionCalls };

/** Returns the task fields that come from the action. */
export const actionTaskFields = ({
  name,
  type,
  timeoutMs,
  totalTimeoutMs,
  retry,
  body,
  bodySeal,
  site,
  poll,
  passed,
  runPhase,
}: ActionInput): Pick<
  ActionTask,
  | 'name'
  | 'type'
  | 'timeoutMs'
  | 'totalTimeoutMs'
  | 'retry'
  | 'body'
  | 'seals'
  | 'site'
  | 'poll'
  | 'passed'
  | 'runPhase'
> => ({
  name,
  type,
  timeoutMs,
  ...(totalTimeoutMs !== undefined && { totalTimeoutMs }),
  ...(isDefaultRetry(retry) ? {} : { retry }),
  ...(site !== undefined && { site }),
  ...(poll !== undefined && { poll }),
  passed,
  runPhase,
  ...(body !== undefined && { body }),
  ...(bodySeal !== undefined && { seals: { body: bodySeal } }),
});

/**
 * Runs one action: captures prior state if the action changes existing objects, attempts the effect, and settles an
 * attempt that ended without an outcome. It always returns an outcome, which is Failed with reason `Cancelled` if the
 * current scope is cancelled. It starts nothing in a scope that is already cancelled.
 */
export async function executeAction(setup: SeriesSetup): Promise<ActionOutcome> {
  const series = { ...setup, calls: createActionCalls(setup.controls) };
  const { step, optional, cleanup } = series.input;
  const cleans = cleanup !== undefined && series.task.direction === 'forward';
  let unconfirmed: string[] = [];
  if (cleans && cleanup.beforeCreate === true) {
    const cleanedUp = await deleteHookLeftovers(series);
    if ('ended' in cleanedUp) return cleanedUp.ended;
    series.calls.record(cleanedUp.ready.spent);
    if (cleanedUp.ready.kind === 'done') unconfirmed = cleanedUp.ready.stopUnconfirmed ?? [];
  }
  const ended = await (step === undefined ? runActionActivity(series) : runWorkflowStep(series, step));
  series.calls.record(ended.spent);
  const merged = unconfirmed.length === 0 ? ended : addUnconfirmedStops(ended, unconfirmed);
  const outcome = cleans ? await deleteHookObjects(series, merged) : merged;
  if (optional !== true || outcome.phase !== 'Failed' || outcome.reason === 'Cancelled') return outcome;
  const { message, round, retryCount } = outcome;
  return { phase: 'Skipped', reason: 'NotDelivered', message, round, retryCount };
}

/**
 * Adds leftovers that were deleted before the action, but may still be running, to the action's own `stopUnconfirmed`.
 */
function addUnconfirmedStops(outcome: ActionOutcome, places: readonly string[]): ActionOutcome {
  if (outcome.phase === 'Skipped') return outcome;
  const { outputs } = outcome;
  return {
    ...outcome,
    outputs: { ...outputs, stopUnconfirmed: [...places, ...(outputs?.stopUnconfirmed ?? [])] },
  };
}

/** Deletes leftovers that block a hook, or returns the outcome of an action that cannot start. */
function deleteHookLeftovers({
  task,
  bounds,
  calls,
}: Series): ReturnType<typeof prepareEffect<CleanupOutcome>> {
  return prepareEffect(
    task,
    () =>
      calls.send(withStop(task, bounds), (sent) =>
        helperActivities(`delete leftovers: ${task.name}`, { task: sent, bounds }).cleanUp({
          ...sent,
          moment: 'before',
        }),
      ),
    {
      cancelled: 'cancelled before the hook was created',
      reason: 'HookCleanupFailed',
      problem: 'cannot delete conflicting objects left by an earlier run',
    },
  );
}

/**
 * Deletes a hook's objects if its cleanup policy requires that for this outcome. The outcome's phase does not change.
 */
async function deleteHookObjects(
  { input, task, bounds, calls, controls }: Series,
  outcome: ActionOutcome,
): Promise<ActionOutcome> {
  if (outcome.phase === 'Skipped') return outcome;
  const { onSuccess, onFailure } = input.cleanup ?? {};
  const { outputs } = outcome;
  const isWanted = outcome.phase === 'Succeeded' ? onSuccess === true : onFailure === true;
  const hasObjects = outputs?.jobRef !== undefined || (outputs?.created ?? []).length > 0;
  if (!isWanted || !hasObjects) return outcome;
  const appendMessage = (text: string): ActionOutcome => ({
    ...outcome,
    message: outcome.message === undefined ? text : `${outcome.message}; ${text}`,
  });
  try {
    const cleaned = await controls.shield.run(() =>
      calls.send(withLastResort(task), (sent) =>
        helperActivities(`remove: ${task.name}`, { task: sent, bounds }).cleanUp({
          ...sent,
          moment: 'after',
          made: outputs,
          ...(outcome.seal !== undefined && { madeSeal: outcome.seal }),
        }),
      ),
    );
    if (cleaned.kind === 'failed')
      return appendMessage(`cannot delete the objects that it created: ${cleaned.message}`);
    const noted = cleaned.message === undefined ? outcome : appendMessage(cleaned.message);
    const unaccepted = cleaned.kind === 'done' ? cleaned.unaccepted : undefined;
    return unaccepted === undefined ? noted : { ...noted, outputs: { ...outputs, unaccepted } };
  } catch (error) {
    if (!(error instanceof ActivityFailure || error instanceof SiteGone || error instanceof CancelledFailure))
      throw error;
    return appendMessage(`cannot delete the objects that it created: ${rootCauseMessage(error)}`);
  }
}

async function runActionActivity(series: Series): Promise<ActionOutcome> {
  const { input, task, calls, controls } = series;
  const shielded: typeof run = input.interruptible ? run : (fn) => controls.shield.run(fn);

  let prior: PriorRef | undefined;
  if (input.capture && task.direction === 'forward') {
    const captured = await recordPrior(series);
    if ('ended' in captured) return captured.ended;
    prior = captured.prior;
  }

  const { type } = task;
  if (isStepType(type)) throw new Error(`action type ${type} has no activity`);
  const withPrior = withStop(prior === undefined ? task : { ...task, prior }, series.bounds);
  const abandonOnCancel =
    task.poll === 'reads' || (traitsOf(type).isWait === true && isPatched('wait-lets-go'));
  const options = { scheduleToCloseMs: series.totalMs ?? serverTimeoutMs(input), abandonOnCancel };
  const isHarmless = abandonOnCancel && traitsOf(type).asksFirst !== true;
  let inherited: Pick<ActionTask, 'takenOver'> | undefined;
  for (let holds = 0; ; holds += 1) {
    const next = { ...withPrior, ...inherited };
    try {
      return expandOutcome(
        await shielded(() =>
          calls.send(next, (sent) => actionActivities(input, sent, options)[activityOf(type)](sent)),
        ),
      );
    } catch (error) {
      if (error instanceof SiteGone) return abandonAtSite(series, error);
      if (!(error instanceof ActivityFailure) && !(error instanceof CancelledFailure)) throw error;
      inherited = readHold(error);
      if (inherited === undefined)
        return isHarmless && isCancellation(error)
          ? abandonWait(task)
          : settleAttempt(series, withPrior, error);
    }
    try {
      await awaitRelease(task, holds);
    } catch (error) {
      if (!isCancellation(error)) throw error;
      const hasNoEffect = isHarmless || inherited.takenOver === undefined;
      return hasNoEffect ? abandonWait(task) : settleAttempt(series, withPrior, error as Error);
    }
  }
}

/** Temporal cannot tell a task that no worker took from one whose worker died at once, so the effect is unknown. */
const abandonAtSite = ({ input, task }: Series, error: SiteGone): ActionOutcome => ({
  ...siteGoneOutcome(error, task.round, input.type === 'Wait' ? 'None' : 'Unknown'),
  outputs: withUnconfirmedWork(task, undefined),
});

/** A wait has no side effects, so an abandoned one does not need to be settled. */
const abandonWait = ({ round }: ActionTask): ActionOutcome => ({
  phase: 'Failed',
  reason: 'Cancelled',
  message: 'cancelled while waiting',
  effect: 'None',
  round,
  retryCount: 0,
});

const run = <T>(fn: () => Promise<T>): Promise<T> => fn();

/** The activity enforces the total timeout. The server's timeout only catches attempts that are repeatedly lost. */
const serverTimeoutMs = (input: ActionInput): number | undefined =>
  input.totalTimeoutMs === undefined ? undefined : input.totalTimeoutMs + 60_000;

async function recordPrior({
  task,
  bounds,
  calls,
}: Series): Promise<{ ended: ActionOutcome } | { prior: PriorRef | undefined }> {
  const recorded = await prepareEffect(
    task,
    () =>
      calls.send(task, (sent) =>
        helperActivities(`record prior state: ${task.name}`, { task: sent, bounds }).capture(sent),
      ),
    {
      cancelled: 'cancelled before anything was changed',
      reason: 'CaptureFailed',
      problem: 'cannot record the prior state, so nothing was changed',
    },
  );
  if ('ended' in recorded) return recorded;
  calls.record(recorded.ready.spent);
  return { prior: recorded.ready.kind === 'captured' ? recorded.ready.prior : undefined };
}

/**
 * An attempt that ended without an outcome may have had an effect. Finds that effect, stops it and reports the result.
 */
async function settleAttempt(series: Series, task: ActionTask, cause: Error): Promise<ActionOutcome> {
  const cancelled = isCancellation(cause);
  const because = cancelled ? 'cancelled' : isUnsettled(cause) ? 'timedOut' : 'interrupted';
  const why = cancelled
    ? { reason: 'Cancelled', message: 'cancelled while running' }
    : {
        reason: isTimeout(cause) || isUnsettled(cause) ? 'Timeout' : 'Interrupted',
        message: isUnsettled(cause)
          ? rootCauseMessage(cause)
          : `ended without a result: ${rootCauseMessage(cause)}`,
      };
  if (cause.cause instanceof ApplicationFailure && isUnsettled(cause))
    series.calls.record(cause.cause.details?.[0] as Spent | undefined);
  const { shield, settling = new CancellationScope({ cancellable: false }) } = series.controls;
  try {
    const outcome = expandOutcome(
      await settling.run(() => settleTask(task, series.bounds, because, series.calls.send)),
    );
    if (outcome.phase !== 'Failed') return outcome;
    // The write of an abandoned action may still arrive, or the run that took over may have replaced its mark.
    if (shield.consideredCancelled && (outcome.effect === 'None' || series.input.capture))
      return {
        phase: 'Failed',
        ...why,
        effect: 'Unknown',
        round: outcome.round,
        retryCount: outcome.retryCount,
      };
    return { ...outcome, ...why, message: `${why.message}; ${outcome.message}` };
  } catch (error) {
    if (error instanceof SiteGone)
      return { ...abandonAtSite(series, error), ...(cancelled && { reason: why.reason }) };
    if (!(error instanceof ActivityFailure || error instanceof CancelledFailure)) throw error;
    return {
      phase: 'Failed',
      outputs: settling.consideredCancelled ? withUnconfirmedWork(task, undefined) : undefined,
      reason: why.reason,
      message: `${why.message}; cannot determine whether it took effect: ${rootCauseMessage(error)}`,
      effect: 'Unknown',
      round: task.round,
      retryCount: 0,
    };
  }
}

/** Whether the attempt timed out and left its work for `settle`. */
const isUnsettled = ({ cause }: Error): boolean =>
  cause instanceof ApplicationFailure && cause.type === UNSETTLED;

const isTimeout = (error: Error): boolean => error.cause instanceof TimeoutFailure;
