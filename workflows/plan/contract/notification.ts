/** The workflow that delivers one of a plan's notifications, and its activities (O8.6). Part of the plan contract. */
import type { NotifyAction } from '../../../api/plan/types.js';
import type { RunIdentity } from '../contract.js';

export const NOTIFICATION_WORKFLOW_TYPE = 'drNotification';

/** How long a notification is retried. */
export const NOTIFICATION_TIMEOUT_MS = 15 * 60_000;

export const notificationWorkflowId = (cluster: string, namespace: string, digest: string): string =>
  `dr-notification/${cluster}/${namespace}/${digest}`;

/** Returns the cluster of an ID from {@link notificationWorkflowId}. */
export const clusterOfNotification = (workflowId: string): string => workflowId.split('/')[1] ?? '';

/** Input of `drNotification` and of its activity. */
export interface NotificationInput {
  /** The only workflow that may use this input. It is also the idempotency key. */
  workflowId: string;
  /** The name of the entry in `spec.notifications`. */
  entry: string;
  notify: NotifyAction;
  event: string;
  /** Plain text. It is never scanned for placeholders. */
  summary: string;
  /** Whether the event belongs to a fenced drill. */
  isDrill: boolean;
  /** For an event of the plan itself, the name and UID are empty. It has no seal of its own, so no action accepts it. */
  run: RunIdentity;
  /** RFC 3339. */
  notAfter: string;
  /** The bridge's seal over the other fields. */
  seal?: string;
}

export type NotificationResult = { kind: 'delivered' } | { kind: 'failed'; message: string };

export interface NotificationActivities {
  /** Throws if the delivery may succeed later. */
  sendNotification: (input: NotificationInput) => Promise<NotificationResult>;
}

export interface NotificationBridgeActivities {
  /** Emits the Event `NotDelivered`. */
  reportUndelivered: (input: NotificationInput, message: string) => Promise<void>;
}

/** The value that the seal of an input covers. */
export const sealedNotification = ({ seal: _, ...input }: NotificationInput): unknown => input;
