import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  isCancellation,
  proxyActivities,
  TimeoutFailure,
  workflowInfo,
} from '@temporalio/workflow';
import { bridgeActivities } from '../core/bridge-activities.js';
import { clusterOfNotification, NOTIFICATION_TIMEOUT_MS } from './contract/notification.js';
import type {
  NotificationActivities,
  NotificationBridgeActivities,
  NotificationInput,
  NotificationResult,
} from './contract/notification.js';

/** Delivers one notification (O8.6). It does not read its input, which only the activities can verify. */
export async function drNotification(input: NotificationInput): Promise<NotificationResult> {
  const result = await send(input);
  if (result.kind === 'failed') {
    const cluster = clusterOfNotification(workflowInfo().workflowId);
    const bridge = bridgeActivities<NotificationBridgeActivities>({ cluster }, 'report the failed delivery');
    await bridge.reportUndelivered(input, result.message);
  }
  return result;
}

async function send(input: NotificationInput): Promise<NotificationResult> {
  const { sendNotification } = proxyActivities<NotificationActivities>({
    startToCloseTimeout: '1m',
    scheduleToCloseTimeout: NOTIFICATION_TIMEOUT_MS,
    heartbeatTimeout: '15s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '1s', maximumInterval: '1m' },
    summary: 'notify',
  });
  try {
    return await sendNotification(input);
  } catch (error) {
    if (isCancellation(error) || !(error instanceof ActivityFailure)) throw error;
    const last = error.cause instanceof TimeoutFailure ? error.cause.cause : error.cause;
    if (last instanceof ApplicationFailure && last.type === 'NotSealed') throw error;
    const cause = last instanceof ApplicationFailure ? last.message : 'no worker has finished an attempt';
    return { kind: 'failed', message: `gave up after 15 minutes: ${cause}` };
  }
}
