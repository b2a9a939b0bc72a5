import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';

/** One attempt of a step. */
export interface HubStepAttempt {
  /** The workflow that scheduled the step, as reported by Temporal. */
  workflowId: string;
  /** Aborts on cancellation, and when Temporal has abandoned the attempt. */
  signal: AbortSignal;
}

const HEARTBEAT_MS = 1000;

/**
 * Wraps a step as an activity that sends heartbeats while the step runs, and converts errors to failures without a
 * stack or cause.
 *
 * @param classifyError decides which message is safe to show, and whether a retry can help
 */
export function createStepActivity<Input, Output>(
  step: (input: Input, attempt: HubStepAttempt) => Promise<Output>,
  classifyError: (error: unknown, key: string) => { isFinal: boolean; message: string },
): (input: Input) => Promise<Output> {
  return async (input) => {
    const context = Context.current();
    const { info, cancellationSignal } = context;
    const stop = new AbortController();
    const { signal } = stop;
    cancellationSignal.addEventListener('abort', () => stop.abort(cancellationSignal.reason));
    const workflowId = info.workflowExecution?.workflowId ?? '';
    // A process that was frozen or disconnected from Temporal is not notified that its attempt has ended, so it must
    // detect that itself.
    let lastHeartbeatAt = performance.now();
    const endsAt =
      lastHeartbeatAt +
      (info.scheduleToCloseTimeoutMs || Infinity) -
      (info.currentAttemptScheduledTimestampMs - info.scheduledTimestampMs);
    const heartbeats = setInterval(() => {
      const now = performance.now();
      if (now > endsAt || now - lastHeartbeatAt > (info.heartbeatTimeoutMs || Infinity))
        stop.abort(new Error('the attempt has timed out'));
      lastHeartbeatAt = now;
      context.heartbeat();
    }, HEARTBEAT_MS);
    try {
      return await step(input, { workflowId, signal });
    } catch (error) {
      signal.throwIfAborted();
      const { isFinal, message } = classifyError(error, `${workflowId} ${info.activityType}`);
      throw ApplicationFailure.create({
        message,
        type: isFinal ? 'Refused' : 'Unavailable',
        nonRetryable: isFinal,
      });
    } finally {
      clearInterval(heartbeats);
    }
  };
}
