/** The view of one object. The server computes it, so the browser receives only what the page shows (O10.7). */
import { diffFields } from '../../../../api/core/documents/json-diff.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { ObjectState, TopicMessage } from '../../protocol.js';
import { followObject } from '../cluster/follow.js';
import { loadView } from '../cluster/view.js';
import type { UserContext } from '../context.js';
import type { TopicRequest } from './source.js';

export async function* streamObject({
  user,
  topic,
  location,
  signal,
}: TopicRequest): AsyncGenerator<TopicMessage> {
  let sent: ObjectState | undefined;
  for await (const change of followObject<KubeObject>(user.api, location.collection, topic.name, signal)) {
    if (change.kind === 'unavailable') {
      yield { type: 'stale', message: change.message };
      continue;
    }
    const object = change.kind === 'all' ? change.items[0] : change.kind === 'set' ? change.item : undefined;
    const previous = change.kind === 'all' ? undefined : sent;
    sent = object && (await buildObjectState(user, object));
    if (sent === undefined) yield { type: 'gone' };
    else if (previous === undefined) yield { type: 'snapshot', state: sent };
    else yield { type: 'patch', operations: diffFields('', previous, sent) };
  }
}

async function buildObjectState(user: UserContext, object: KubeObject): Promise<ObjectState> {
  const view = await loadView(user, object);
  const { uid = '', creationTimestamp: created, deletionTimestamp } = object.metadata;
  return {
    ...view,
    operations: view.operations.map(({ addInputs: _, ...offered }) => offered),
    uid,
    created,
    isDeleting: deletionTimestamp !== undefined,
    temporalUrl: buildTemporalUrl(user.temporalUiUrl, object),
  };
}

function buildTemporalUrl(base: string | undefined, { status }: KubeObject): string | undefined {
  const { namespace = 'default', workflowId } =
    (status as { temporal?: { namespace?: string; workflowId?: string } } | undefined)?.temporal ?? {};
  if (base === undefined || workflowId === undefined) return undefined;
  return `${base.replace(/\/+$/, '')}/namespaces/${encodeURIComponent(namespace)}/workflows/${encodeURIComponent(workflowId)}`;
}
