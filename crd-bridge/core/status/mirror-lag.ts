import { activityInfo } from '@temporalio/activity';

/** Seconds since the current activity was scheduled. Temporal's clock may differ slightly from this process's. */
export const secondsSinceScheduled = (): number =>
  Math.max(0, (Date.now() - activityInfo().scheduledTimestampMs) / 1000);
