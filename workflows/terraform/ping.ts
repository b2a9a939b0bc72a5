import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import type { PingAnswer, TfPingActivities, TfPingInput } from './contract/ping.js';

/** Pings a RunTask and returns its response (T10.1). A failure to send the ping is not a response, and is retried. */
export function tfPing({ cluster, object }: TfPingInput): Promise<PingAnswer> {
  const { tfPingTask } = proxyActivities<TfPingActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '1m',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '1s', maximumInterval: '30s', maximumAttempts: 10 },
    summary: 'ping a run task',
  });
  return tfPingTask({ object });
}
