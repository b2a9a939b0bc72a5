import { errorMessage } from '../../../api/core/errors.js';
import type { RunDescription } from '../../../temporal/runs.js';
import type { Cacheable } from '../../../kube/informer.js';
import type { ReleaseCause, RunView } from '../kind.js';
import {
  describeRecordedRun,
  handleTemporalMismatch,
  mayBeStarting,
  POLL_WHILE_DELETING_MS,
  POLL_WHILE_STARTING_MS,
  terminateRun,
} from './context.js';
import type { RunReconcileContext } from './context.js';
import { deliverMessages } from './follow.js';

/** Handles a deleted object: cancels its run, waits for the run to end, and then removes the finalizer. */
export async function finalizeRun<T extends Cacheable>(
  context: RunReconcileContext<T>,
  object: T,
  view: RunView,
): Promise<number | undefined> {
  const { kind, log, memoryOf, now, runs, times } = context;
  if (!view.held) {
    await kind.release(object);
    return undefined;
  }
  const release = async (cause: ReleaseCause): Promise<undefined> => {
    await kind.beforeRelease(object, cause);
    await kind.release(object);
    log.info({ ...kind.logFields(object), cause }, 'finalizer removed');
    return undefined;
  };
  if (view.ended) {
    if (view.needed === undefined || view.forceRelease) return release('ended');
    await kind.blocked(object, view.needed.reason, view.needed.message);
    return POLL_WHILE_DELETING_MS;
  }
  if (view.forceRelease) return release('forced');
  const workflowId = view.run?.workflowId ?? kind.workflowId(object);
  if (await handleTemporalMismatch(context, object, view, context.temporal)) return times.silenceMs;
  const memory = memoryOf(object);
  let found: RunDescription | undefined;
  try {
    if (view.terminate !== undefined) await terminateRun(context, object, workflowId, view.terminate);
    found = await describeRecordedRun(context, object, view.run ?? { workflowId });
    if (found?.state === 'Running' && memory.deleteAcceptedAt === undefined) {
      const sent = await runs.signalCancel(workflowId, {
        via: 'Delete',
        reason: `the ${kind.words.one} was deleted`,
      });
      if (sent === 'accepted') memory.deleteAcceptedAt = now();
      log.info({ ...kind.logFields(object), workflowId, sent }, 'cancel sent for a deletion');
    }
    if (found?.state === 'Running') await deliverMessages(context, object, { ...view, run: { workflowId } });
  } catch (error) {
    await kind.blocked(
      object,
      'TemporalUnreachable',
      `waiting for Temporal to cancel run "${workflowId}": ${errorMessage(error)}`,
    );
    throw error;
  }
  if (found === undefined) {
    if (view.run !== undefined) {
      return (await handleTemporalMismatch(context, object, view, await runs.readIdentity()))
        ? times.silenceMs
        : release('lost');
    }
    return (await mayBeStarting(context, object)) ? POLL_WHILE_STARTING_MS : release('neverStarted');
  }
  if (found.state !== 'Running') {
    // A run that was started but never recorded has no status to write its result to.
    const requeueMs = view.run === undefined ? undefined : await kind.closed(object, found);
    return requeueMs ?? release('ended');
  }
  if (memory.deleteAcceptedAt !== undefined && now() - memory.deleteAcceptedAt >= times.deleteWaitMs) {
    return release('late');
  }
  return POLL_WHILE_DELETING_MS;
}
