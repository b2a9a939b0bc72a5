import type { ActivityInterceptorsFactory } from '@temporalio/worker';

/** Heartbeat interval for short activities. An activity that finishes sooner sends no heartbeat. */
export const SIGN_OF_LIFE_MS = 1_000;

/**
 * Sends heartbeats while `work` runs. If the process dies, the activity is retried on another worker within seconds,
 * while an activity that is only slow under load does not time out.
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

/** Sends heartbeats during every activity of a worker. */
export const signsOfLife: ActivityInterceptorsFactory = (context) => ({
  inbound: { execute: (input, next) => withSignsOfLife(context, () => next(input)) },
});
