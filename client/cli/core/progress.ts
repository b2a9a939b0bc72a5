import type { Terminal } from './terminal.js';

const REPORT_EVERY_MS = 2000;

/** Runs `work`, and prints what `describe` returns, if anything, every two seconds until it has ended. */
export async function withProgress<T>(
  { note }: Terminal,
  describe: () => string | undefined,
  work: () => Promise<T>,
): Promise<T> {
  const timer = setInterval(() => {
    const text = describe();
    if (text !== undefined) note(text);
  }, REPORT_EVERY_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}

const MIN_ANNOUNCED_ITEMS = 20;

/** Announces work on many items that never yields, so that no timer could report on it. */
export function announceIfMany({ note }: Terminal, count: number, text: string): void {
  if (count >= MIN_ANNOUNCED_ITEMS) note(text);
}
