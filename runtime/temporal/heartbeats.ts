import type { ActivityInterceptorsFactory } from '@temporalio/worker';

/** Heartbeat interval for short activities. An activity that finishes sooner sends no heartbeat. */
export const SHORT_ACTIVITY_HEARTBEAT_MS = 1_000;

/**
 * Sends heartbeats while `work` runs. If the process dies, the activity is retried on another worker within seconds,
 * while an activity that is only slow under load does not time out.
 */
export async function withPeriodicHeartbeats<T>(
  context: { heartbeat(): void },
  work: () => Promise<T>,
): Promise<T> {
  const timer = setInterval(() => {
    context.heartbeat();
  }, SHORT_ACTIVITY_HEARTBEAT_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}

/** Sends heartbeats during every activity of a worker. */
export const heartbeatInterceptor: ActivityInterceptorsFactory = (context) => ({
  inbound: { execute: (input, next) => withPeriodicHeartbeats(context, () => next(input)) },
});
