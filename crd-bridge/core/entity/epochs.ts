import type { Cacheable } from '../../../kube/informer.js';
import type {
  Desired,
  EntityIdentity,
  EntityInput,
  Retirement,
} from '../../../workflows/core/contract-entity.js';
import { sealedDesired, sealedEntity, sealedRetirement } from '../../../workflows/core/sealed-entity.js';
import { withAnnotatedEpoch } from '../../../api/core/epoch-annotation.js';
import { isSameWorkflowQueue } from '../../../api/core/release.js';
import { canonicalJson, isObject } from '../../../api/core/json.js';
import { addEntityFinalizer, generationOf } from './context.js';
import { keyOf, refOf } from '../object-ref.js';
import { OLDER_PEER_POLL_MS } from '../peers.js';
import type { EntityContext } from './context.js';
import type { RecordedEpoch } from './entity.js';
import { entityEpochPrefix } from '../../../workflows/core/contract-ids.js';

/** Starts epochs and records which one manages an object. */
export interface EntityEpochs<T extends Cacheable> {
  workflowId(object: T, epoch: number): string;
  /** The object's desired state, sealed for the workflow of an epoch. */
  desired(object: T, epoch: number): Desired;
  /** The sealed notice that the object is being deleted. */
  retirement(object: T): Retirement;
  /**
   * Finds the first run of an epoch, and verifies that it has the input that the bridge would give it. Undefined if
   * there is no workflow with the ID, or if it is a foreign one.
   */
  find(object: T, epoch: number): Promise<{ firstRunId: string; isOpen: boolean } | undefined>;
  /** Records which epoch manages the object. An older epoch never replaces a newer one. */
  record(object: T, epoch: number, firstRunId: string): Promise<void>;
  /**
   * Starts an epoch and records it. Idempotent, because an epoch always has the same workflow ID. If a foreign workflow
   * has taken that ID, the next call tries the following epoch.
   *
   * @returns the requeue delay in milliseconds, if any
   */
  begin(object: T, epoch: number): Promise<number | undefined>;
}

/** Delay before trying the next workflow ID when one is taken. */
const SKIP_DELAY_MS = 1_000;

export function createEntityEpochs<T extends Cacheable>(context: EntityContext<T>): EntityEpochs<T> {
  const { kind, kube, log, workflows } = context;

  async function begin(object: T, epoch: number): Promise<number | undefined> {
    if (context.peers?.hasSharedQueuePeer() === true) return OLDER_PEER_POLL_MS;
    const decision = await kind.prepareStart(object);
    if (decision.kind === 'wait') return decision.ms;
    if (decision.kind === 'refused') return undefined;
    const { deleting } = kind.view(object);
    if (!deleting && !(await addEntityFinalizer(context, object))) return undefined;
    const entity = identityOf(context, object, epoch);
    const { namespace, name, uid, workflowId } = entity;
    const input: EntityInput = {
      entity,
      desired: desiredOf(context, object, entity),
      ...(deleting && { retire: retirementOf(context, object) }),
    };
    const started = await workflows.start({
      type: kind.workflowType,
      workflowId,
      taskQueue: kind.taskQueue,
      input,
      memo: { namespace, name, uid },
      summary: `${kind.words.one} ${namespace}/${name}`.slice(0, 200),
    });
    context.onStart();
    const firstRunId =
      started.kind === 'started' ? started.runId : (await find(context, object, epoch))?.firstRunId;
    if (firstRunId === undefined) return skipTakenId(context, object, workflowId);
    await record(context, object, epoch, firstRunId);
    const memory = context.memoryOf(object);
    delete memory.skippedIds;
    // An existing workflow may have been started with an earlier generation.
    if (started.kind === 'started') memory.signalled = generationOf(object);
    delete memory.sent;
    memory.describeAt = context.now() + context.silenceMs;
    log.info({ object: keyOf(object), workflowId, at: kube.now() }, 'epoch started');
    return 0;
  }

  return {
    workflowId: (object, epoch) => workflowIdOf(kind, object, epoch),
    desired: (object, epoch) => desiredOf(context, object, identityOf(context, object, epoch)),
    retirement: (object) => retirementOf(context, object),
    find: (object, epoch) => find(context, object, epoch),
    record: (object, epoch, firstRunId) => record(context, object, epoch, firstRunId),
    begin: (object, after) => begin(object, after + (context.memoryOf(object).skippedIds ?? 0)),
  };
}

