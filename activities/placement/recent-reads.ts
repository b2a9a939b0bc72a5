/** What all placements of a hub read again and again, kept for a moment (P3.9). */
import { LRUCache } from 'lru-cache';

/** No longer than the first poll of a wait, and well below the time in which a Lease runs out. */
const KEPT_MS = 2000;
const MAX_KEPT = 1000;

/** One read of an object. */
export interface Read<T> {
  key: string;
  read: () => Promise<T>;
  /** Whether an answer may be kept: not one that holds a plan up, nor a fence that a plan relies on. */
  isUsual: (answer: T) => boolean;
  /** Whether a kept answer will do. */
  mayRecall: boolean;
}

/** Reads an object, or recalls it. All who get an answer get the same value, and must not change it. */
export type RecentRead = <T>(read: Read<T>) => Promise<T>;

/** Makes the memory. An answer is as old as its question. */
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
