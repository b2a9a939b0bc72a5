/** Lists and watches one API collection as the user. */
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { isResourceVersionExpired, listAndWatch, versionOf } from '../../../../kube/list-and-watch.js';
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
  labelSelector?: string | undefined;
  accept?: string;
  fromPage: (page: Page) => T[];
  fromEvent: (object: Changed) => T[];
}

const PAGE_SIZE = 500;
const BACKOFF = { minMs: 250, maxMs: 3000 };
/** The API server authorizes a watch only when it begins, so a user who has lost a role gets updates for this long. */
const WATCH_SECONDS = 30;
/** A watch that outlasts its limit has a dead connection. */
const SILENCE_MS = (WATCH_SECONDS + 10) * 1000;

/** A collection of whole objects, each of which is reduced to one item. */
export const toCollection = <Whole, T>(
  path: string,
  reduce: (object: Whole) => T,
): Collection<{ items: Whole[] }, Whole, T> => ({
  path,
  fromPage: ({ items }) => items.map((item) => reduce(item)),
  fromEvent: (object) => [reduce(object)],
});

const toRequest = (
  { path, fieldSelector, labelSelector, accept = 'application/json' }: Collection<never, never, unknown>,
  query: RawRequest['query'],
  signal: AbortSignal | undefined,
): RawRequest => ({
  method: 'GET',
  path,
  query: { fieldSelector, labelSelector, ...query },
  headers: { accept },
  signal,
});

export async function readCollection<Page, T>(
  api: Transport,
  collection: Collection<Page, never, T>,
  signal?: AbortSignal,
): Promise<{ version: string; items: T[] }> {
  const items: T[] = [];
  for (let next: string | undefined; ;) {
    type Paged = Page & { metadata: { resourceVersion: string; continue?: string } };
    const page = await api.json<Paged>(toRequest(collection, { limit: PAGE_SIZE, continue: next }, signal));
    items.push(...collection.fromPage(page));
    next = page.metadata.continue;
    if (!next) return { version: page.metadata.resourceVersion, items };
  }
}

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
  const read = (): Promise<{ version: string; items: T[] }> => readCollection(api, collection, signal);

  /** A watch that has reached its limit goes on where it was. Any other end leads to a new list. */
  async function* watch(from: string): AsyncGenerator<WatchEvent<Changed>> {
    let resourceVersion = from;
    for (let began = -Infinity; Date.now() - began >= WATCH_SECONDS * 1000 && !signal.aborted;) {
      began = Date.now();
      const query = {
        watch: true,
        resourceVersion,
        allowWatchBookmarks: true,
        timeoutSeconds: WATCH_SECONDS,
      };
      const body = await api.stream({ ...toRequest(collection, query, signal), timeoutMs: SILENCE_MS });
      for await (const event of readWatch<Changed>(body, signal)) {
        resourceVersion = versionOf(event) ?? resourceVersion;
        yield event;
      }
    }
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
      for (const item of collection.fromEvent(step.event.object)) yield { kind, item };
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
  followCollection(
    api,
    { ...toCollection(collection, (object: T) => object), fieldSelector: `metadata.name=${name}` },
    signal,
  );
