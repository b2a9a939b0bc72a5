import { outboundCallActivities } from './activities.js';
import type { TfNotifyInput } from './contract.js';
import type { DeliveryAnswer } from './contract/activities.js';
import { checkNotifyOrigin } from './run/origin.js';

/** The result of notifying one target. */
export type NotificationDelivery = DeliveryAnswer & { name: string };

/** Sends one event to each of its targets independently. The outcome never affects the run (T11.3). */
export async function tfNotify(input: TfNotifyInput): Promise<NotificationDelivery[]> {
  checkNotifyOrigin(input);
  const { run, event, about, reason, targets } = input;
  return Promise.all(
    targets.map(async (target) => {
      const { tfDeliver } = outboundCallActivities(input, `notify ${target}`);
      const answer = await tfDeliver({
        run,
        event,
        ...(about !== undefined && { about }),
        ...(reason !== undefined && { reason }),
        target,
        attempt: 1,
      });
      return { name: target, ...answer };
    }),
  );
}
