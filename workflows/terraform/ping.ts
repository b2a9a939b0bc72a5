import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import type { PingAnswer, TfPingActivities, TfPingInput } from './contract-ping.js';

/** Asks a RunTask whether it is there, and says what it answered (T10.1). Not to be asked is no answer: it is tried again. */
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
