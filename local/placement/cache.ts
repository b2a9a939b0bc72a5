import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';

/** An informer-style cache of the objects of one kind. */
export interface SimCache<T extends KubeObject = KubeObject> {
  get(namespace: string | undefined, name: string): T | undefined;
  list(): T[];
  /** Lists and watches until the signal aborts. */
  run(signal: AbortSignal): Promise<void>;
}

export interface SimCacheOptions {
  kube: KubeClient;
  apiVersion: string;
  kind: string;
  namespace?: string;
  labelSelector?: string;
  /** Called with `namespace/name` for each listed object and each watch event. */
  onKey: (key: string) => void;
  log: (line: string) => void;
  /** While this link is cut, the cache receives no updates. */
  link?: HubLink;
}

/** The simulated network link between an agent and the hub. */
export interface HubLink {
  readonly cut: boolean;
  /** Registers a listener that is called when the link is cut. */
  onCut(listener: () => void): () => void;
}

const RETRY_MS = 500;

/** Creates a cache. Like any informer, it learns of changes made while it was disconnected only after it reconnects. */
export function createSimCache<T extends KubeObject = KubeObject>(options: SimCacheOptions): SimCache<T> {
  const { apiVersion, kind, log, link } = options;
  const objects = new Map<string, T>();
  return {
    get: (namespace, name) => objects.get(keyOf({ name, ...(namespace !== undefined && { namespace }) })),
    list: () => [...objects.values()],
    async run(signal) {
      while (!signal.aborted) {
        if (link?.cut !== true) {
          const ended = new AbortController();
          const stop = (): void => ended.abort();
          signal.addEventListener('abort', stop, { once: true });
          const unlisten = link?.onCut(stop);
          try {
            await listAndWatch(options, objects, ended.signal);
          } catch (error) {
            const isOver = ended.signal.aborted || (error instanceof KubeError && error.code === 410);
            if (!isOver) log(`${kind} (${apiVersion}): ${errorMessage(error)}; retrying`);
          } finally {
            signal.removeEventListener('abort', stop);
            unlisten?.();
          }
        }
        await sleepUnlessAborted(RETRY_MS, signal);
      }
    },
  };
}

async function listAndWatch<T extends KubeObject>(
  { kube, apiVersion, kind, namespace, labelSelector, onKey }: SimCacheOptions,
  objects: Map<string, T>,
  signal: AbortSignal,
): Promise<void> {
  const selection = {
    ...(namespace !== undefined && { namespace }),
    ...(labelSelector !== undefined && { labelSelector }),
    signal,
  };
  const list = await kube.list<T>({ apiVersion, kind }, selection);
  const before = new Set(objects.keys());
  objects.clear();
  for (const item of list.items) {
    const key = keyOf(item.metadata);
    // List items have no apiVersion or kind.
    objects.set(key, { ...item, apiVersion, kind });
    before.add(key);
  }
  for (const key of before) onKey(key);
  const watch = { ...selection, resourceVersion: list.metadata.resourceVersion, timeoutSeconds: 3600 };
  for await (const event of kube.watch<T>({ apiVersion, kind }, watch)) {
    if (event.type === 'BOOKMARK') continue;
    const key = keyOf(event.object.metadata);
    if (event.type === 'DELETED') objects.delete(key);
    else objects.set(key, event.object);
    onKey(key);
  }
}

const keyOf = ({ namespace, name }: { namespace?: string; name: string }): string =>
  namespace === undefined ? `/${name}` : `${namespace}/${name}`;

export function splitCacheKey(key: string): { namespace?: string; name: string } {
  const slash = key.indexOf('/');
  const name = key.slice(slash + 1);
  return slash === 0 ? { name } : { namespace: key.slice(0, slash), name };
}
