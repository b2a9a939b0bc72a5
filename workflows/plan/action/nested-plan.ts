import { ActivityFailure, CancellationScope, condition, isCancellation, sleep } from '@temporalio/workflow';
import { formatDuration } from '../../../api/core/duration.js';
import type { StepInput } from '../../../api/plan/actions/step-input.js';
import { STOP_GRACE_MS } from '../../../api/plan/outage.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { rootCauseMessage } from '../../core/failure.js';
import { isPatched } from '../../core/patches.js';
import type { BridgeActivities, NestedOutcome, NestedState, NestedTask } from '../contract/bridge.js';
import type { ActionOutcome } from '../contract/tasks.js';
import { withUnconfirmedWork } from './give-up.js';
import type { ActionControls, SeriesSetup } from './series.js';
import { awaitRelease, readHold } from './hold.js';

/** The poll interval grows over time, so that a run of many days stays within Temporal's history limits. */
const POLL_INTERVAL = { minMs: 2_000, maxMs: 900_000 };
/** The poll interval after the nested plan has been asked to stop. */
const STOP_POLL_INTERVAL = { minMs: 1_000, maxMs: 60_000 };

type Stop = 'Cancelled' | 'Timeout';
type NestedStep = Extract<StepInput, { kind: 'plan' | 'terraform' }>;

/**
 * Runs a nested plan as its own execution, or a workspace as its own run (T14.1), or undoes such a run, and waits for
 * it to end (S3.58). The bridge does the work, one reconcile per poll. Between polls, only a timer is pending.
 *
 * A cancel or a timeout stops the nested execution and waits for it, so nothing is still running when this returns.
 * The exception is a step with emergency settings, which names what it has left running.
 */
export async function runNestedStep(series: SeriesSetup, step: NestedStep): Promise<ActionOutcome> {
  const { input, task, refreshes, report } = series;
  const refreshCount = (): number => refreshes?.count() ?? 0;
  const counts = { round: task.round, retryCount: 0 };
  const outer = CancellationScope.current();
  if (outer.consideredCancelled)
    return { ...failedOutcome('Cancelled', 'cancelled before it started'), ...counts };
  const timeoutMs = effectiveTimeoutMs(series, step);
  const bridge = bridgeActivities<BridgeActivities>(task.run, `poll: ${task.name}`);

  return CancellationScope.nonCancellable(async () => {
    const { clock, state } = armStop({
      outer: input.interruptible ? outer : series.controls.shield,
      timeoutMs,
    });
    let known: Pick<NestedTask, 'known' | 'knownRun'> = {};
    let requestedStop: Stop | undefined;
    let since = Date.now();
    let lastMessage: string | undefined;
    let holds = 0;
    for (;;) {
      if (requestedStop !== state.stop) since = Date.now();
      requestedStop = state.stop;
      const seen = refreshCount();
      const wasGivenUp = isGivenUp(series.controls);
      const isOverdue =
        requestedStop === 'Timeout' &&
        task.limitMs !== undefined &&
        Date.now() - since >= STOP_GRACE_MS &&
        isPatched('abandons-nested');
      let found: NestedState;
      try {
        state.pollScope = new CancellationScope();
        found = await state.pollScope.run(() =>
          bridge.nestedPlan({
            task,
            ...known,
            ...(requestedStop !== undefined && { stop: true }),
            ...(requestedStop === 'Timeout' && { isTimeout: true }),
            ...(requestedStop !== undefined && refreshes?.forced() === true && { force: true }),
            ...((wasGivenUp || isOverdue) && { stop: true, force: true, abandon: true }),
          }),
        );
      } catch (error) {
        // A stop interrupted this poll. The next poll sends the stop.
        if (isCancellation(error) && requestedStop !== state.stop) continue;
        if (!(error instanceof ActivityFailure)) throw error;
        clock.cancel();
        if (readHold(error) !== undefined) {
          await clock.restartAfter(() => awaitRelease(task, holds));
          holds += 1;
          lastMessage = undefined;
          continue;
        }
        const why = `cannot determine the result of ${STEP_DESCRIPTIONS[step.kind]}: ${rootCauseMessage(error)}`;
        return { ...failedOutcome('NotDecided', why, 'Unknown'), ...counts };
      } finally {
        delete state.pollScope;
      }
      if (found.kind === 'ended') {
        clock.cancel();
        return { ...attributeToStop(found.outcome, requestedStop, timeoutMs), ...counts };
      }
      // The message includes the name and phase, but not whether a command may be running.
      const hasCommandChanged = 'ref' in found && found.ref.commandMayRun !== known.known?.commandMayRun;
      const outputs = 'run' in found ? { run: found.run } : { planExecutionRef: found.ref };
      if (lastMessage !== found.message || hasCommandChanged)
        report?.(found.message, outputs, 'run' in found ? undefined : found.unreachable);
      lastMessage = found.message;
      known = 'run' in found ? { knownRun: found.run } : { known: found.ref };
      if (isOverdue) {
        const left = {
          ...failedOutcome('Timeout', `it was cancelled, but ${found.message}`, 'Unknown'),
          outputs: withUnconfirmedWork(task, outputs),
        };
        return { ...attributeToStop(left, requestedStop, timeoutMs), ...counts };
      }
      const { minMs, maxMs } = requestedStop === undefined ? POLL_INTERVAL : STOP_POLL_INTERVAL;
      const pauseMs = Math.min(Math.max((Date.now() - since) / 4, minMs), maxMs);
      const hasNews = (): boolean =>
        refreshCount() !== seen || state.stop !== requestedStop || isGivenUp(series.controls) !== wasGivenUp;
      await condition(hasNews, Math.round(pauseMs), {
        summary: 'waiting for the nested execution to change',
      });
    }
  });
}

