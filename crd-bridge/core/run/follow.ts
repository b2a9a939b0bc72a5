import type { Cacheable } from '../../../kube/informer.js';
import type { RunView } from '../kind.js';
import { describeRecordedRun, handleTemporalMismatch, terminateRun } from './context.js';
import type { RunReconcileContext } from './context.js';

/** Follows a started run: delivers pending messages, and describes the run when it has sent no update for a while. */
export async function followRun<T extends Cacheable>(
  context: RunReconcileContext<T>,
  object: T,
  view: RunView,
): Promise<number | undefined> {
  const { kind, memoryOf, now, limiter, runs, times } = context;
  const { run } = view;
  if (run === undefined) return undefined;
  const memory = memoryOf(object);
  if (view.hasReported) limiter.markPickedUp(object.metadata.uid ?? '');
  if (await handleTemporalMismatch(context, object, view, context.temporal)) return times.silenceMs;
  await deliver(context, object, { ...view, run });
  const wait = memory.describeAt - now();
  if (wait > 0) return wait;
  const found = await describeRecordedRun(context, object, run, { withStages: true });
  if (found === undefined) {
    if (await handleTemporalMismatch(context, object, view, await runs.readIdentity()))
      return times.silenceMs;
    await kind.lost(object);
  } else if (found.state !== 'Running') {
    const requeueMs = await kind.closed(object, found);
    if (requeueMs !== undefined) {
      memory.isSettling = true;
      memory.describeAt = now() + requeueMs;
      return requeueMs;
    }
  } else {
    const requeueMs = await kind.alive(object, found);
    if (requeueMs !== undefined) {
      memory.describeAt = now() + requeueMs;
      return requeueMs;
    }
  }
  memory.describeAt = now() + times.silenceMs;
  return times.silenceMs;
}

/** Sends any pending termination, cancel and messages. */
async function deliver<T extends Cacheable>(
  context: RunReconcileContext<T>,
  object: T,
  { run, cancel, cancelKnown, deliveries, terminate }: RunView & Required<Pick<RunView, 'run'>>,
): Promise<void> {
  const { kind, log, memoryOf, runs } = context;
  const memory = memoryOf(object);
  if (terminate !== undefined) await terminateRun(context, object, run.workflowId, terminate);
  else if (cancel !== undefined && !cancelKnown && !memory.cancelled.has('cancel')) {
    const sent = await runs.signalCancel(run.workflowId, cancel);
    memory.cancelled.add('cancel');
    log.info({ ...kind.logFields(object), workflowId: run.workflowId, sent }, 'cancel sent');
    if (sent === 'notRunning') memory.describeAt = 0;
  }
  await deliverMessages(context, object, { run, deliveries });
}

/** Delivers pending manual requests, even while the object is being deleted. */
export async function deliverMessages<T extends Cacheable>(
  { kind, log, memoryOf }: RunReconcileContext<T>,
  object: T,
  { run, deliveries }: { run: { workflowId: string }; deliveries: RunView['deliveries'] },
): Promise<void> {
  const { delivered } = memoryOf(object);
  for (const { id, about, send } of deliveries) {
    if (delivered.has(id)) continue;
    const sent = await send(run.workflowId);
    delivered.add(id);
    log.info({ ...kind.logFields(object), ...about, sent }, 'message delivered to the run');
  }
}
