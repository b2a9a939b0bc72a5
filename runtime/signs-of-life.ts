import type { ActivityInterceptorsFactory } from '@temporalio/worker';

/** How often a short activity gives a sign of life; one that is quicker than this gives none. */
export const SIGN_OF_LIFE_MS = 1_000;

/**
 * Heartbeats while work is under way: an activity whose process has died is handed to another within seconds, and one that is
 * slow, under load, is not taken for lost.
 */
export async function withSignsOfLife<T>(context: { heartbeat(): void }, work: () => Promise<T>): Promise<T> {
  const beating = setInterval(() => {
    context.heartbeat();
  }, SIGN_OF_LIFE_MS);
  try {
    return await work();
  } finally {
    clearInterval(beating);
  }
}

/** The same around every activity of a worker. */
export const signsOfLife: ActivityInterceptorsFactory = (context) => ({
  inbound: { execute: (input, next) => withSignsOfLife(context, () => next(input)) },
});
