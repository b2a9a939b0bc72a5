import { formatDuration } from '../../../api/core/duration.js';
import type { KubeClient } from '../../../kube/client.js';
import { isConflict } from '../../../kube/error.js';
import { describeKey } from '../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { timeLeftToWait, waitUntilGone } from './object-wait.js';
import { getObjectIfServed, toServedKey } from './objects.js';

export type Deletion =
  | { kind: 'deleted' }
  /** The object did not exist, or a different object now has its name. */
  | { kind: 'absent'; replacedBy?: KubeObject }
  /** `final` is true once the full finalizer timeout has expired. */
  | { kind: 'terminating'; message: string; final: boolean };

export interface DeletionOptions {
  signal: AbortSignal;
  /** Timeout when waiting for finalizers, measured from the object's deletionTimestamp. */
  finalizerWaitMs: number;
  /** Replaces the object's own grace period, even if it is already terminating. */
  gracePeriodSeconds?: number | undefined;
  /** When to stop waiting, in Unix milliseconds. */
  deadline: number;
  /** Deletes only this version. If the object has changed, the call throws a conflict. */
  resourceVersion?: string | undefined;
  /** Called just before the object is deleted. */
  beforeEffect: () => void;
}

/**
 * Deletes an object and waits until it is gone. If a UID is given, a newer object with the same name is left alone.
 * NotFound counts as success. Uses background propagation, because the API's default for Jobs would orphan their pods.
 */
export async function deleteObject(
  kube: KubeClient,
  object: { key: ObjectKey; uid?: string | undefined },
  options: DeletionOptions,
): Promise<Deletion> {
  const { signal, gracePeriodSeconds } = options;
  const found = await getObjectIfServed(kube, object.key, signal);
  if (found === undefined) return { kind: 'absent' };
  const key = toServedKey(object.key, found);
  const uid = object.uid ?? found.metadata.uid ?? '';
  if (found.metadata.uid !== uid) return { kind: 'absent', replacedBy: found };

  let since = Date.parse(found.metadata.deletionTimestamp ?? '');
  if (Number.isNaN(since) || gracePeriodSeconds !== undefined) {
    options.beforeEffect();
    since = kube.now();
    try {
      const existed = await kube.delete(key, {
        uid,
        resourceVersion: options.resourceVersion,
        propagationPolicy: 'Background',
        gracePeriodSeconds,
        signal,
      });
      if (!existed) return { kind: 'deleted' };
    } catch (error) {
      // The UID no longer matched: another client recreated the object between the two calls.
      const now = isConflict(error) ? await kube.get(key, { signal }) : undefined;
      if (!isConflict(error) || now?.metadata.uid === uid) throw error;
      return { kind: 'absent', ...(now !== undefined && { replacedBy: now }) };
    }
  }
  // The server set the deletion timestamp, so elapsed time is measured with the server's clock.
  const waitedMs = (): number => kube.now() - since;
  const timeoutMs = Math.min(options.finalizerWaitMs - waitedMs(), timeLeftToWait(options));
  const result = await waitUntilGone(kube, { key, uid }, { signal, timeoutMs });
  if (result.gone) return { kind: 'deleted' };
  const waited = waitedMs();
  return {
    kind: 'terminating',
    message: describeTerminating(key, result.left, waited),
    final: waited >= options.finalizerWaitMs,
  };
}

function describeTerminating(key: ObjectKey, left: KubeObject, waitedMs: number): string {
  const finalizers = left.metadata.finalizers ?? [];
  const why =
    finalizers.length === 0
      ? 'waiting for its grace period or its dependents'
      : `finalizers: ${finalizers.join(', ')}`;
  return `the deletion of ${describeKey(key)} was accepted, but after ${formatDuration(waitedMs)} it is still Terminating, ${why}; check that the responsible controller is running, then retry the action`;
}

/** The message for an object that has taken the name of a deleted one. */
export function replacedMessage(key: ObjectKey, by: KubeObject): string {
  return `${describeKey(key)} was recreated by another client at ${by.metadata.creationTimestamp ?? 'an unknown time'} (uid ${by.metadata.uid ?? 'unknown'}) and is left alone`;
}
