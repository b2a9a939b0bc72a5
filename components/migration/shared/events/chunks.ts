import { LRUCache } from 'lru-cache';
import { MAX_EVENT_BYTES } from './channel.js';

/**
 * Reassembles events that Global Hub's agents split into several records. `extsize` is the total length, and
 * `extoffset` is where a chunk ends.
 */
export interface Assembler {
  /** @returns the complete data once every chunk has arrived */
  add(key: string, part: { size: number; end: number; data: Buffer }): Buffer | 'incomplete' | 'invalid';
  /** Whether any event is only partly received. */
  isWaiting(): boolean;
}

/** Partial events that are never completed are evicted. */
const KEPT = { max: 16, ttl: 60_000 };

/** Creates an empty assembler. Chunks arrive in order, because they share a key, but may arrive twice. */
export function createAssembler(): Assembler {
  const begun = new LRUCache<string, Buffer>(KEPT);
  return {
    add(key, { size, end, data }) {
      const before = begun.get(key) ?? Buffer.alloc(0);
      if (end <= before.length) return 'incomplete';
      begun.delete(key);
      if (!(size <= MAX_EVENT_BYTES && end <= size && end === before.length + data.length)) return 'invalid';
      const joined = Buffer.concat([before, data]);
      if (end === size) return joined;
      begun.set(key, joined);
      return 'incomplete';
    },
    isWaiting: () => [...begun.keys()].length > 0,
  };
}
