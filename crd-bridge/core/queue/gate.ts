import { errorMessage } from '../../../api/core/errors.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { Log } from '../log.js';

export interface GateOptions {
  /**
   * Resolves to the reason to keep the gate closed, or to undefined. Rejects with an explanation if the check fails.
   */
  check: () => Promise<string | undefined>;
  /** Check interval while the gate is open. */
  openMs: number;
  /** Check interval while the gate is closed. */
  closedMs: number;
  log: Log;
}

/** Prevents a bridge from starting anything while that would be harmful. */
export interface StartGate {
  /** The reason why nothing may start. Undefined if the gate is open. */
  closed(): string | undefined;
  /** Resolves once the gate is open, or once the signal of `run` has aborted. */
  whenOpen(): Promise<void>;
  /** Calls the handler each time it opens. */
  onOpen(handler: () => void): void;
  /** Calls those handlers now, for a gate that adds a condition of its own to this one. */
  notify(): void;
  /** Runs the check periodically until the signal aborts. Never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

/**
 * The gate is closed until the first check passes. A check that throws leaves the gate as it was, because an error must
 * neither open the gate nor block a failover.
 */
export function createGate(options: GateOptions): StartGate {
  const { log } = options;
  const handlers: (() => void)[] = [];
  const waiting: (() => void)[] = [];
  let reason: string | undefined = 'the bridge has not checked yet whether executions may start';

  const release = (): void => {
    for (const resolve of waiting.splice(0)) resolve();
  };

  async function check(): Promise<void> {
    let found: string | undefined;
    try {
      found = await options.check();
    } catch (error) {
      const message = errorMessage(error);
      if (reason !== message) log.warn({ err: error }, message);
      if (reason !== undefined) reason = message;
      return;
    }
    const before = reason;
    reason = found;
    if (found === before) return;
    if (found !== undefined) {
      log.warn({}, `not starting executions: ${found}`);
      return;
    }
    log.info({}, 'start checks passed: executions may start');
    for (const handler of handlers) handler();
    release();
  }

  return {
    closed: () => reason,
    whenOpen: () =>
      reason === undefined ? Promise.resolve() : new Promise((resolve) => waiting.push(resolve)),
    onOpen(handler) {
      handlers.push(handler);
    },
    notify() {
      if (reason === undefined) for (const handler of handlers) handler();
    },
    async run(signal) {
      signal.addEventListener('abort', release, { once: true });
      while (!signal.aborted) {
        await check();
        await sleepUnlessAborted(reason === undefined ? options.openMs : options.closedMs, signal);
      }
      release();
    },
  };
}
