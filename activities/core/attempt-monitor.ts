import { setMaxListeners } from 'node:events';
import { Context } from '@temporalio/activity';
import type { ActivityCancellationDetails } from '@temporalio/common';
import { startLongTimer } from '../../kube/long-timer.js';
import { StaleAttempt } from './abort.js';
import type { AbortReason } from './abort.js';
import type { Heartbeats } from './heartbeats.js';

/** Heartbeat timeout to assume if the activity was scheduled without one. */
const DEFAULT_HEARTBEAT_TIMEOUT_MS = 8000;

/** Sends the heartbeats of one attempt and signals when it must end early. */
export interface AttemptMonitor {
  /** Aborted with an {@link AbortReason}. */
  signal: AbortSignal;
  /** When the attempt times out, in Unix milliseconds. */
  deadline: number;
  /** Whether `beforeEffect` has returned successfully. */
  effectBegan: boolean;
  /** Throws {@link StaleAttempt} if the process stalled for longer than the heartbeat timeout. */
  beforeEffect(): void;
  /** Set while the attempt waits for a target that does not answer. It then sends fewer heartbeats under load. */
  isStalled: boolean;
  /** Starts the timeout again, with at most `maxMs`. */
  restartTimeout(maxMs: number): void;
  /** Times the attempt out now. */
  expire(): void;
  stop(): void;
}

/**
 * Sends heartbeats with `details()` (S3.10), and combines cancellation, timeout, shutdown and pause into one signal.
 * Must be called inside an activity. Call `stop` when the attempt ends.
 */
export function startAttemptMonitor(options: {
  timeoutMs: number;
  details: () => unknown;
  heartbeats: Heartbeats;
  /** Ends the attempt like a shutdown, so that it stops nothing that another site may have adopted. */
  superseded?: AbortSignal | undefined;
}): AttemptMonitor {
  const context = Context.current();
  const limit = context.info.heartbeatTimeoutMs ?? DEFAULT_HEARTBEAT_TIMEOUT_MS;
  const controller = new AbortController();
  // Each concurrent request listens to it.
  setMaxListeners(0, controller.signal);
  const abort = (reason: AbortReason): void => {
    if (!controller.signal.aborted)
      controller.abort(options.superseded?.aborted === true ? 'shutdown' : reason);
  };

  // Uses both clocks: the wall clock may be set back during a stall, and the monotonic clock stops while the machine
  // sleeps.
  let last = { wall: Date.now(), monotonic: performance.now() };
  let stale = false;
  const checkStale = (): boolean => {
    const now = { wall: Date.now(), monotonic: performance.now() };
    stale ||= now.wall - last.wall > limit || now.monotonic - last.monotonic > limit;
    last = now;
    return stale;
  };

  const { heartbeats, superseded } = options;
  // Respects the heartbeat timeout that the activity was scheduled with, possibly by an older release.
  const pauseMs = (isStalled = false): number =>
    Math.min(heartbeats.intervalMs(isStalled), limit / (isStalled ? 2 : 3));
  const ended = heartbeats.begin();
  const beat = (): void => {
    if (checkStale() || superseded?.aborted === true) {
      abort('shutdown');
      return;
    }
    context.heartbeat(options.details());
    heartbeatTimer = setTimeout(beat, pauseMs(monitor.isStalled));
  };
  let heartbeatTimer = setTimeout(beat, pauseMs());
  let endTimeout = startLongTimer(options.timeoutMs, () => abort('timeout'));
  const onCancel = (): void => abort(toAbortReason(context.cancellationDetails));
  context.cancellationSignal.addEventListener('abort', onCancel, { once: true });
  if (context.cancellationSignal.aborted) onCancel();

  const monitor: AttemptMonitor = {
    signal: controller.signal,
    deadline: Date.now() + options.timeoutMs,
    effectBegan: false,
    isStalled: false,
    restartTimeout(maxMs) {
      const ms = Math.min(options.timeoutMs, maxMs);
      endTimeout();
      endTimeout = startLongTimer(ms, () => abort('timeout'));
      monitor.deadline = Date.now() + ms;
    },
    expire: () => abort('timeout'),
    beforeEffect() {
      if (superseded?.aborted === true) throw new StaleAttempt(String(superseded.reason));
      if (checkStale()) {
        throw new StaleAttempt(
          `this process stalled for more than ${limit} ms; another attempt may have taken over`,
        );
      }
      monitor.effectBegan = true;
    },
    stop() {
      ended();
      clearTimeout(heartbeatTimer);
      endTimeout();
      context.cancellationSignal.removeEventListener('abort', onCancel);
    },
  };
  return monitor;
}

/**
 * An attempt that Temporal has abandoned must leave the effect to the next attempt, even if cancellation was also
 * requested.
 */
function toAbortReason(details: ActivityCancellationDetails | undefined): AbortReason {
  if (details?.notFound === true || details?.timedOut === true) return 'shutdown';
  if (details?.cancelRequested === true) return 'cancelled';
  if (details?.paused === true || details?.reset === true) return 'paused';
  return 'shutdown';
}
