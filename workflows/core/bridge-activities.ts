import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import type { ActivityInterfaceFor } from '@temporalio/workflow';
import { taskQueues } from './contract.js';
import { truncateSummary } from './text.js';

/**
 * Returns a proxy for the bridge's activities in one cluster. They are short and are retried forever. While the bridge
 * is unavailable, a run continues, its status is delayed but never lost, and any step that needs a result from the
 * bridge waits.
 *
 * @param summary the activity's summary in the Temporal Web UI
 */
export function bridgeActivities<Activities>(
  { cluster }: { cluster: string },
  summary: string,
): ActivityInterfaceFor<Activities> {
  return proxyActivities<Activities>({
    taskQueue: taskQueues(cluster).bridge,
    startToCloseTimeout: '30s',
    // Lets another bridge take over from one that crashed mid-activity.
    heartbeatTimeout: '8s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { initialInterval: '200ms', backoffCoefficient: 2, maximumInterval: '5s' },
    summary: truncateSummary(summary),
  });
}
