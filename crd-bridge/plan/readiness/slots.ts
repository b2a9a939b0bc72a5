/** Limits how many evaluations a replica runs at once (O5.4). Keys wait in the order in which they asked. */
export interface EvaluationSlots {
  /** Takes a slot, or keeps the one that the key has. If none is free, the key is enqueued once it has one. */
  acquire(key: string): boolean;
  /** Frees the key's slot, or its place in the line. */
  release(key: string): void;
}

export function createEvaluationSlots(size: number, enqueue: (key: string) => void): EvaluationSlots {
  const taken = new Set<string>();
  const waiting = new Set<string>();
  return {
    acquire(key) {
      if (!taken.has(key)) (taken.size < size ? taken : waiting).add(key);
      return taken.has(key);
    },
    release(key) {
      waiting.delete(key);
      const [next] = waiting;
      if (!taken.delete(key) || next === undefined) return;
      waiting.delete(next);
      taken.add(next);
      enqueue(next);
    },
  };
}
