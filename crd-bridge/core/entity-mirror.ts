import { ApplicationFailure } from '@temporalio/common';
import { isObject } from '../../api/core/json.js';
import type { Sealer } from '../../api/core/seal.js';
import type { Workflows } from '../../client/runs/workflows.js';
import type { Cacheable, Informer } from '../../kube/informer.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';
import type { EntitySaid, RecordUpdate } from '../../workflows/core/contract-entity.js';
import { sealedEntity } from '../../workflows/core/sealed-entity.js';
import { createBatches } from './batches.js';
import type { EntityKind } from './entity.js';
import type { MirrorRow } from './mirror-endpoint.js';
import type { Services } from './services.js';
import { createFirstRuns } from '../../runtime/first-runs.js';

/** Defines how a kind merges updates into its status. */
export interface EntityProjection<T extends Cacheable> {
  /** Merges an update into the status. Pure. Returns undefined if nothing changes. */
  merge(object: T, update: unknown): object | undefined;
  /** The position of the latest update from this source that the status reflects. */
  mark(object: T, speaker: string): Mark | undefined;
  /** Returns the status with that position recorded. Pure. */
  withMark(status: object, speaker: string, mark: Mark): object;
  /** Whether the workflow may write this label or annotation. */
  recordable(key: string): boolean;
  /** Throws a retryable error while writes are not allowed. */
  admit?(): void;
  /**
   * Called once an update is in the status, to emit its Events. It is called again if the activity's response is lost.
   */
  written?(object: T, said: MirrorEnvelope): void;
}

/** The position of an update among the updates from one source. */
export interface Mark {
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
): Omit<MirrorRow, 'heard'> {
  const { cache, kind, projection, mutex, writer } = options;
  const vouch = createEntityVouching(options);
  const keyOf = ({ object }: MirrorEnvelope): string => `${cache.kind} ${object.namespace}/${object.name}`;

  /** Drops updates from an older epoch, updates already in the status, and all updates once the entity has ended. */
  function isOutdated(object: T, { epoch, speaker, sequence }: MirrorEnvelope): boolean {
    const { recorded, over } = kind.view(object);
    if (over || (recorded?.epoch ?? 0) > epoch) return true;
    const mark = projection.mark(object, speaker);
    return mark !== undefined && (mark.epoch > epoch || (mark.epoch === epoch && mark.sequence >= sequence));
  }

  /** Merges the updates that are not outdated into the status. */
  function project(object: T, updates: readonly MirrorEnvelope[]): object | undefined {
    let current = object;
    for (const said of updates) {
      if (isOutdated(current, said)) continue;
      const { epoch, speaker, sequence, update } = said;
      const status = projection.merge(current, update) ?? current.status ?? {};
      current = { ...current, status: projection.withMark(status, speaker, { epoch, sequence }) };
    }
    return current === object ? undefined : current.status;
  }

  const batch = createBatches<MirrorEnvelope>({
    mutex,
    write: (updates) => writeStatus(options, updates, project),
  });
  const inOrder = async (updates: readonly MirrorEnvelope[]): Promise<void> => {
    for (const said of updates) await batch(keyOf(said), said);
  };

  return {
    kind: cache.kind,
    vouch: (said) => vouch(said).then(() => projection.admit?.()),
    mirror: (said) => inOrder([...earlierOf(said), contentOf(said)]),
    async record(said) {
      await inOrder(earlierOf(said));
      const { labels, annotations, status } = contentOf(said).update as RecordUpdate;
      await mutex.run(keyOf(said), async () => {
        if (labels !== undefined || annotations !== undefined) {
          await writer.metadata(cache, said.object, (object) => {
            if (isOutdated(object, said)) return undefined;
            const { metadata } = object;
            return {
              ...(labels !== undefined && { labels: laid(metadata.labels, labels, projection) }),
              ...(annotations !== undefined && {
                annotations: laid(metadata.annotations, annotations, projection),
              }),
            };
          });
        }
        if (status === undefined) return;
        await writeStatus(options, [{ ...said, update: status }], project, { confirm: true });
      });
    },
    release: (said) =>
      mutex.run(keyOf(said), async () => {
        await writer.metadata(cache, said.object, (object) => {
          const finalizers = object.metadata.finalizers ?? [];
          const { deleting, recorded } = kind.view(object);
          // A later epoch may have taken over the object without having retired it yet.
          if (!deleting || (recorded?.epoch ?? 0) !== said.epoch) return undefined;
          return { finalizers: finalizers.filter((name) => name !== kind.finalizer) };
        });
      }),
  };
}

const contentOf = (said: MirrorEnvelope): MirrorEnvelope => ({
  ...said,
  update: (said.update as EntitySaid).content,
});

const earlierOf = (said: MirrorEnvelope): MirrorEnvelope[] =>
  ((said.update as EntitySaid).earlier ?? []).map(({ sequence, update }) => ({ ...said, sequence, update }));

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
  if (result.kind !== 'gone') for (const said of updates) projection.written?.(result.object, said);
}

/** Merges label or annotation changes. Keys that the workflow may not write are left unchanged. */
function laid(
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

function createEntityVouching<T extends Cacheable>(
  options: Pick<EntityMirrorOptions<T>, 'cache' | 'caller' | 'kind' | 'kube' | 'verify' | 'workflows'>,
): (said: MirrorEnvelope) => Promise<void> {
  const { cache, kind, workflows } = options;
  const firstRunOf = createFirstRuns(workflows);

  async function objectOf({ namespace, name, uid }: MirrorEnvelope['object']): Promise<T | undefined> {
    const cached = cache.get(namespace, name);
    if (cached?.metadata.uid === uid) return cached;
    const { apiVersion } = cache;
    const live = await options.kube.get<T>({ apiVersion, kind: cache.kind, namespace, name });
    return live?.metadata.uid === uid ? live : undefined;
  }

  return async (said) => {
    const entity = isObject(said.update) ? (said.update as Partial<EntitySaid>).entity : undefined;
    const refuse = (why: string): never => {
      throw ApplicationFailure.nonRetryable(`${said.kind} ${said.object.name}: ${why}`, 'NotSealed');
    };
    if (!isObject(entity)) return refuse('the update does not identify its workflow');
    const checked = await options.verify('entity', sealedEntity(entity), entity.seal);
    if (checked.kind === 'unknownKey')
      throw ApplicationFailure.retryable(`seal key "${checked.keyId}" is not loaded yet`, 'SealKeyUnknown');
    const { object, epoch } = said;
    const isOwn =
      entity.kind === said.kind &&
      entity.uid === object.uid &&
      entity.name === object.name &&
      entity.namespace === object.namespace &&
      entity.epoch === epoch;
    if (checked.kind !== 'sealed' || !isOwn) return refuse('the seal is invalid');
    const asking = options.caller();
    if (asking?.workflowId !== entity.workflowId)
      return refuse(`"${asking?.workflowId ?? ''}" is not the workflow that the seal names`);
    const found = await objectOf(object);
    // Nothing is written to a deleted object, so the caller needs no further checks.
    if (found === undefined) return;
    const { recorded } = kind.view(found);
    if (recorded === undefined || recorded.epoch < epoch)
      throw new NotRecordedError(`epoch ${epoch} of ${object.namespace}/${object.name} is not recorded yet`);
    // The caller's updates would be dropped, and its work is no longer wanted.
    if (recorded.epoch > epoch)
      return refuse(`epoch ${epoch} has been superseded by epoch ${recorded.epoch}`);
    if ((await firstRunOf(asking)) !== recorded.firstRunId)
      refuse(`run ${asking.runId} does not descend from the run that the bridge started`);
  };
}
