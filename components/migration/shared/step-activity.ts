import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';

/** One attempt of a step. */
export interface StepAttempt {
  /** The workflow that has asked for it, as Temporal states it. */
  workflowId: string;
  /** Aborts on a cancel, and when Temporal has given the attempt up. */
  signal: AbortSignal;
}

const HEARTBEAT_MS = 1000;

/**
 * Makes an activity of a step: it sends heartbeats while the step runs, and turns errors into failures without stack or cause.
 *
 * @param judge says what may be shown of an error, and whether another attempt can help
 */
export function stepActivity<Input, Output>(
  step: (input: Input, attempt: StepAttempt) => Promise<Output>,
  judge: (error: unknown, key: string) => { isFinal: boolean; message: string },
): (input: Input) => Promise<Output> {
  return async (input) => {
    const context = Context.current();
    const { info, cancellationSignal } = context;
    const stop = new AbortController();
    const { signal } = stop;
    cancellationSignal.addEventListener('abort', () => stop.abort(cancellationSignal.reason));
    const workflowId = info.workflowExecution?.workflowId ?? '';
    // A process that was frozen, or is cut off from Temporal, is not told that its attempt is over. It has to know by itself.
    let beatAt = performance.now();
    const endsAt =
      beatAt +
      (info.scheduleToCloseTimeoutMs || Infinity) -
      (info.currentAttemptScheduledTimestampMs - info.scheduledTimestampMs);
    const heartbeats = setInterval(() => {
      const now = performance.now();
      if (now > endsAt || now - beatAt > (info.heartbeatTimeoutMs || Infinity))
        stop.abort(new Error('the attempt has outlasted its time'));
      beatAt = now;
      context.heartbeat();
    }, HEARTBEAT_MS);
    try {
      return await step(input, { workflowId, signal });
    } catch (error) {
      signal.throwIfAborted();
      const { isFinal, message } = judge(error, `${workflowId} ${info.activityType}`);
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
