/** The view of one object. The server computes it, so the browser receives only what the page shows (O10.7). */
import { setInterval } from 'node:timers/promises';
import { diffFields } from '../../../../api/core/documents/json-diff.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { ObjectState, TopicMessage } from '../../protocol.js';
import { followObject } from '../cluster/follow.js';
import { loadView, readsOtherObjects } from '../cluster/view.js';
import type { UserContext } from '../context.js';
import { merge } from './merge.js';
import type { TopicRequest } from './source.js';

/** A view that shows other objects too reads them again at this interval, which saves a watch on each. */
const REREAD_MS = 10_000;

export async function* streamObject({
  user,
  topic,
  location,
  signal,
}: TopicRequest): AsyncGenerator<TopicMessage> {
  let sent: ObjectState | undefined;
  let object: KubeObject | undefined;
  const changes = followObject<KubeObject>(user.api, location.collection, topic.name, signal);
  for await (const [, change] of merge(
    changes,
    setInterval(REREAD_MS, 'tick' as const, { signal })[Symbol.asyncIterator](),
  )) {
    if (change === 'tick') {
      if (object === undefined || !readsOtherObjects(object)) continue;
    } else if (change.kind === 'unavailable') {
      object = undefined;
      yield { type: 'stale', message: change.message };
      continue;
    } else {
      object = change.kind === 'all' ? change.items[0] : change.kind === 'set' ? change.item : undefined;
    }
    const previous = change !== 'tick' && change.kind === 'all' ? undefined : sent;
    sent = object && (await buildObjectState(user, object));
    const operations = previous && sent && diffFields('', previous, sent);
    if (sent === undefined) yield { type: 'gone' };
    else if (operations === undefined) yield { type: 'snapshot', state: sent };
    else if (operations.length > 0) yield { type: 'patch', operations };
  }
}

async function buildObjectState(user: UserContext, object: KubeObject): Promise<ObjectState> {
  const view = await loadView(user, object);
  const { uid = '', creationTimestamp: created, deletionTimestamp } = object.metadata;
  return {
    ...view,
    operations: view.operations.map(({ addInputs: _, preview, ...offered }) => ({
      ...offered,
      hasPreview: preview !== undefined,
    })),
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
