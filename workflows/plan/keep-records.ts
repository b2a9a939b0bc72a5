import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import type { KeepRecordsActivities, KeepRecordsInput } from './contract/keep-records.js';

/** Has a worker change the owners of a run's Secrets, because the bridge has no permission for Secrets (S5.68). */
export function drKeepRecords(input: KeepRecordsInput): Promise<string> {
  return proxyActivities<KeepRecordsActivities>({
    taskQueue: taskQueues(input.cluster).urgent,
    startToCloseTimeout: '1m',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '200ms', maximumAttempts: 3 },
    summary: 'keep records',
  }).keepRecords(input);
}
