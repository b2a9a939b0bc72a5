import { LRUCache } from 'lru-cache';
import { MAX_EVENT_BYTES } from './channel.js';

/**
 * Reassembles events that Global Hub's agents split into several records. `extsize` is the total length, and
 * `extoffset` is where a chunk ends.
 */
export interface ChunkAssembler {
  /** @returns the complete data once every chunk has arrived */
  add(key: string, part: { size: number; end: number; data: Buffer }): Buffer | 'incomplete' | 'invalid';
  /** Whether any event is only partly received. */
  isWaiting(): boolean;
}

/** Partial events that are never completed are evicted. */
const PARTIAL_EVENT_LIMITS = { max: 16, ttl: 60_000 };

/** Creates an empty assembler. Chunks arrive in order, because they share a key, but may arrive twice. */
export function createChunkAssembler(): ChunkAssembler {
  const partial = new LRUCache<string, Buffer>(PARTIAL_EVENT_LIMITS);
  return {
    add(key, { size, end, data }) {
      const before = partial.get(key) ?? Buffer.alloc(0);
      if (end <= before.length) return 'incomplete';
      partial.delete(key);
      if (!(size <= MAX_EVENT_BYTES && end <= size && end === before.length + data.length)) return 'invalid';
      const joined = Buffer.concat([before, data]);
      if (end === size) return joined;
      partial.set(key, joined);
      return 'incomplete';
    },
    isWaiting: () => [...partial.keys()].length > 0,
  };
}
