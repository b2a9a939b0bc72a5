import { ApplicationFailure } from '@temporalio/common';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { isObject } from '../../../api/core/json.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { WaitRecord } from '../../../api/core/wait.js';
import type { Workflows } from '../../../temporal/workflows.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import type { MirrorEnvelope } from '../../../workflows/core/contract.js';
import type { EntityMessage, RecordUpdate } from '../../../workflows/core/contract-entity.js';
import { sealedEntity } from '../../../workflows/core/sealed-entity.js';
import { createWriteBatcher } from '../status/batches.js';
import type { EntityKind } from './entity.js';
import type { MirrorHandler } from '../status/mirror-endpoint.js';
import type { Services } from '../services.js';
import { createFirstRunIdResolver } from '../../../runtime/temporal/first-runs.js';

/** Defines how a kind merges updates into its status. */
export interface EntityProjection<T extends Cacheable> {
  /** Merges an update into the status. Pure. Returns undefined if nothing changes. */
  merge(object: T, update: unknown): object | undefined;
  /** The position of the latest update from this source that the status reflects. */
  mark(object: T, source: string): UpdateMark | undefined;
  /** Returns the status with that position recorded. Pure. */
  withMark(status: object, source: string, mark: UpdateMark): object;
  /** Whether the workflow may write this label or annotation. */
  recordable(key: string): boolean;
  /** For a CRD without `status.waits`: the waits of an update, which go into an annotation before its status. */
  waits?(update: unknown): WaitRecord[] | undefined;
  /** Whether updates that arrive together may share one write, so that watchers see only the last. */
  skipsPassedUpdates?(): boolean;
  /** Throws a retryable error while writes are not allowed. */
  admit?(): void;
  /**
   * Called once an update is in the status, to emit its Events. It is called again if the activity's response is lost.
   */
  written?(object: T, envelope: MirrorEnvelope): void;
}

/** The position of an update among the updates from one source. */
export interface UpdateMark {
  epoch: number;
  sequence: number;
}

export interface EntityMirrorOptions<T extends Cacheable> extends Pick<
  Services,
  'kube' | 'mutex' | 'writer'
> {
  kind: EntityKind<T>;
  projection: EntityProjection<T>;
  cache: Informer<T>;
  workflows: Workflows;
  verify: Sealer['verify'];
  /** The calling workflow according to Temporal, if there is one. */
  caller: () => { workflowId: string; runId: string } | undefined;
}

/** A workflow sent an update before its epoch was recorded. Temporal retries the activity shortly. */
class NotRecordedError extends Error {
  override readonly name = 'NotRecordedError';
}

/**
 * Mirrors the updates of an entity kind's workflows into status. The caller must present the bridge's seal, be the
 * workflow that the seal names, and belong to the chain of runs that the bridge recorded. A workflow started with an
 * input copied from a history is therefore rejected.
 */
export function createEntityMirror<T extends Cacheable>(
  options: EntityMirrorOptions<T>,
): Omit<MirrorHandler, 'noteUpdate'> {
  const { cache, kind, projection, mutex, writer } = options;
  const verifyCaller = createCallerVerifier(options);
  const keyOf = ({ object }: MirrorEnvelope): string => `${cache.kind} ${object.namespace}/${object.name}`;

  /** Drops updates from an older epoch, updates already in the status, and all updates once the entity has ended. */
  function isOutdated(object: T, { epoch, speaker: source, sequence }: MirrorEnvelope): boolean {
    const { recorded, over } = kind.view(object);
    if (over || (recorded?.epoch ?? 0) > epoch) return true;
    const mark = projection.mark(object, source);
    return mark !== undefined && (mark.epoch > epoch || (mark.epoch === epoch && mark.sequence >= sequence));
  }

  /** Merges the updates that are not outdated into the status. */
  function project(object: T, updates: readonly MirrorEnvelope[]): object | undefined {
    let current = object;
    for (const envelope of updates) {
      if (isOutdated(current, envelope)) continue;
      const { epoch, speaker: source, sequence, update } = envelope;
      const status = projection.merge(current, update) ?? current.status ?? {};
      current = { ...current, status: projection.withMark(status, source, { epoch, sequence }) };
    }
    return current === object ? undefined : current.status;
  }

  async function annotateWaits(envelope: MirrorEnvelope): Promise<void> {
    if (projection.waits === undefined) return;
    const waits = projection.waits(envelope.update) ?? [];
    const change = { [ANNOTATIONS.waits]: waits.length === 0 ? null : JSON.stringify(waits) };
    await writer.metadata(cache, envelope.object, (object) =>
      // This update may be in the status already. Only a later one outdates its waits.
      isOutdated(object, { ...envelope, sequence: envelope.sequence + 1 })
        ? undefined
        : { annotations: mergeRecordable(object.metadata.annotations, change, projection) },
    );
  }

  async function write(updates: readonly MirrorEnvelope[], how?: { confirm: true }): Promise<void> {
    const last = updates.at(-1);
    if (last === undefined) return;
    await annotateWaits(last);
    await writeStatus(options, updates, project, how);
    // The status write has refreshed the cache, which may have lacked the annotation of another bridge.
    await annotateWaits(last);
  }
  const batch = createWriteBatcher<MirrorEnvelope>({ mutex, write });
  const inOrder = async (updates: readonly MirrorEnvelope[]): Promise<void> => {
    const [first] = updates;
    if (first !== undefined && projection.skipsPassedUpdates?.())
      await mutex.run(keyOf(first), () => write(updates));
    else for (const envelope of updates) await batch(keyOf(envelope), envelope);
  };

  return {
    kind: cache.kind,
    verify: (envelope) => verifyCaller(envelope).then(() => projection.admit?.()),
    mirror: (envelope) => inOrder([...earlierOf(envelope), contentOf(envelope)]),
    async record(envelope) {
      const { labels, annotations, status } = contentOf(envelope).update as RecordUpdate;
      const earlier = earlierOf(envelope);
      if (status === undefined || !projection.skipsPassedUpdates?.()) await inOrder(earlier.splice(0));
      await mutex.run(keyOf(envelope), async () => {
        if (labels !== undefined || annotations !== undefined) {
          await writer.metadata(cache, envelope.object, (object) => {
            if (isOutdated(object, envelope)) return undefined;
            const { metadata } = object;
            return {
              ...(labels !== undefined && { labels: mergeRecordable(metadata.labels, labels, projection) }),
              ...(annotations !== undefined && {
                annotations: mergeRecordable(metadata.annotations, annotations, projection),
              }),
            };
          });
        }
        if (status === undefined) return;
        await write([...earlier, { ...envelope, update: status }], { confirm: true });
      });
    },
    release: (envelope) =>
      mutex.run(keyOf(envelope), async () => {
        await writer.metadata(cache, envelope.object, (object) => {
          const finalizers = object.metadata.finalizers ?? [];
          const { deleting, recorded } = kind.view(object);
          // A later epoch may have taken over the object without having retired it yet.
          if (!deleting || (recorded?.epoch ?? 0) !== envelope.epoch) return undefined;
          return { finalizers: finalizers.filter((name) => name !== kind.finalizer) };
        });
      }),
  };
}

