/** Lists and watches one API collection as the user. */
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { isResourceVersionExpired, listAndWatch } from '../../../../kube/list-and-watch.js';
import type { RawRequest, Transport } from '../../../../kube/transport.js';
import { readWatch, type WatchEvent } from '../../../../kube/watch.js';

export type Change<T> =
  | { kind: 'all'; items: T[] }
  | { kind: 'set' | 'deleted'; item: T }
  | { kind: 'unavailable'; message: string };

/** An API collection, and how to reduce its objects to the items that the caller keeps. */
export interface Collection<Page, Changed, T> {
  path: string;
  fieldSelector?: string;
  accept?: string;
  fromPage: (page: Page) => T[];
  fromEvent: (object: Changed) => T[];
}

const PAGE_SIZE = 500;
const BACKOFF = { minMs: 250, maxMs: 3000 };
const WATCH_SECONDS = 290;
/** The server sends a bookmark about once a minute, so a longer silence means a dead connection. */
const SILENCE_MS = 90_000;

/**
 * Yields all items, and then their changes. It reads only as fast as its consumer, so a slow browser makes the API server
 * end the watch, and then gets all items again instead of a backlog.
 *
 * @throws KubeError if a retry would not help, for example without permission
 */
export async function* followCollection<Page, Changed, T>(
  api: Transport,
  collection: Collection<Page, Changed, T>,
  signal: AbortSignal,
): AsyncGenerator<Change<T>> {
  const { path, fieldSelector, accept = 'application/json', fromPage, fromEvent } = collection;
  const get = (query: RawRequest['query']): RawRequest => ({
    method: 'GET',
    path,
    query: { fieldSelector, ...query },
    headers: { accept },
    signal,
  });

  async function read(): Promise<{ version: string; items: T[] }> {
    const items: T[] = [];
    let next: string | undefined;
    for (;;) {
      type Paged = Page & { metadata: { resourceVersion: string; continue?: string } };
      const page = await api.json<Paged>(get({ limit: PAGE_SIZE, continue: next }));
      items.push(...fromPage(page));
      next = page.metadata.continue;
      if (!next) return { version: page.metadata.resourceVersion, items };
    }
  }

  async function* watch(resourceVersion: string): AsyncGenerator<WatchEvent<Changed>> {
    const query = { watch: true, resourceVersion, allowWatchBookmarks: true, timeoutSeconds: WATCH_SECONDS };
    yield* readWatch<Changed>(await api.stream({ ...get(query), timeoutMs: SILENCE_MS }), signal);
  }

  const shouldRetry = (error: unknown): boolean => isRetryable(error) || isResourceVersionExpired(error);
  for await (const step of listAndWatch({ read, watch, shouldRetry, backoff: BACKOFF, signal })) {
    if (step.kind === 'read') {
      // The items move out of the state, which stays referenced for as long as the watch lasts.
      yield { kind: 'all', items: step.state.items.splice(0) };
    } else if (step.kind === 'failed') {
      // A broken watch alone proves no outage. The read that follows decides.
      if (step.during === 'read' && step.error instanceof KubeError)
        yield { kind: 'unavailable', message: step.error.message };
    } else if (step.event.type !== 'BOOKMARK') {
      const kind = step.event.type === 'DELETED' ? 'deleted' : 'set';
      for (const item of fromEvent(step.event.object)) yield { kind, item };
    }
  }
}

/** Follows one object. Like `kubectl get --watch`, this needs the verbs `list` and `watch`. */
export const followObject = <T>(
  api: Transport,
  collection: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<Change<T>> =>
  followCollection<{ items: T[] }, T, T>(
    api,
    {
      path: collection,
      fieldSelector: `metadata.name=${name}`,
      fromPage: ({ items }) => items,
      fromEvent: (object) => [object],
    },
    signal,
  );
