import { setTimeout as sleep } from 'node:timers/promises';
import { addJitter, clampTimerDelay } from '../runtime/poll.js';
import type { KubeClient, ListOptions } from './client.js';
import { objectStoreKey } from './object-store.js';
import type { Cacheable, ListedVersion, ObjectStore } from './object-store.js';
import { listPages } from './pages.js';

/**
 * A faulty proxy or server can drop a watch event without closing the watch. The cache check therefore periodically
 * lists the names and resource versions of all objects, then reads and reports the objects that the cache missed.
 */
export interface CacheCheck {
  /** Interval between checks, in milliseconds. Jittered by up to 10% to spread out the replicas. */
  everyMs: number;
  /** How long the watch may lag behind the list before an event counts as lost, in milliseconds (default 5,000). */
  graceMs?: number;
  /** Called with the `namespace/name` of the objects whose changes the watch missed. */
  onRepair?: (objects: readonly string[]) => void;
}

export interface CheckedCache<T extends Cacheable> {
  kube: KubeClient;
  type: { apiVersion: string; kind: string };
  /** Selects the objects that the cache holds. */
  selected: Pick<ListOptions, 'labelSelector'>;
  store: ObjectStore<T>;
  /** The latest resource version reported by a list or the watch. */
  latest: () => string | undefined;
  /** Relists all objects. */
  list: (signal: AbortSignal) => Promise<unknown>;
  /** Called when the API server's storage has been rolled back. */
  onStorageRollback: () => void;
}

/** Above this number of missed objects, a full relist is cheaper than individual reads. */
const MAX_READ = 200;
const GRACE_MS = 5000;

/** Periodically compares a cache with the API server until the signal aborts. Never rejects. */
export async function runCacheCheckLoop<T extends Cacheable>(
  cache: CheckedCache<T>,
  options: CacheCheck,
  {
    signal,
    isReady,
    onError,
  }: { signal: AbortSignal; isReady: () => boolean; onError?: ((error: unknown) => void) | undefined },
): Promise<void> {
  while (!signal.aborted) {
    try {
      await sleep(clampTimerDelay(addJitter(options.everyMs)), undefined, { signal });
      if (isReady()) await checkCacheOnce(cache, options, signal);
    } catch (error) {
      if (!signal.aborted) onError?.(error);
    }
  }
}

async function checkCacheOnce<T extends Cacheable>(
  cache: CheckedCache<T>,
  { graceMs = GRACE_MS, onRepair }: CacheCheck,
  signal: AbortSignal,
): Promise<void> {
  const { kube, type, store } = cache;
  const { items, version } = await listVersions(cache, signal);
  // Give in-flight watch events time to arrive.
  await sleep(graceMs, undefined, { signal });
  const { missed, removed, isRolledBack } = store.compare(items, version);
  for (const object of removed) store.remove(object, version);
  if (isRolledBack) cache.onStorageRollback();
  if (isRolledBack || missed.length > MAX_READ) await cache.list(signal);
  else {
    for (const { namespace, name, uid } of missed) {
      const key = { ...type, name, ...(namespace !== undefined && { namespace }) };
      const live = await kube.get<T>(key, { signal });
      // If the object was deleted or replaced after the list, the watch reports that.
      if (live !== undefined && live.metadata.uid === uid) store.set(live);
    }
  }
  const repaired = [...removed.map(({ metadata }) => metadata), ...missed];
  if (repaired.length > 0) onRepair?.(repaired.map(({ namespace, name }) => objectStoreKey(namespace, name)));
}

/**
 * Lists the names and versions of all objects from the API server's watch cache, which must be at least as recent as
 * this cache.
 */
async function listVersions<T extends Cacheable>(
  { kube, type, selected, latest }: CheckedCache<T>,
  signal: AbortSignal,
): Promise<{ items: ListedVersion[]; version: string }> {
  const items: ListedVersion[] = [];
  let version = '';
  const from = latest();
  const since =
    from === undefined ? {} : { resourceVersion: from, resourceVersionMatch: 'NotOlderThan' as const };
  const options = { ...selected, ...since, metadataOnly: true, signal };
  for await (const page of listPages<T>(kube, type, options)) {
    for (const { metadata } of page.items) {
      const { namespace, name, uid, resourceVersion } = metadata;
      items.push({ namespace, name, uid, resourceVersion });
    }
    version = page.metadata.resourceVersion;
  }
  return { items, version };
}
