/** Waits for updates of an operation (T7.3, T17.1). */
import { Context } from '@temporalio/activity';
import { parseOperationId } from '../../api/terraform/operation/terms.js';
import type { OperationView } from '../../api/terraform/operation/operation.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import type { OperationUpdate, WatchTask } from '../../workflows/terraform/contract/activities.js';
import type { IacServer } from './iac-server.js';
import { isOperationFinished, buildOperationUpdate } from './operation-update.js';
import { awaitServerResponse } from './refusals.js';
import { ApplicationFailure } from '@temporalio/common';

/** Interval between heartbeats, and between polls of the operation. */
const TICK_MS = 1000;
/** The longest wait of a single request. */
const MAX_WAIT_S = 10;

/** Called once per second while an operation is in progress. */
export type OperationPoller = (view: OperationView) => Promise<void>;

/**
 * Waits until the operation changes or the wait times out.
 *
 * @param options.poll supervises the operation during the wait; an error from it ends the wait
 */
export async function watchOperation(
  server: IacServer,
  { run, operation, revision, waitMs }: WatchTask,
  options: { poll: OperationPoller; nameOf: (hostId: string) => string },
): Promise<OperationUpdate> {
  assertOperationOfRun(run, operation);
  const { poll, nameOf } = options;
  const context = Context.current();
  const deadline = Date.now() + waitMs;
  let view = await awaitServerResponse(server.operation(operation));
  for (;;) {
    context.heartbeat();
    const left = deadline - Date.now();
    if (view.revision > revision || isOperationFinished(view.record) || left <= 0)
      return buildOperationUpdate(server, view, nameOf);
    const wait = Math.min(MAX_WAIT_S, Math.ceil(left / 1000));
    const request = awaitServerResponse(server.operation(operation, { after: view.revision, wait }));
    view = await tickUntilSettled(request, async () => {
      context.heartbeat();
      context.cancellationSignal.throwIfAborted();
      await poll(view);
    });
  }
}

/** Runs `work` with the activity's cancellation signal, and heartbeats once per second until it finishes. */
export async function withHeartbeats<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const context = Context.current();
  const beat = setInterval(() => context.heartbeat(), TICK_MS);
  try {
    return await work(context.cancellationSignal);
  } finally {
    clearInterval(beat);
  }
}

/** Prevents a caller from accessing an operation through another run. */
export function assertOperationOfRun(run: string, operation: string): void {
  if (parseOperationId(operation)?.run === run) return;
  throw ApplicationFailure.nonRetryable(`${operation} is not an operation of run ${run}`, 'BadRequest');
}

/** Calls `work` once per second until the request settles. */
async function tickUntilSettled<T>(request: Promise<T>, work: () => Promise<void>): Promise<T> {
  const answered = request.then(
    (value) => ({ value }),
    (error: unknown) => ({ error }),
  );
  const stopped = new AbortController();
  try {
    for (;;) {
      await work();
      const pause = sleepUnlessAborted(TICK_MS, stopped.signal);
      const answer = await Promise.race([answered, pause]);
      if (answer === undefined) continue;
      if ('error' in answer) throw answer.error;
      return answer.value;
    }
  } finally {
    stopped.abort();
  }
}
