/** Content-addressed ControllerRevisions. Each is written once and afterward only marked as used. */
import { isDeepStrictEqual } from 'node:util';
import { keyOf } from '../../../kube/client.js';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists, isNotFound, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { OnWrite } from '../../core/status/writer.js';

/** The type of the objects that store snapshots. */
export const REVISION_TYPE = { apiVersion: 'apps/v1', kind: 'ControllerRevision' } as const;

/** A ControllerRevision. The API server treats its `data` as immutable. */
export type Revision = KubeObject & { data?: unknown };

export interface RevisionWrites {
  kube: KubeClient;
  onWrite: OnWrite;
}

const MAX_ATTEMPTS = 3;

/**
 * Creates a revision or, if it exists, marks it as used by copying the new annotations to it. Idempotent.
 *
 * @throws Error if the revision is deleted again after every attempt
 */
export async function ensureRevision(writes: RevisionWrites, revision: Revision): Promise<void> {
  // The name contains the digest, so an existing revision has the same content and was written for another run. The
  // sweep, or the garbage collection of an earlier release's revision, can delete it between the two steps.
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
    if ((await create(writes, revision)) || (await markUsed(writes, revision)) === 'kept') return;
  }
  throw new Error(
    `ControllerRevision ${revision.metadata.name} was deleted again after every attempt to store it`,
  );
}

/** @returns false if a revision with this name exists */
async function create(writes: RevisionWrites, revision: Revision): Promise<boolean> {
  try {
    await withWriteMetrics(writes, 'create', () => writes.kube.create(revision));
    return true;
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return false;
  }
}

/**
 * Marks a stored revision as used now. Also removes the owner references that earlier releases set, so that it is not
 * garbage-collected while a new execution references it. A merge patch leaves the stored bytes of `data` unchanged. A
 * strategic merge patch would reserialize them in a different order, which the API server rejects as a change.
 *
 * @returns `kept` if the revision exists with the expected content; `gone` if it does not exist or was deleted so that
 *   it can be recreated
 */
async function markUsed(writes: RevisionWrites, revision: Revision): Promise<'kept' | 'gone'> {
  const { kube } = writes;
  const { annotations } = revision.metadata;
  try {
    const kept = await withWriteMetrics(writes, 'patch', () =>
      kube.patch<Revision>(
        keyOf(revision),
        { metadata: { annotations, ownerReferences: null } },
        { kind: 'merge' },
      ),
    );
    if (isDeepStrictEqual(kept.data, revision.data)) return 'kept';
  } catch (error) {
    if (isNotFound(error)) return 'gone';
    // Another writer stored it in a form that any patch would change.
    if (!(error instanceof KubeError) || error.reason !== 'Invalid') throw error;
  }
  const found = await kube.get(keyOf(revision));
  const { uid, resourceVersion } = found?.metadata ?? {};
  if (uid === undefined || resourceVersion === undefined) return 'gone';
  await withWriteMetrics(writes, 'delete', () =>
    kube.delete(keyOf(revision), { uid, resourceVersion, propagationPolicy: 'Background' }),
  );
  return 'gone';
}

/** Reports the result of a request to the metrics. */
async function withWriteMetrics<T>(
  { onWrite }: RevisionWrites,
  verb: 'create' | 'patch' | 'delete',
  request: () => Promise<T>,
): Promise<T> {
  try {
    const done = await request();
    onWrite({ kind: REVISION_TYPE.kind, verb, result: 'ok' });
    return done;
  } catch (error) {
    onWrite({ kind: REVISION_TYPE.kind, verb, result: isAlreadyExists(error) ? 'conflict' : 'error' });
    throw error;
  }
}