function workflowIdOf(
  { idPrefix }: { idPrefix: string },
  { metadata: { namespace = '', name, uid = '' } }: Cacheable,
  epoch: number,
): string {
  return `${entityEpochPrefix(idPrefix, { namespace, name, uid })}${epoch}`;
}

function identityOf<T extends Cacheable>(
  { kind, cache, cluster, seal }: EntityContext<T>,
  object: T,
  epoch: number,
): EntityIdentity {
  const { namespace = '', name, uid = '' } = object.metadata;
  const workflowId = workflowIdOf(kind, object, epoch);
  const own = { cluster, kind: cache.kind, namespace, name, uid, epoch, workflowId };
  return { ...own, seal: seal('entity', sealedEntity({ ...own, seal: '' })) };
}

function retirementOf<T extends Cacheable>(
  { kind, cache, cluster, seal }: EntityContext<T>,
  { metadata: { namespace = '', name, uid = '' } }: T,
): Retirement {
  const unsealed = { reason: `the ${kind.words.one} was deleted` };
  const entity = { cluster, kind: cache.kind, namespace, name, uid };
  return { ...unsealed, seal: seal('retire', sealedRetirement(entity, unsealed)) };
}

async function find<T extends Cacheable>(
  context: EntityContext<T>,
  object: T,
  epoch: number,
): Promise<{ firstRunId: string; isOpen: boolean } | undefined> {
  const { kind, workflows, verify } = context;
  const workflowId = workflowIdOf(kind, object, epoch);
  const found = await workflows.describe(workflowId);
  if (found === undefined) return undefined;
  const { firstRunId, state, taskQueue, type } = found;
  if (type !== kind.workflowType || !isSameWorkflowQueue(taskQueue, kind.taskQueue)) return undefined;
  const input = await workflows.input(workflowId, firstRunId);
  // It does not matter which client started the workflow: with this input, it does what the bridge intends.
  if (!isEntityInput(input) || input.carried !== undefined) return undefined;
  const { seal: _, ...own } = identityOf(context, object, epoch);
  const { seal, ...unsealed } = input.entity;
  if (canonicalJson(unsealed) !== canonicalJson(own)) return undefined;
  const checked = await verify('entity', own, seal);
  return checked.kind === 'sealed' ? { firstRunId, isOpen: state === 'Running' } : undefined;
}

const isEntityInput = (input: unknown): input is EntityInput =>
  isObject(input) && isObject(input.entity) && isObject(input.desired);

/**
 * Any client with access to Temporal can take the workflow ID of a future epoch. The following epoch is used instead.
 */
async function skipTakenId<T extends Cacheable>(
  { kind, log, memoryOf }: EntityContext<T>,
  object: T,
  workflowId: string,
): Promise<number> {
  const memory = memoryOf(object);
  memory.skippedIds = (memory.skippedIds ?? 0) + 1;
  // The next reconcile sees the same ended epoch again, and must not count it twice.
  memory.quickEnds = Math.max(0, memory.quickEnds - 1);
  log.warn(
    { object: keyOf(object), workflowId },
    'the workflow ID is taken by a workflow that the bridge did not start',
  );
  await kind.held(
    object,
    'WorkflowIdTaken',
    `workflow "${workflowId}" already exists and was not started by a bridge; check who may start workflows in this Temporal namespace`,
  );
  return SKIP_DELAY_MS;
}

function desiredOf<T extends Cacheable>(
  { kind, seal }: EntityContext<T>,
  object: T,
  entity: EntityIdentity,
): Desired {
  const unsealed = { generation: generationOf(object), ...kind.desired(object) };
  return { ...unsealed, seal: seal('desired', sealedDesired(entity, unsealed)) };
}

async function record<T extends Cacheable>(
  { kind, cache, temporal, writer }: EntityContext<T>,
  object: T,
  epoch: number,
  firstRunId: string,
): Promise<void> {
  const recorded: RecordedEpoch = {
    epoch,
    workflowId: workflowIdOf(kind, object, epoch),
    firstRunId,
    namespaceId: temporal.namespaceId,
    ...(temporal.clusterId !== undefined && { clusterId: temporal.clusterId }),
  };
  const isNewer = (current: T): boolean => (kind.view(current).recorded?.epoch ?? 0) < epoch;
  if (kind.withEpoch === undefined) {
    await writer.metadata(cache, refOf(object), (current) =>
      isNewer(current) ? { annotations: withAnnotatedEpoch(current.metadata, recorded) } : undefined,
    );
    return;
  }
  await writer.status(cache, refOf(object), (current) =>
    isNewer(current) ? kind.withEpoch?.(current, recorded) : undefined,
  );
}
