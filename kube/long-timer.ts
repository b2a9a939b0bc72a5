/** The maximum delay of a Node.js timer, in milliseconds. A longer timer fires immediately. */
const MAX_MS = 2 ** 31 - 1;

/**
 * Like `setTimeout`, but for a delay of any length.
 *
 * @returns a function that cancels the timer
 */
export function startLongTimer(ms: number, fire: () => void, options: { unref?: boolean } = {}): () => void {
  let left = ms;
  let timer: NodeJS.Timeout;
  const arm = (): void => {
    const next = Math.min(left, MAX_MS);
    left -= next;
    timer = setTimeout(left > 0 ? arm : fire, next);
    if (options.unref === true) timer.unref();
  };
  arm();
  return () => {
    clearTimeout(timer);
  };
}
