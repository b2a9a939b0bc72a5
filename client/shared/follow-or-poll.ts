import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { isRetryable, KubeError } from '../../kube/error.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import { followObject, type FollowedObjectEvent } from './follow.js';

const POLL_MS = 500;

/** Like {@link followObject}, but polls if the user has only the verb `get`. A poll may repeat a state. */
export async function* followOrPollObject<T extends { metadata: { uid?: string; resourceVersion?: string } }>(
  kube: KubeClient,
  key: Parameters<typeof followObject>[1],
  signal: AbortSignal,
): AsyncGenerator<FollowedObjectEvent<T>, void, void> {
  try {
    yield* followObject<T>(kube, key, signal);
    return;
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 403) throw error;
  }
  const { type, namespace, name, uid } = key;
  while (!signal.aborted) {
    try {
      const object = await kube.get<T>({ ...type, namespace, name });
      if (object === undefined || (uid ?? object.metadata.uid) !== object.metadata.uid)
        return yield { kind: 'deleted' };
      yield { kind: 'state', object };
    } catch (error) {
      if (!isRetryable(error)) throw error;
      yield { kind: 'unreachable', message: errorMessage(error) };
    }
    await sleepUnlessAborted(POLL_MS, signal);
  }
}
