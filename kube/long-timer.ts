import { clampTimerDelay } from '../runtime/poll.js';

/**
 * Like `setTimeout`, but for a delay of any length.
 *
 * @returns a function that cancels the timer
 */
export function startLongTimer(ms: number, fire: () => void, options: { unref?: boolean } = {}): () => void {
  let left = ms;
  let timer: NodeJS.Timeout;
  const arm = (): void => {
    const next = clampTimerDelay(left);
    left -= next;
    timer = setTimeout(left > 0 ? arm : fire, next);
    if (options.unref === true) timer.unref();
  };
  arm();
  return () => {
    clearTimeout(timer);
  };
}
