/** The Events of one object. */
import type { KubeMeta } from '../../../../kube/object.js';
import type { EventRow, TopicMessage } from '../../protocol.js';
import { followCollection, toCollection } from '../cluster/follow.js';
import { toRowMessage, type TopicRequest } from './source.js';

interface CoreEvent {
  metadata: KubeMeta;
  involvedObject: { uid?: string };
  type?: string;
  reason?: string;
  message?: string;
  count?: number;
  series?: { count?: number; lastObservedTime?: string };
  lastTimestamp?: string | null;
  eventTime?: string | null;
}

function toRow(event: CoreEvent): [string, EventRow] {
  const { metadata, involvedObject, type = 'Normal', reason = '', message = '', series } = event;
  const time =
    series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? metadata.creationTimestamp;
  const count = series?.count ?? event.count ?? 1;
  return [metadata.uid ?? '', { regarding: involvedObject.uid, type, reason, message, count, time }];
}

export async function* streamEvents({
  user,
  topic,
  location,
  signal,
}: TopicRequest): AsyncGenerator<TopicMessage> {
  const collection = {
    // Kubernetes keeps the Events of cluster-scoped objects in the default namespace.
    ...toCollection(`/api/v1/namespaces/${topic.namespace ?? 'default'}/events`, toRow),
    fieldSelector: `involvedObject.kind=${location.kind.kind},involvedObject.name=${topic.name}`,
  };
  for await (const change of followCollection(user.api, collection, signal)) yield toRowMessage(change);
}
