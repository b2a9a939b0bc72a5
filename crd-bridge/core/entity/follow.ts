/** Tracks an object that has an epoch: signals its workflow, and handles the workflow's end. */
import { backoffMs } from '../../../api/core/backoff.js';
import { isNewerQueue, NewerReleaseError } from '../../../api/core/release.js';
import type { WorkflowDescription } from '../../../temporal/workflows.js';
import type { Cacheable } from '../../../kube/informer.js';
import { ENTITY_SIGNALS } from '../../../workflows/core/contract-entity.js';
import type { EntityEnd } from '../../../workflows/core/contract-entity.js';
import { removeEntityFinalizer, generationOf, POLL_WHILE_DELETING_MS } from './context.js';
import { keyOf, refOf } from '../object-ref.js';
import type { EntityContext } from './context.js';
import type { EntityEpochs } from './epochs.js';
import type { EntityView, RecordedEpoch } from './entity.js';
import { isInOtherTemporal } from '../temporal-identity.js';

/** An epoch that ends sooner than this counts as a quick failure, which delays the next one. */
const QUICK_MS = 60_000;
/**
 * An idle workflow is described this many times less often. If a signal finds it closed, it is described immediately.
 */
const IDLE_FACTOR = 20;
const BACKOFF = { firstMs: 1_000, maxMs: 300_000 };
const RESEND_BACKOFF = { minMs: 10_000, maxMs: 600_000 };

/** @returns the requeue delay in milliseconds, if any */
export async function followEntity<T extends Cacheable>(
  context: EntityContext<T>,
  epochs: EntityEpochs<T>,
  object: T,
  view: EntityView & { recorded: RecordedEpoch },
): Promise<number | undefined> {
  const { memoryOf, now, silenceMs, temporal, readIdentity, workflows } = context;
  const { recorded } = view;
  const memory = memoryOf(object);
  if (isInOtherTemporal(recorded, temporal))
    return view.adopt === true
      ? epochs.begin(object, recorded.epoch + 1)
      : reportMismatch(context, object, recorded);
  await signalChanges(context, epochs, object, view);
  await deliver(context, object, view);
  const idleMs = view.isIdle === true && !view.deleting ? IDLE_FACTOR * silenceMs : 0;
  const wait = memory.describeAt + idleMs - now();
  if (wait > 0) return view.deleting ? Math.min(wait, POLL_WHILE_DELETING_MS) : wait;
  const found = await workflows.describe(recorded.workflowId);
  // A foreign workflow with the same ID is ignored.
  const isOwn = found?.firstRunId === recorded.firstRunId;
  if (isOwn && isNewerQueue(found.taskQueue)) throw new NewerReleaseError(recorded.workflowId);
  if (isOwn && found.state === 'Running') {
    await reportStall(context, object, recorded.workflowId, found);
    if (now() >= (memory.sent?.nextAt ?? 0)) {
      delete memory.signalled;
      delete memory.retireSent;
    }
    memory.describeAt = now() + (view.deleting ? POLL_WHILE_DELETING_MS : silenceMs);
    return memory.describeAt + idleMs - now();
  }
  if (isOwn && found.state === 'Completed') {
    const end = endOf(await workflows.result(recorded.workflowId));
    // A `retired` result is valid only if the object is being deleted.
    if (end !== undefined && (end.kind === 'ended' || view.deleting)) return conclude(context, object, end);
  }
  if (found === undefined && isInOtherTemporal(recorded, await readIdentity()))
    return reportMismatch(context, object, recorded);
  return startNextEpoch(context, epochs, object, { recorded, found });
}

/**
 * Signals that the workflow has not observed are sent again, ever more rarely. At a fixed rate they would pile up in
 * front of a busy worker, until none of its workflow tasks ends in time.
 */
function delayResend<T extends Cacheable>(
  { kind, memoryOf, now }: EntityContext<T>,
  object: T,
  epoch: number,
): void {
  const memory = memoryOf(object);
  const state = `${epoch}/${generationOf(object)}/${kind.view(object).deleting}`;
  const count = memory.sent?.state === state ? memory.sent.count + 1 : 1;
  memory.sent = { state, count, nextAt: now() + backoffMs(RESEND_BACKOFF, count) };
}

/** A stalled workflow cannot report that itself. */
async function reportStall<T extends Cacheable>(
  { kind }: EntityContext<T>,
  object: T,
  workflowId: string,
  { stallCause, failingActivity }: WorkflowDescription,
): Promise<void> {
  if (stallCause === undefined) return kind.showFailingActivity?.(object, failingActivity);
  await kind.held(
    object,
    'WorkflowStandsStill',
    `${stallCause}. Terminate it so that the next one takes over: temporal workflow terminate -w '${workflowId}'`,
  );
}

