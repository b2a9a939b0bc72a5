/** Waits for updates of an operation (T7.3, T17.1). */
import { setTimeout as sleep } from 'node:timers/promises';
import { Context } from '@temporalio/activity';
import { parseOperationId } from '../../api/terraform/operation-terms.js';
import type { OperationView } from '../../api/terraform/operation.js';
import type { OperationNews, WatchTask } from '../../workflows/terraform/contract-activities.js';
import type { IacServer } from './iac-server.js';
import { isOver, newsOf } from './operation-news.js';
import { askServer } from './refusals.js';
import { ApplicationFailure } from '@temporalio/common';

/** Interval between heartbeats, and between polls of the operation. */
const ROUND_MS = 1000;
/** The longest wait of a single request. */
const MAX_WAIT_S = 10;

/** Called once per second while an operation is in progress. */
export type Look = (view: OperationView) => Promise<void>;

/**
 * Waits until the operation changes or the wait times out.
 *
 * @param options.poll supervises the operation during the wait; an error from it ends the wait
 */
export async function watchOperation(
  server: IacServer,
  { run, operation, revision, waitMs }: WatchTask,
  options: { look: Look; nameOf: (hostId: string) => string },
): Promise<OperationNews> {
  refuseForeign(run, operation);
  const { look, nameOf } = options;
  const context = Context.current();
  const deadline = Date.now() + waitMs;
  let view = await askServer(server.operation(operation));
  for (;;) {
    context.heartbeat();
    const left = deadline - Date.now();
    if (view.revision > revision || isOver(view.record) || left <= 0) return newsOf(server, view, nameOf);
    const wait = Math.min(MAX_WAIT_S, Math.ceil(left / 1000));
    const asked = askServer(server.operation(operation, { after: view.revision, wait }));
    view = await meanwhile(asked, async () => {
      context.heartbeat();
      context.cancellationSignal.throwIfAborted();
      await look(view);
    });
  }
}

/** Runs `work` with the activity's cancellation signal, and heartbeats once per second until it finishes. */
export async function withHeartbeats<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const context = Context.current();
  const beat = setInterval(() => context.heartbeat(), ROUND_MS);
  try {
    return await work(context.cancellationSignal);
  } finally {
    clearInterval(beat);
  }
}

/** Prevents a caller from accessing an operation through another run. */
export function refuseForeign(run: string, operation: string): void {
  if (parseOperationId(operation)?.run === run) return;
  throw ApplicationFailure.nonRetryable(`${operation} is not an operation of run ${run}`, 'BadRequest');
}

/** Calls `work` once per second until the request settles. */
async function meanwhile<T>(asked: Promise<T>, work: () => Promise<void>): Promise<T> {
  const answered = asked.then(
    (value) => ({ value }),
    (error: unknown) => ({ error }),
  );
  const stopped = new AbortController();
  try {
    for (;;) {
      await work();
      const pause = sleep(ROUND_MS, undefined, { signal: stopped.signal }).catch(() => undefined);
      const answer = await Promise.race([answered, pause]);
      if (answer === undefined) continue;
      if ('error' in answer) throw answer.error;
      return answer.value;
    }
  } finally {
    stopped.abort();
  }
}
