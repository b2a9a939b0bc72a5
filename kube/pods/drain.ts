/** Goes on reading commands that have been given up, because one whose output is not read blocks with its locks. */
import type { Channels } from './channels.js';

export const MAX_DRAIN_MS = 3_600_000;
export const MAX_DRAINED_COMMANDS = 256;

/** Resolves when the command has ended, or a limit has closed its connection. */
export type Drain = (channels: Channels) => Promise<'ended' | 'closed'>;

/** Above the limit, the oldest connection is closed. */
export function createDrain({ maxMs = MAX_DRAIN_MS, maxCommands = MAX_DRAINED_COMMANDS } = {}): Drain {
  const open = new Set<() => void>();
  return async (channels) => {
    const close = (): void => {
      open.delete(close);
      channels.close();
    };
    if (open.add(close).size > maxCommands) open.values().next().value?.();
    const timer = setTimeout(close, maxMs).unref();
    await channels.closed;
    clearTimeout(timer);
    const hasEnded = open.has(close);
    close();
    return hasEnded ? 'ended' : 'closed';
  };
}
