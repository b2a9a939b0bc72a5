import { activityInfo } from '@temporalio/activity';
import { API_VERSION } from '../../../api/core/group.js';
import { printable } from '../../../api/core/text.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { sealedNotification } from '../../../workflows/plan/contract/notification.js';
import type {
  NotificationBridgeActivities,
  NotificationInput,
} from '../../../workflows/plan/contract/notification.js';
import type { EventRecorder } from '../../core/status/events.js';
import type { DrDeps } from '../types.js';

/** Emits `NotDelivered` on the execution or plan that a notification is about. */
export function recordUndelivered(
  events: EventRecorder,
  { run, entry, event, workflowId }: NotificationInput,
  cause: string,
): void {
  const { name, namespace, uid } = run.uid === '' ? run.plan : run;
  const kind = run.uid === '' ? 'DRPlan' : 'DRPlanExecution';
  events.record(
    { apiVersion: API_VERSION, kind, metadata: { name, namespace, uid } },
    {
      type: FAILURE_EVENT,
      reason: 'NotDelivered',
      action: 'Notify',
      message: `notification "${entry}" of ${event} was not delivered: ${printable(cause)}`,
      key: workflowId,
    },
  );
}

/** Creates the activity through which `drNotification` reports a failure. It ignores a workflow without the seal. */
export const createUndeliveredActivity = ({
  events,
  sealer,
}: Pick<DrDeps, 'events' | 'sealer'>): NotificationBridgeActivities => ({
  async reportUndelivered(given, message) {
    // A forged input may violate its type.
    const input = { ...given };
    const { kind } = await sealer.verify('notification', sealedNotification(input), input.seal);
    if (kind === 'sealed' && input.workflowId === activityInfo().workflowExecution?.workflowId)
      recordUndelivered(events, input, String(message));
  },
});
