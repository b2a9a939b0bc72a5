/** An operation's single interrupt, and the kill that may follow it (T7.7). */
import type { KillOrder } from '../../../api/terraform/operation/operation.js';
import type { InterruptCause } from '../../../api/terraform/operation/result.js';

/** Tracks whether an operation must end early. The first cause wins and later ones are ignored. */
export interface Interruption {
  cause(): InterruptCause | undefined;
  /** The first kill order that was received. */
  killOrder(): KillOrder | undefined;
  interrupt(cause: Omit<InterruptCause, 'at'>): void;
  kill(order: KillOrder): void;
  /**
   * Calls the listener on each change, and immediately if a change has already happened. @returns a function that
   * removes the listener
   */
  watch(listener: () => void): () => void;
}

export function createInterruption(now: () => Date = () => new Date()): Interruption {
  const listeners = new Set<() => void>();
  let cause: InterruptCause | undefined;
  let kill: KillOrder | undefined;
  const notifyListeners = (): void => {
    for (const listener of [...listeners]) listener();
  };
  return {
    cause: () => cause,
    killOrder: () => kill,
    interrupt(first) {
      if (cause !== undefined) return;
      cause = { ...first, at: now().toISOString() };
      notifyListeners();
    },
    kill(order) {
      if (kill !== undefined) return;
      kill = order;
      notifyListeners();
    },
    watch(listener) {
      listeners.add(listener);
      if (cause !== undefined || kill !== undefined) listener();
      return () => void listeners.delete(listener);
    },
  };
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Makes signals interrupt the operation instead of terminating the process. Signals after the first are ignored,
 * because a second SIGINT would make the engine discard unsaved state.
 */
export function interruptOnSignals(
  interruption: Interruption,
  process: Pick<NodeJS.Process, 'on'> = globalThis.process,
): void {
  for (const signal of SIGNALS) {
    process.on(signal, () =>
      interruption.interrupt({ by: 'outside', reason: `the runner received ${signal}` }),
    );
  }
}
