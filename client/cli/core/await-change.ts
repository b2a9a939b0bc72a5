import type { KubeClient } from '../../../kube/client.js';
import type { ObjectKey } from '../../../kube/object.js';
import { followObject } from '../../shared/follow.js';

/** A request can leave the object as it was, for example a retry that fails in the same way. */
const MAX_WAIT_MS = 15_000;

/**
 * Waits until status shows the effect of an accepted request. A watch that started earlier would report the state that
 * the request has just answered as its result.
 */
export async function awaitStatusChange<T extends { metadata: { uid?: string; resourceVersion?: string } }>(
  kube: KubeClient,
  { apiVersion, kind, namespace, name }: ObjectKey,
  hasChanged: (object: T) => boolean,
): Promise<void> {
  const key = { type: { apiVersion, kind }, namespace, name };
  for await (const event of followObject<T>(kube, key, AbortSignal.timeout(MAX_WAIT_MS)))
    if (event.kind === 'state' && hasChanged(event.object)) return;
}