/** A rollback that stops settling still waits for its nested run, which gives up on the outage itself. */
const isGivenUp = ({ shield, settling }: ActionControls): boolean =>
  shield.consideredCancelled && settling?.consideredCancelled !== true;

const STEP_DESCRIPTIONS = { plan: 'the nested plan', terraform: 'the workspace run' } as const;

/** The state for stopping a nested plan early. */
interface Stopping {
  /** The timeout timer. Cancel it when the nested plan ends. */
  clock: {
    cancel(): void;
    /** Forgets a timeout, and starts the timer anew after a wait that a cancel interrupts. */
    restartAfter(wait: () => Promise<void>): Promise<void>;
  };
  state: {
    /** The reason to stop, once there is one. */
    stop?: Stop;
    /** The scope of the poll in flight, which a stop cancels. */
    pollScope?: CancellationScope;
  };
}

/**
 * Watches for a cancel and starts the timeout timer.
 *
 * @param options.outer the scope whose cancellation stops the nested plan
 */
function armStop({
  outer,
  timeoutMs,
}: {
  outer: CancellationScope;
  timeoutMs: number | undefined;
}): Stopping {
  let timer = new CancellationScope();
  const state: Stopping['state'] = {};
  const halt = (why: Stop): void => {
    if (state.stop !== undefined) return;
    state.stop = why;
    state.pollScope?.cancel();
  };
  outer.cancelRequested.catch(() => {
    halt('Cancelled');
  });
  const start = (): void => {
    if (timeoutMs === undefined) return;
    timer
      .run(() => sleep(timeoutMs, { summary: 'timeout' }))
      .then(
        () => {
          halt('Timeout');
        },
        () => undefined,
      );
  };
  async function restartAfter(wait: () => Promise<void>): Promise<void> {
    delete state.stop;
    if (outer.consideredCancelled) return halt('Cancelled');
    state.pollScope = new CancellationScope();
    await state.pollScope.run(wait).catch((error: unknown) => {
      if (!isCancellation(error)) throw error;
    });
    timer = new CancellationScope();
    start();
  }
  start();
  return { clock: { cancel: () => timer.cancel(), restartAfter }, state };
}

/**
 * An automatic inverse is not an attempt of the action, so undoing a plan with a one-minute timeout may take as long as
 * any other undo. A plan without a timeout has no limit in either direction.
 */
function effectiveTimeoutMs(
  { input, task, bounds }: SeriesSetup,
  { timeoutMs }: NestedStep,
): number | undefined {
  const isInverse = task.direction === 'undo' && input.rollback === undefined;
  return isInverse && timeoutMs !== undefined ? Math.max(timeoutMs, bounds.undoStepMs) : timeoutMs;
}

const failedOutcome = (
  reason: string,
  message: string,
  effect: 'None' | 'Unknown' = 'None',
): Extract<NestedOutcome, { phase: 'Failed' }> => ({ phase: 'Failed', reason, message, effect });

/** Attributes a failure to the cancel or timeout that stopped the nested plan. */
function attributeToStop(
  outcome: NestedOutcome,
  stop: Stop | undefined,
  timeoutMs: number | undefined,
): NestedOutcome {
  if (stop === undefined || outcome.phase !== 'Failed') return outcome;
  const why =
    stop === 'Cancelled' ? 'cancelled while running' : `timed out after ${formatDuration(timeoutMs ?? 0)}`;
  return { ...outcome, reason: stop, message: `${why}; ${outcome.message}` };
}
