/** A short-lived cache of the objects that all placements on a hub read repeatedly (P3.9). */
import { LRUCache } from 'lru-cache';

/** No longer than the first poll interval of a wait, and well below the Lease duration. */
const KEPT_MS = 2000;
const MAX_KEPT = 1000;

export interface Read<T> {
  key: string;
  read: () => Promise<T>;
  /** Whether a result may be cached. A result that blocks a plan, or a fence that a plan relies on, may not. */
  isUsual: (answer: T) => boolean;
  /** Whether a cached result is acceptable. */
  mayRecall: boolean;
}

/** Reads an object or returns it from the cache. Callers share the returned value and must not modify it. */
export type RecentRead = <T>(read: Read<T>) => Promise<T>;

/** Creates the cache. An entry's age is measured from the start of its read. */
export function createRecentReads(now: () => number = () => performance.now()): RecentRead {
  const kept = new LRUCache<string, { answer: unknown; askedAt: number }>({ max: MAX_KEPT });
  return async <T>({ key, read, isUsual, mayRecall }: Read<T>) => {
    const askedAt = now();
    const last = kept.get(key);
    if (mayRecall && last !== undefined && askedAt - last.askedAt < KEPT_MS) return last.answer as T;
    const answer = await read();
    if (isUsual(answer)) kept.set(key, { answer, askedAt });
    else kept.delete(key);
    return answer;
  };
}
