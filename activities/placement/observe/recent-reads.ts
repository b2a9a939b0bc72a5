/** A short-lived cache of the objects that all placements on a hub read repeatedly (P3.9). */
import { LRUCache } from 'lru-cache';

/** No longer than the first poll interval of a wait, and well below the Lease duration. */
const TTL_MS = 2000;
const MAX_ENTRIES = 1000;

export interface CacheableRead<T> {
  key: string;
  read: () => Promise<T>;
  /** Whether a result may be cached. A result that blocks a plan, or a fence that a plan relies on, may not. */
  isCacheable: (value: T) => boolean;
  /** Whether a cached result is acceptable. */
  mayRecall: boolean;
}

/** Reads an object or returns it from the cache. Callers share the returned value and must not modify it. */
export type RecentRead = <T>(read: CacheableRead<T>) => Promise<T>;

/** Creates the cache. An entry's age is measured from the start of its read. */
export function createRecentReads(now: () => number = () => performance.now()): RecentRead {
  const cache = new LRUCache<string, { value: unknown; requestedAt: number }>({ max: MAX_ENTRIES });
  return async <T>({ key, read, isCacheable, mayRecall }: CacheableRead<T>) => {
    const requestedAt = now();
    const last = cache.get(key);
    if (mayRecall && last !== undefined && requestedAt - last.requestedAt < TTL_MS) return last.value as T;
    const value = await read();
    if (isCacheable(value)) cache.set(key, { value, requestedAt });
    else cache.delete(key);
    return value;
  };
}
