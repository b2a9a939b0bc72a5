import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import type { SealedVcsResult, TfVcsActivities, TfVcsInput } from './contract/vcs.js';

/** Checks a branch or sets a commit status (T24). The bridge repeats a failed check, so only a status is retried for long. */
export function tfVcsCall({ cluster, task, seal }: TfVcsInput): Promise<SealedVcsResult> {
  const isCheck = task.kind === 'check';
  const { tfCallGitHost } = proxyActivities<TfVcsActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '10m',
    scheduleToCloseTimeout: isCheck ? '15m' : '6h',
    heartbeatTimeout: '8s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '1s', maximumInterval: '1m', ...(isCheck && { maximumAttempts: 3 }) },
    summary: isCheck ? 'check a branch' : 'set a commit status',
  });
  return tfCallGitHost({ task, seal });
}
