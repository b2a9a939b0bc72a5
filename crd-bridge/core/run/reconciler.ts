import { NewerReleaseError } from '../../../api/core/release.js';
import type { Cacheable } from '../../../kube/informer.js';
import { finalizeRun } from './removal.js';
import type { RunMemory, RunReconcileContext } from './context.js';
import type { RunReconcilerOptions } from './reconciler-options.js';
import { followRun } from './follow.js';
import { startRun } from './start.js';
import { describeReconcileError } from '../reconcile-problem.js';

/** Reconciles the objects of one kind with their runs. */
export interface RunReconciler<T extends Cacheable> {
  /**
   * Performs the next step for an object. Level-triggered: the same call repairs any state that a crash left behind.
   *
   * @returns the requeue delay in milliseconds, if any
   */
  reconcile(object: T): Promise<number | undefined>;
  /** Called when a run has sent an update. */
  noteUpdate(uid: string): void;
  /** Drops an object's in-memory state. Its status is unchanged. */
  forget(uid: string): void;
}

/** A failure that clears within this time is not reported in the status. */
const REPORT_FAILURE_AFTER_MS = 1_000;

/**
 * The order of the steps, and what a crash between two of them leaves behind:
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | prepare (metadata, lock and snapshot written) | an object that holds its lock but has no run | the next reconcile: `prepareStart` finds its own lock and continues; if the start deadline has passed, it rejects the object and frees the lock |
 * | start | a run that is not in the status | the next reconcile: `start` is idempotent by ID, finds the run and records it; mirrors are retried until then |
 * | record | nothing | – |
 * | the run's end, before its last mirror | a run that waits for the mirror | Temporal hands the mirror to the next bridge |
 * | writing the plan but not the execution | a Running execution whose plan is unlocked | the retry of the same mirror, which is idempotent |
 * | sending a cancel | nothing | the status shows the request once the run has reported it; until then, resending is harmless |
 * | terminating the run | a run that closed without its last mirror | the next reconcile describes it, settles the actions of its stages and writes the final status |
 * | deletion: sending the cancel | an object with a finalizer | the next reconcile resends the cancel and restarts the wait |
 * | deletion: writing the history | an object with a finalizer | the next reconcile writes nothing new and removes the finalizer |
 *
 * A cancel or deletion on one replica can race with a start on another. Ending an object without a run first describes
 * the run and then checks the lock. A start first takes the lock and then starts the run:
 *
 * | the ending replica checks | it finds | result |
 * |---|---|---|
 * | before the lock is taken | neither run nor lock | the object ends or is deleted. If its watch is fast enough, the starting replica sees that and frees the lock. Otherwise it starts the run, finds the object ended when it records the run, and cancels the run immediately |
 * | between lock and start | a lock without a run | nothing changes, and it polls until the run exists. After 15 s it assumes that the start has died. If the start does continue, it finds the object ended when it records the run, and cancels the run |
 * | after the start | the run | the run is cancelled; whichever replica comes first records it |
 */
export function createRunReconciler<T extends Cacheable>(options: RunReconcilerOptions<T>): RunReconciler<T> {
  const { limiter, times } = options;
  const now = options.now ?? Date.now;
  const memories = new Map<string, RunMemory>();
  const forget = (uid: string): void => {
    limiter.release(uid);
    memories.delete(uid);
  };
  const context: RunReconcileContext<T> = {
    ...options,
    now,
    forget,
    memoryOf(object) {
      const uid = object.metadata.uid ?? '';
      // A run older than this process is described immediately, because it may have ended in the meantime.
      const memory = memories.get(uid) ?? { describeAt: 0, cancelled: new Set(), delivered: new Set() };
      memories.set(uid, memory);
      return memory;
    },
  };

  return {
    async reconcile(object) {
      try {
        const requeueMs = await advance(context, object);
        delete memories.get(object.metadata.uid ?? '')?.failingSince;
        return requeueMs;
      } catch (error) {
        // The status of a newer release's run belongs to the bridge of that release.
        if (!(error instanceof NewerReleaseError)) await reportFailure(context, object, error);
        throw error;
      }
    },
    noteUpdate(uid) {
      limiter.markPickedUp(uid);
      const memory = memories.get(uid);
      if (memory !== undefined && memory.isSettling !== true) memory.describeAt = now() + times.silenceMs;
    },
    forget,
  };
}

/** Reports a reconcile failure in the status, not only in the log (S5.7). */
async function reportFailure<T extends Cacheable>(
  { kind, memoryOf, now }: RunReconcileContext<T>,
  object: T,
  error: unknown,
): Promise<void> {
  const memory = memoryOf(object);
  memory.failingSince ??= now();
  if (now() - memory.failingSince < REPORT_FAILURE_AFTER_MS) return;
  const { reason, message } = describeReconcileError(error);
  const reporting = kind.view(object).deleting
    ? kind.blocked(object, reason, message)
    : kind.held(object, reason, message);
  // If this write fails too, the original error takes precedence.
  await reporting.catch(() => undefined);
}

async function advance<T extends Cacheable>(
  context: RunReconcileContext<T>,
  object: T,
): Promise<number | undefined> {
  const { kind, limiter } = context;
  const view = kind.view(object);
  const canStart = context.canStart?.() ?? true;
  if (!canStart && view.run === undefined && !(view.deleting && view.held)) return undefined;
  if (view.deleting || view.cancel !== undefined) limiter.stopWaiting(object.metadata.uid ?? '');
  if (view.deleting) return finalizeRun(context, object, view);
  if (view.ended) {
    if (view.inherited) await kind.disown(object);
    context.forget(object.metadata.uid ?? '');
    return undefined;
  }
  return view.run === undefined ? startRun(context, object, view) : followRun(context, object, view);
}
