/** How long a test waits for what takes a second or two on an idle machine: one that is busy may take long. */
export const PATIENCE_MS = 120_000;

/** Quick at first, then so that asking is not what the machine is busy with, in milliseconds. */
const POLL_MS = { first: 40, factor: 1.15, longest: 250 };

/** Asks again and again; the last answer is in the error. */
export async function poll<T>(
  read: () => Promise<T>,
  done: (value: T) => boolean,
  timeoutMs = PATIENCE_MS,
): Promise<T> {
  const end = Date.now() + timeoutMs;
  for (let pause = POLL_MS.first; ; pause = Math.min(pause * POLL_MS.factor, POLL_MS.longest)) {
    const value = await read();
    if (done(value)) return value;
    if (Date.now() > end)
      throw new Error(
        `not within ${timeoutMs} ms; last seen: ${JSON.stringify((value as { status?: unknown } | undefined)?.status ?? value, undefined, 1)}`,
      );
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}
