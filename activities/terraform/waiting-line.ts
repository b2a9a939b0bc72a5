/** The line of operations that wait for room on a host: the one that has waited longest goes first (T2.5). */
import { setTimeout as sleep } from 'node:timers/promises';

/** How an operation waits. */
export interface Patience {
  /** When it first asked any host, in milliseconds since the epoch. */
  since: number;
  /** How long it stays in this line. */
  waitMs: number;
  signal?: AbortSignal;
}

/** Repeats an attempt, whenever nobody is ahead, until it finds room or the time is over. */
export type WaitInLine = <T>(patience: Patience, attempt: () => Promise<T | 'full'>) => Promise<T | 'full'>;

const LOOK_MS = 200;

/** An empty line. */
export function createWaitingLine(): WaitInLine {
  const waiting = new Set<Patience>();
  return async (patience, attempt) => {
    const { since, waitMs, signal } = patience;
    const deadline = Date.now() + waitMs;
    try {
      for (;;) {
        const isFirst = [...waiting].every((other) => other.since >= since);
        const outcome = isFirst ? await attempt() : 'full';
        if (outcome !== 'full' || Date.now() >= deadline) return outcome;
        waiting.add(patience);
        await sleep(LOOK_MS);
        signal?.throwIfAborted();
      }
    } finally {
      waiting.delete(patience);
    }
  };
}
