import { z } from 'zod';
import { notify } from '../actions/notify.js';

export const NOTIFICATION_EVENTS = [
  'RunStarted',
  'RunSucceeded',
  'RunFailed',
  'RunCancelled',
  'RunWaiting',
  'Intervention',
  'ObjectiveAtRisk',
  'ObjectiveMissed',
  'DrillLeftovers',
  'ReadinessRegressed',
  'ReadinessRestored',
] as const;
export type NotificationEvent = (typeof NOTIFICATION_EVENTS)[number];

const notificationSchema = z
  .object({
    name: z.string().min(1).max(63).describe('Name of the entry, unique in the plan.'),
    events: z.array(z.enum(NOTIFICATION_EVENTS)).min(1).max(20).describe('The events to send.'),
    runModes: z
      .array(z.enum(['Planned', 'Emergency', 'Drill']))
      .min(1)
      .max(3)
      .optional()
      .describe(
        'Sends the events of runs only in these modes (default all). Does not affect readiness events.',
      ),
    notify: notify.schema.describe(
      'The destination, as in a Notify action but without parameters and outputs. A template precedes the summary of the event.',
    ),
  })
  .describe('Sends some events to one destination.');
export type PlanNotification = z.infer<typeof notificationSchema>;

export const notificationsSchema = z
  .array(notificationSchema)
  .max(10)
  .describe("Messages about the plan's runs and readiness. They never affect a run.");
