import {
  ActivityCancellationType,
  ActivityFailure,
  isCancellation,
  proxyActivities,
} from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import type { RunIdentity } from './contract.js';
import type { BridgeActivities, WriteCheck } from './contract/bridge.js';

/** How long a run waits for the bridge before it goes on unchecked. */
export const bridgeWaitMs = ({ runMode }: RunIdentity): number =>
  runMode === 'Emergency' ? 20_000 : 120_000;

/** Has the bridge read back a run's writes. A check that fails or is cancelled finds nothing. */
export async function checkWrites(run: RunIdentity, stage?: number): Promise<WriteCheck> {
  const bridge = proxyActivities<BridgeActivities>({
    taskQueue: taskQueues(run.cluster).bridge,
    scheduleToCloseTimeout: bridgeWaitMs(run),
    heartbeatTimeout: '8s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '500ms', maximumAttempts: 4 },
    summary: 'read back',
  });
  try {
    return await bridge.checkWrites({ run, stage });
  } catch (error) {
    if (error instanceof ActivityFailure || isCancellation(error)) return {};
    throw error;
  }
}
