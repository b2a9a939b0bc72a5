import { KubeError, isConflict, isNotFound } from '../../../kube/error.js';
import type { KubeClient } from '../../../kube/client.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { diffFields } from '../../../api/core/documents/json-diff.js';
import type { PatchOperation } from '../../../api/core/documents/json-diff.js';
import type { Log } from '../log.js';
import type { ObjectRef } from '../object-ref.js';

/** Computes an object's status. Must be pure, because it is called again after a conflict. */
export type StatusProjection<T> = (object: T) => object | undefined;

export type WriteResult<T> =
  | { kind: 'written' | 'unchanged'; object: T }
  /** The object no longer exists, or was replaced by one with the same name. */
  | { kind: 'gone' };

/** Writes objects with optimistic concurrency on their resourceVersion. */
export interface StatusWriter {
  /**
   * Updates the status to the projection's result. Reads from the cache, patches only the differences, and rereads from
   * the API server if the cache was stale. A newer status is never overwritten unseen.
   *
   * @param options.smaller builds a fallback status that is always accepted, for when a write is rejected as too large
   *   or invalid
   * @param options.live reads from the API server instead of the cache
   * @param options.confirm rereads from the API server if the cache suggests that there is nothing to write; use it for
   *   writes that later steps depend on
   */
  status<T extends Cacheable>(
    informer: Informer<T>,
    ref: ObjectRef,
    project: StatusProjection<T>,
    options?: { smaller?: (status: object) => object; live?: boolean; confirm?: boolean },
  ): Promise<WriteResult<T>>;
  /** Writes metadata in the same way: labels, annotations, finalizers. */
  metadata<T extends Cacheable>(
    informer: Informer<T>,
    ref: ObjectRef,
    project: (object: T) => MetadataFields | undefined,
    options?: {
      /** The full object as the caller has just read or written it. The first attempt uses it instead of the cache. */
      known?: T;
    },
  ): Promise<WriteResult<T>>;
}

/** Fields of metadata that a bridge writes. */
export interface MetadataFields {
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  finalizers?: string[];
}

/** A projection for `metadata` that removes finalizers. It writes nothing if the object has none of them. */
export function withoutFinalizers(
  ...names: (string | undefined)[]
): (object: Cacheable) => MetadataFields | undefined {
  return ({ metadata: { finalizers = [] } }) => {
    const kept = finalizers.filter((name) => !names.includes(name));
    return kept.length === finalizers.length ? undefined : { finalizers: kept };
  };
}

/** Called with the result of every write request, for the metrics. */
export type OnWrite = (write: {
  kind: string;
  verb: 'create' | 'patch' | 'delete';
  result: 'ok' | 'conflict' | 'error';
}) => void;

const ATTEMPTS = 8;

export function createStatusWriter(kube: KubeClient, onWrite: OnWrite, log: Pick<Log, 'warn'>): StatusWriter {
  return {
    status: (informer, ref, project, options = {}) =>
      write(
        { kube, onWrite, log, informer, ref },
        (object, isReduced) => statusChanges(object, project, isReduced ? options.smaller : undefined),
        {
          subresource: 'status',
          live: options.live === true,
          confirm: options.confirm === true,
          canReduce: options.smaller !== undefined,
        },
      ),
    metadata: (informer, ref, project, options) =>
      write(
        { kube, onWrite, log, informer, ref },
        (object) => {
          const fields = project(object);
          return fields && diffFields('/metadata', pick(object, fields), fields);
        },
        { ...(options?.known !== undefined && { known: options.known }) },
      ),
  };
}

interface Target<T extends Cacheable> {
  kube: KubeClient;
  onWrite: OnWrite;
  log: Pick<Log, 'warn'>;
  informer: Informer<T>;
  ref: ObjectRef;
}

