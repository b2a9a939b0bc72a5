import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { watchObjectsUntil } from './observe.js';

/** An attempt stops waiting this long before its deadline, so that it can still report what happened. */
const MARGIN_MS = 1500;

export const timeLeftToWait = ({ deadline }: { deadline: number }): number =>
  deadline - MARGIN_MS - Date.now();

/** The result of waiting for an object to be deleted. */
export type DeletionWaitResult = { gone: true } | { gone: false; left: KubeObject };

/**
 * Waits until the object with this UID is gone. A different object with the same name is ignored.
 *
 * @throws the signal's reason if it is aborted
 */
export async function waitUntilGone(
  kube: KubeClient,
  object: { key: ObjectKey; uid: string },
  options: { signal: AbortSignal; timeoutMs: number },
): Promise<DeletionWaitResult> {
  const { key, uid } = object;
  let left: KubeObject | undefined;
  const gone = await watchObjectsUntil(
    kube,
    { object: { apiVersion: key.apiVersion, kind: key.kind, namespace: key.namespace, name: key.name } },
    (state) => {
      left = state.object.find((found) => found.metadata.uid === uid);
      return left === undefined ? true : undefined;
    },
    options,
  );
  if (gone === true) return { gone: true };
  // The timeout may have expired before the first response.
  left ??= await kube.get(key, { signal: options.signal });
  return left?.metadata.uid === uid ? { gone: false, left } : { gone: true };
}
