import type { DRPlanExecution } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { LogEntry } from './entry.js';

/** The displayed fields of a core/v1 Event. */
export interface KubeEvent {
  type?: string;
  reason?: string;
  message?: string;
  count?: number;
  eventTime?: string | null;
  firstTimestamp?: string | null;
  lastTimestamp?: string | null;
  metadata: { creationTimestamp?: string };
}

export async function readExecutionEvents(kube: KubeClient, execution: DRPlanExecution): Promise<LogEntry[]> {
  const { namespace = 'default', name, uid } = execution.metadata;
  const list = await kube.list<KubeEvent>(
    { apiVersion: 'v1', kind: 'Event' },
    { namespace, fieldSelector: `involvedObject.uid=${uid}`, limit: 1000 },
  );
  return list.items.flatMap((event) => eventEntry(event, name));
}

/** Converts an Event to a log entry. An Event without a timestamp is dropped. */
export function eventEntry(event: KubeEvent, subject: string): LogEntry[] {
  const time =
    event.lastTimestamp ?? event.eventTime ?? event.firstTimestamp ?? event.metadata.creationTimestamp;
  if (time === undefined) return [];
  const times = (event.count ?? 1) > 1 ? ` (${event.count} times)` : '';
  return [
    {
      time,
      source: 'event',
      level: event.type === 'Warning' ? 'warn' : 'info',
      subject,
      text: `${event.reason ?? ''}: ${event.message ?? ''}${times}`,
    },
  ];
}
