/** Starts a run: waits for a slot, prepares the start, and records the run. */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { readTraceContext } from '../../../api/core/trace-context.js';
import type { Cacheable } from '../../../kube/informer.js';
import { droverAttributes, NO_TRACING } from '../../../runtime/tracing/tracing.js';
import type { PreparedRun, RunView } from '../kind.js';
import { mayBeStarting, POLL_WHILE_STARTING_MS } from './context.js';
import { keyOf } from '../object-ref.js';
import type { RunReconcileContext } from './context.js';

/** After this long, the status reports why a start is waiting (S5.7). */
const REPORT_AFTER_MS = 4_000;

/**
 * Starts the run of an object that has none, or waits for a slot.
 *
 * @returns the requeue delay in milliseconds, if any
 */
export async function startRun<T extends Cacheable>(
  context: RunReconcileContext<T>,
  object: T,
  view: RunView,
): Promise<number | undefined> {
  const { kind, memoryOf, limiter, runs } = context;
  const workflowId = kind.workflowId(object);
  let isContinuation = view.isContinuation;
  if (view.cancel !== undefined && (await kind.isCancelVerified?.(object)) !== false) {
    // The status may lag behind an interrupted start. Only Temporal can confirm that no run exists.
    const found = await runs.describe(workflowId);
    if (found === undefined) {
      if (!(await mayBeStarting(context, object))) await kind.cancelBeforeStart(object, view.cancel);
      // Requeue in either case. Reconciling a finished object costs nothing.
      return POLL_WHILE_STARTING_MS;
    }
    isContinuation = true;
  }
  const uid = object.metadata.uid ?? '';
  if (context.isFirst?.(uid) === false) {
    const remainingMs = waitForPeer(context, object, isContinuation);
    if (remainingMs > 0) return remainingMs;
    // In a burst, the other replica is busy rather than dead. If the object were queued here too, both replicas would
    // start it at the same moment.
    if (!isContinuation && !limiter.hasSlotFor(uid)) return PEER_TURN_MS;
  }
  if (!isContinuation && !limiter.acquire(uid, keyOf(object))) return waitForSlot(context, object);
  const memory = memoryOf(object);
  delete memory.waitingSince;
  delete memory.isWaitReported;
  return reportIfSlow(context, object, () => begin(context, object, workflowId));
}

/** How long to leave a start to the replica that goes first. */
const PEER_TURN_MS = 2_000;

/** @returns the other replica's remaining time in milliseconds. It gets one period to begin and another to finish. */
function waitForPeer<T extends Cacheable>(
  { memoryOf, now }: RunReconcileContext<T>,
  object: T,
  isContinuation: boolean,
): number {
  const memory = memoryOf(object);
  if (memory.left?.isContinuation !== isContinuation) memory.left = { since: now(), isContinuation };
  return memory.left.since + PEER_TURN_MS - now();
}

/** The start limiter enqueues the object when a slot is free. Until then, the status reports the wait. */
async function waitForSlot<T extends Cacheable>(
  { kind, memoryOf, now, limiter }: RunReconcileContext<T>,
  object: T,
): Promise<number | undefined> {
  const memory = memoryOf(object);
  memory.waitingSince ??= now();
  const remainingMs = memory.waitingSince + REPORT_AFTER_MS - now();
  if (remainingMs > 0) return remainingMs;
  // Write only once: each write enqueues the object again, and the number of waiting objects has changed by then.
  if (memory.isWaitReported === true) return undefined;
  await kind.held(
    object,
    'WaitingForTurn',
    `${limiter.waiting} ${kind.words.several} are queued because workers have not picked up earlier runs yet; this one starts automatically and can be cancelled immediately`,
  );
  memory.isWaitReported = true;
  return undefined;
}

/** Reports in the status that a step is slow, such as a call to an unreachable Temporal, before the step times out. */
async function reportIfSlow<T extends Cacheable, R>(
  { kind }: RunReconcileContext<T>,
  object: T,
  step: () => Promise<R>,
): Promise<R> {
  let reporting: Promise<void> | undefined;
  const timer = setTimeout(() => {
    reporting = kind
      .held(object, 'Starting', 'the start is slow: Temporal or the API server has not responded yet')
      .catch(() => undefined);
  }, REPORT_AFTER_MS);
  try {
    return await step();
  } finally {
    clearTimeout(timer);
    await reporting;
  }
}

async function begin<T extends Cacheable>(
  context: RunReconcileContext<T>,
  object: T,
  workflowId: string,
): Promise<number | undefined> {
  const { kind, limiter, tracing = NO_TRACING } = context;
  const { annotations } = object.metadata;
  return tracing.inSpan(
    {
      name: `start ${kind.words.one}`,
      attributes: droverAttributes(kind.logFields(object)),
      parent: readTraceContext({ traceparent: annotations?.[ANNOTATIONS.traceparent] }),
    },
    async (span) => {
      const decision = await kind.prepareStart(object);
      if (decision.kind !== 'start' && !('keepsTurn' in decision)) limiter.release(object.metadata.uid ?? '');
      switch (decision.kind) {
        case 'wait':
          // The start may be retried many times. Trace only the attempt that starts the run.
          span.drop();
          return decision.ms;
        case 'refused':
          span.fail('Refused');
          return undefined;
        case 'start':
          return startPrepared(context, object, workflowId, decision.prepared);
      }
    },
  );
}

async function startPrepared<T extends Cacheable>(
  { kind, log, memoryOf, now, onStart, limiter, runs, times }: RunReconcileContext<T>,
  object: T,
  workflowId: string,
  prepared: PreparedRun,
): Promise<number | undefined> {
  const started = await prepared.start();
  onStart();
  const found = started.kind === 'started' ? started : await runs.describe(workflowId);
  if (found === undefined) throw new Error(`run ${workflowId} already existed but can no longer be found`);
  const { runId } = found;
  if ('workflowId' in found && !(await prepared.adopt(found))) {
    limiter.release(object.metadata.uid ?? '');
    return undefined;
  }
  await prepared.record({ workflowId, runId });
  log.info({ ...kind.logFields(object), workflowId, runId }, 'run started');
  const memory = memoryOf(object);
  memory.describeAt = started.kind === 'started' ? now() + times.firstDescribeMs : 0;
  return memory.describeAt - now();
}