const contentOf = (envelope: MirrorEnvelope): MirrorEnvelope => ({
  ...envelope,
  update: (envelope.update as EntityMessage).content,
});

const earlierOf = (envelope: MirrorEnvelope): MirrorEnvelope[] =>
  ((envelope.update as EntityMessage).earlier ?? []).map(({ sequence, update }) => ({
    ...envelope,
    sequence,
    update,
  }));

/** Writes the updates of one object and notifies the kind. */
async function writeStatus<T extends Cacheable>(
  { cache, projection, writer }: EntityMirrorOptions<T>,
  updates: readonly MirrorEnvelope[],
  project: (object: T, updates: readonly MirrorEnvelope[]) => object | undefined,
  how?: { confirm: true },
): Promise<void> {
  const [first] = updates;
  if (first === undefined) return;
  const result = await writer.status(cache, first.object, (object) => project(object, updates), how);
  if (result.kind !== 'gone') for (const envelope of updates) projection.written?.(result.object, envelope);
}

/** Merges label or annotation changes. Keys that the workflow may not write are left unchanged. */
function mergeRecordable(
  present: Record<string, string> | undefined,
  changes: Record<string, string | null>,
  { recordable }: Pick<EntityProjection<never>, 'recordable'>,
): Record<string, string> {
  const own = Object.entries(changes).filter(([key]) => recordable(key));
  const gone = new Set(own.flatMap(([key, value]) => (value === null ? [key] : [])));
  const kept = Object.entries(present ?? {}).filter(([key]) => !gone.has(key));
  const set = own.flatMap(([key, value]): [string, string][] => (value === null ? [] : [[key, value]]));
  return Object.fromEntries([...kept, ...set]);
}

function createCallerVerifier<T extends Cacheable>(
  options: Pick<EntityMirrorOptions<T>, 'cache' | 'caller' | 'kind' | 'kube' | 'verify' | 'workflows'>,
): (envelope: MirrorEnvelope) => Promise<void> {
  const { cache, kind, workflows } = options;
  const firstRunOf = createFirstRunIdResolver(workflows);

  async function objectOf({ namespace, name, uid }: MirrorEnvelope['object']): Promise<T | undefined> {
    const cached = cache.get(namespace, name);
    if (cached?.metadata.uid === uid) return cached;
    const { apiVersion } = cache;
    const live = await options.kube.get<T>({ apiVersion, kind: cache.kind, namespace, name });
    return live?.metadata.uid === uid ? live : undefined;
  }

  return async (envelope) => {
    const entity = isObject(envelope.update) ? (envelope.update as Partial<EntityMessage>).entity : undefined;
    const reject = (why: string): never => {
      throw ApplicationFailure.nonRetryable(`${envelope.kind} ${envelope.object.name}: ${why}`, 'NotSealed');
    };
    if (!isObject(entity)) return reject('the update does not identify its workflow');
    const checked = await options.verify('entity', sealedEntity(entity), entity.seal);
    if (checked.kind === 'unknownKey')
      throw ApplicationFailure.retryable(`seal key "${checked.keyId}" is not loaded yet`, 'SealKeyUnknown');
    const { object, epoch } = envelope;
    const isOwn =
      entity.kind === envelope.kind &&
      entity.uid === object.uid &&
      entity.name === object.name &&
      entity.namespace === object.namespace &&
      entity.epoch === epoch;
    if (checked.kind !== 'sealed' || !isOwn) return reject('the seal is invalid');
    const callerRun = options.caller();
    if (callerRun?.workflowId !== entity.workflowId)
      return reject(`"${callerRun?.workflowId ?? ''}" is not the workflow that the seal names`);
    const found = await objectOf(object);
    // Nothing is written to a deleted object, so the caller needs no further checks.
    if (found === undefined) return;
    const { recorded } = kind.view(found);
    if (recorded === undefined || recorded.epoch < epoch)
      throw new NotRecordedError(`epoch ${epoch} of ${object.namespace}/${object.name} is not recorded yet`);
    // The caller's updates would be dropped, and its work is no longer wanted.
    if (recorded.epoch > epoch)
      return reject(`epoch ${epoch} has been superseded by epoch ${recorded.epoch}`);
    if ((await firstRunOf(callerRun)) !== recorded.firstRunId)
      reject(`run ${callerRun.runId} does not descend from the run that the bridge started`);
  };
}
