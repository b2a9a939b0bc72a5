import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { listAndWatch } from '../../kube/list-and-watch.js';
import type { KubeObject } from '../../kube/object.js';
import { listPages } from '../../kube/pages.js';
import { FOLLOW_BACKOFF } from './follow.js';

/** An object that was added, changed, deleted or deselected. */
export interface ListChange<T> {
  object: T;
  isGone: boolean;
}

export type FollowedListEvent<T> =
  | { kind: 'changes'; changes: ListChange<T>[] }
  | { kind: 'unreachable'; message: string };

export interface ListFilter {
  namespace: string | undefined;
  labelSelector: string | undefined;
  fieldSelector: string | undefined;
  signal: AbortSignal;
}

/**
 * Yields the current objects of a kind and then their changes, until the signal aborts. After a broken watch, it yields
 * only what changed in the meantime. An unreachable API server is reported once per outage.
 *
 * @throws KubeError for errors that a retry cannot fix, such as 403
 */
export async function* followList<
  T extends { metadata: Pick<KubeObject['metadata'], 'uid' | 'resourceVersion'> },
>(
  kube: KubeClient,
  type: { apiVersion: string; kind: string },
  filter: ListFilter,
): AsyncGenerator<FollowedListEvent<T>> {
  const known = new Map<string | undefined, T>();
  const record = (item: T): ListChange<T>[] => {
    const { uid, resourceVersion } = item.metadata;
    if (known.has(uid) && known.get(uid)?.metadata.resourceVersion === resourceVersion) return [];
    const object = { ...type, ...item };
    known.set(uid, object);
    return [{ object, isGone: false }];
  };
  const forget = (object: T): ListChange<T>[] =>
    known.delete(object.metadata.uid) ? [{ object, isGone: true }] : [];
  const steps = listAndWatch({
    read: async () => {
      const state = { items: [] as T[], version: '' };
      for await (const { items, metadata } of listPages<T>(kube, type, filter)) {
        state.items.push(...items);
        state.version = metadata.resourceVersion;
      }
      return state;
    },
    watch: (resourceVersion) => kube.watch<T>(type, { ...filter, resourceVersion }),
    backoff: FOLLOW_BACKOFF,
    signal: filter.signal,
  });
  let isUnreachable = false;
  for await (const step of steps) {
    if (step.kind === 'failed') {
      if (step.during === 'watch' || isUnreachable) continue;
      isUnreachable = true;
      yield { kind: 'unreachable', message: errorMessage(step.error) };
    } else if (step.kind === 'read') {
      isUnreachable = false;
      const present = new Set(step.state.items.map(({ metadata }) => metadata.uid));
      const gone = [...known.values()].filter(({ metadata }) => !present.has(metadata.uid));
      yield { kind: 'changes', changes: [...gone.flatMap(forget), ...step.state.items.flatMap(record)] };
    } else if (step.event.type !== 'BOOKMARK')
      yield {
        kind: 'changes',
        changes: (step.event.type === 'DELETED' ? forget : record)(step.event.object),
      };
  }
}
