import { LRUCache } from 'lru-cache';
import { MAX_EVENT_BYTES } from './channel.js';

/** Joins events that Global Hub's agents cut into several records: `extsize` is the whole length, `extoffset` where a part ends. */
export interface Assembler {
  /** @returns the whole data once it is there */
  add(key: string, part: { size: number; end: number; data: Buffer }): Buffer | 'incomplete' | 'invalid';
  /** Whether an event is half there. */
  isWaiting(): boolean;
}

/** Parts whose rest never comes are forgotten. */
const KEPT = { max: 16, ttl: 60_000 };

/** An assembler that holds nothing yet. Parts come in order, since they have one key; they may come twice. */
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
