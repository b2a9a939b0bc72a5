import { formatDuration } from '../../../api/core/duration.js';
import { startLongTimer } from '../../../kube/long-timer.js';
import type { CommandContext } from './context.js';
import { EXIT } from './exit-codes.js';
import { onInterrupt } from './interrupt.js';

/** Ends a watch on Ctrl-C or after `--timeout`. Neither affects the watched object (O12.4). */
export interface WatchLimit {
  signal: AbortSignal;
  wasReached(): boolean;
  /** Reports a timeout, and returns the exit code of a watch that did not see the end. */
  reportStop(): number;
  dispose(): void;
}

export function limitWatch({ options, terminal }: CommandContext): WatchLimit {
  const { timeout } = options;
  const interrupt = onInterrupt();
  const stop = new AbortController();
  interrupt.signal.addEventListener('abort', () => stop.abort(), { once: true });
  let hasTimedOut = false;
  const cancelTimer =
    timeout === undefined
      ? undefined
      : startLongTimer(timeout, () => {
          hasTimedOut = true;
          stop.abort();
        });
  return {
    signal: stop.signal,
    wasReached: () => hasTimedOut || interrupt.interrupted(),
    reportStop() {
      if (!hasTimedOut) return EXIT.interrupted;
      terminal.note(`timed out after ${formatDuration(timeout ?? 0)}`);
      return EXIT.timedOut;
    },
    dispose() {
      cancelTimer?.();
      interrupt.dispose();
    },
  };
}