/** Signals the desired state, and any deletion, until the workflow has observed them. */
async function signalChanges<T extends Cacheable>(
  context: EntityContext<T>,
  epochs: EntityEpochs<T>,
  object: T,
  view: EntityView & { recorded: RecordedEpoch },
): Promise<void> {
  const { kind, log, memoryOf, now, workflows } = context;
  const { epoch, workflowId } = view.recorded;
  const memory = memoryOf(object);
  const generation = generationOf(object);
  if (view.deleting && memory.retireSent !== true) {
    const sent = await workflows.signal(workflowId, ENTITY_SIGNALS.retire, epochs.retirement(object));
    memory.retireSent = true;
    delayResend(context, object, epoch);
    memory.describeAt = sent === 'accepted' ? now() + POLL_WHILE_DELETING_MS : 0;
    log.info({ object: keyOf(object), workflowId, sent }, 'retirement sent');
  }
  if (view.deleting && kind.actsWhileDeleting !== true) return;
  if ((view.observed ?? 0) >= generation || memory.signalled === generation) return;
  const sent = await workflows.signal(workflowId, ENTITY_SIGNALS.desired, epochs.desired(object, epoch));
  memory.signalled = generation;
  delayResend(context, object, epoch);
  if (sent === 'notRunning') memory.describeAt = 0;
  log.info({ object: keyOf(object), workflowId, generation, sent }, 'new spec sent');
}

/** Delivers manual requests, even while the object is being deleted. */
async function deliver<T extends Cacheable>(
  { log, memoryOf }: EntityContext<T>,
  object: T,
  { recorded, deliveries = [] }: EntityView & { recorded: RecordedEpoch },
): Promise<void> {
  const { delivered } = memoryOf(object);
  for (const { id, about, send } of deliveries) {
    if (delivered.has(id)) continue;
    const sent = await send(recorded.workflowId);
    // If the workflow has closed, the request is delivered to the next epoch.
    if (sent === 'accepted') delivered.add(id);
    log.info({ object: keyOf(object), ...about, sent }, 'message delivered to the workflow');
  }
}

/** Starts the next epoch after one was terminated or lost, with backoff if epochs keep ending quickly. */
async function startNextEpoch<T extends Cacheable>(
  context: EntityContext<T>,
  epochs: EntityEpochs<T>,
  object: T,
  { recorded, found }: { recorded: RecordedEpoch; found: WorkflowDescription | undefined },
): Promise<number | undefined> {
  const { cache, kind, kube, log } = context;
  const { epoch, workflowId } = recorded;
  const wait = await backOff(context, object, { workflowId, found });
  if (wait !== undefined) return wait;
  const live = await kube.get<T>({
    apiVersion: cache.apiVersion,
    kind: cache.kind,
    namespace: object.metadata.namespace ?? '',
    name: object.metadata.name,
  });
  if (live === undefined || live.metadata.uid !== object.metadata.uid) return undefined;
  cache.learn(live);
  const newest = kind.view(live).recorded?.epoch ?? 0;
  if (newest > epoch) return 0;
  log.warn(
    { object: keyOf(object), workflowId, epoch: epoch + 1 },
    found === undefined
      ? 'the workflow no longer exists in Temporal; starting the next epoch'
      : 'the workflow was ended externally; starting the next epoch',
  );
  return epochs.begin(live, epoch + 1);
}

/** Applies exponential backoff when epochs keep ending soon after they start. */
async function backOff<T extends Cacheable>(
  { kind, memoryOf, now }: EntityContext<T>,
  object: T,
  { workflowId, found }: { workflowId: string; found: WorkflowDescription | undefined },
): Promise<number | undefined> {
  const memory = memoryOf(object);
  const lasted = (found?.closeTime?.getTime() ?? now()) - (found?.startTime.getTime() ?? 0);
  memory.quickEnds = lasted < QUICK_MS ? memory.quickEnds + 1 : 0;
  if (memory.quickEnds <= 1 || found?.closeTime === undefined) return undefined;
  const pause = Math.min(BACKOFF.maxMs, BACKOFF.firstMs * 2 ** Math.min(memory.quickEnds, 10));
  const wait = found.closeTime.getTime() + pause - now();
  if (wait <= 0) return undefined;
  memory.quickEnds -= 1;
  await kind.held(
    object,
    'EpochsEnd',
    `workflow "${workflowId}" ended soon after it started; the next one starts in ${Math.round(pause / 1000)} s`,
  );
  return wait;
}

/** Handles a workflow that ended on its own. */
async function conclude<T extends Cacheable>(
  context: EntityContext<T>,
  object: T,
  end: EntityEnd,
): Promise<undefined> {
  const { cache, kind, log, writer } = context;
  if (end.kind === 'ended')
    await writer.status(cache, refOf(object), (current) => kind.withEnd(current, end));
  await removeEntityFinalizer(context, object);
  log.info({ object: keyOf(object), end: end.kind }, 'entity ended');
  return undefined;
}

async function reportMismatch<T extends Cacheable>(
  { kind, silenceMs }: EntityContext<T>,
  object: T,
  { workflowId, namespaceId }: RecordedEpoch,
): Promise<number> {
  await kind.held(
    object,
    'TemporalMismatch',
    `workflow "${workflowId}" is in a different Temporal (namespace ID ${namespaceId ?? 'unknown'}) from the one the bridge is connected to; connect the bridge to the recorded Temporal`,
  );
  return silenceMs;
}

/** @returns undefined if this release does not recognize the result */
function endOf(result: unknown): EntityEnd | undefined {
  const end = result as Partial<EntityEnd> | null | undefined;
  return end?.kind === 'retired' || end?.kind === 'ended' ? (end as EntityEnd) : undefined;
}
