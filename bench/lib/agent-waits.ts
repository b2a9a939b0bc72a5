import type { History } from '@temporalio/common/proto-utils';
import { tsToMs } from '@temporalio/common/time';

/** Returns the milliseconds that a workflow run slept during a move. It also sleeps before and after one. */
export function timeWaitingForAgents({ events }: History, from: number, to: number): number {
  let waited = 0;
  let since: number | undefined;
  for (const event of events ?? []) {
    if (event.timerStartedEventAttributes) since = tsToMs(event.eventTime);
    else if (
      since !== undefined &&
      (event.timerFiredEventAttributes ?? event.workflowExecutionSignaledEventAttributes)
    ) {
      waited += Math.max(0, Math.min(to, tsToMs(event.eventTime)) - Math.max(from, since));
      since = undefined;
    }
  }
  return waited;
}