/** @param build computes the patch; `isReduced` is true after a patch was rejected as too large or invalid */
async function write<T extends Cacheable>(
  target: Target<T>,
  build: (object: T, isReduced: boolean) => PatchOperation[] | undefined,
  options: { subresource?: 'status'; live?: boolean; confirm?: boolean; canReduce?: boolean; known?: T },
): Promise<WriteResult<T>> {
  const {
    onWrite,
    informer: { kind },
  } = target;
  let isLive = options.live === true;
  let isReduced = false;
  for (let attempt = 1; ; attempt += 1) {
    const current = await read(target, { isLive, known: options.known });
    if (current === undefined) return { kind: 'gone' };
    const { object, isCached } = current;
    const changes = build(object, isReduced);
    if (changes === undefined || changes.length === 0) {
      if (!isCached || options.confirm !== true) return { kind: 'unchanged', object };
      isLive = true;
      continue;
    }
    try {
      const written = await patch(target, object, changes, options.subresource);
      onWrite({ kind, verb: 'patch', result: 'ok' });
      target.informer.learn(written);
      return { kind: 'written', object: written };
    } catch (error) {
      onWrite({ kind, verb: 'patch', result: isConflict(error) ? 'conflict' : 'error' });
      if (isNotFound(error)) return { kind: 'gone' };
      if (isConflict(error) && attempt < ATTEMPTS) {
        isLive = true;
      } else if (isTooLargeOrInvalid(error) && options.canReduce === true && !isReduced) {
        target.log.warn(
          { err: error, kind, object: target.ref },
          'status was rejected; writing a smaller one',
        );
        isReduced = true;
      } else {
        throw error;
      }
    }
  }
}

/** Reads the object from the cache or, failing that, from the API server. Undefined if it no longer exists. */
async function read<T extends Cacheable>(
  { kube, informer, ref }: Target<T>,
  { isLive, known }: { isLive: boolean; known: T | undefined },
): Promise<{ object: T; isCached: boolean } | undefined> {
  const cached = isLive ? undefined : (known ?? informer.get(ref.namespace, ref.name));
  // A stub omits parts of the stored object, so a patch computed from it would remove them.
  if (cached !== undefined && cached.stub === undefined && cached.metadata.uid === ref.uid) {
    return { object: cached, isCached: true };
  }
  const object = await kube.get<T>(objectKey(informer, ref));
  if (object === undefined || object.metadata.uid !== ref.uid) return undefined;
  informer.learn(object);
  return { object, isCached: false };
}

/**
 * Replacing the resourceVersion makes the server compare it and return Conflict on a mismatch, unlike a `test`
 * operation.
 */
function patch<T extends Cacheable>(
  { kube, informer, ref }: Target<T>,
  { metadata: { resourceVersion } }: T,
  changes: readonly PatchOperation[],
  subresource: 'status' | undefined,
): Promise<T> {
  const precondition = { op: 'replace', path: '/metadata/resourceVersion', value: resourceVersion } as const;
  return kube.patch<T>(objectKey(informer, ref), [precondition, ...changes], {
    kind: 'json',
    ...(subresource !== undefined && { subresource }),
  });
}

const objectKey = (
  { apiVersion, kind }: Pick<Informer, 'apiVersion' | 'kind'>,
  { namespace, name }: ObjectRef,
): Parameters<KubeClient['get']>[0] => ({
  apiVersion,
  kind,
  ...(namespace !== undefined && { namespace }),
  name,
});

function statusChanges<T extends Cacheable>(
  object: T,
  project: StatusProjection<T>,
  smaller: ((status: object) => object) | undefined,
): PatchOperation[] | undefined {
  const projected = project(object);
  if (projected === undefined) return undefined;
  const next = smaller === undefined ? projected : smaller(projected);
  const status = object.status;
  return status === undefined
    ? [{ op: 'add', path: '/status', value: next }]
    : diffFields('/status', status, next);
}

function pick({ metadata }: Cacheable, fields: MetadataFields): MetadataFields {
  const { labels, annotations, finalizers } = metadata;
  return {
    ...(fields.labels !== undefined && { labels }),
    ...(fields.annotations !== undefined && { annotations }),
    ...(fields.finalizers !== undefined && { finalizers }),
  };
}

/** Whether a write was rejected as too large or as violating the schema. */
const isTooLargeOrInvalid = (error: unknown): boolean =>
  error instanceof KubeError &&
  (error.code === 413 ||
    error.code === 422 ||
    // Exceeding etcd's size limit is reported as an internal error.
    /request is too large|too large/i.test(error.message));
