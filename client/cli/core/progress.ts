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
