import { backoffMs } from '../api/core/backoff.js';
import type { Backoff } from '../api/core/backoff.js';
import { sleepUnlessAborted } from '../runtime/poll.js';
import { isKindNotFound, isRetryable, KubeError } from './error.js';
import type { WatchEvent } from './watch.js';

/** An item yielded by {@link listAndWatch}. */
export type ListOrEvent<T, State> =
  /** The current state, which supersedes everything yielded before. */
  | { kind: 'read'; state: State }
  | { kind: 'event'; event: WatchEvent<T> }
  /** A read or watch failed or was disconnected, and will be retried. */
  | { kind: 'failed'; during: 'read' | 'watch'; error: unknown };

export interface ListAndWatchOptions<T, State extends { version: string }> {
  /** Reads the current state. The watch starts from its version. */
  read: () => Promise<State>;
  watch: (version: string) => AsyncIterable<WatchEvent<T>>;
  /** The version of a state that the caller already has. The first watch starts from it. */
  known?: string | undefined;
  /**
   * Called before a watch resumes where the previous one ended. Throws if resuming is unsafe. If unset, the state is
   * read again after every watch, which is just as cheap for a small state.
   */
  resume?: (version: string) => Promise<void>;
  /** Whether to retry after an error. By default, transient errors and expired versions are retried. */
  shouldRetry?: (error: unknown) => boolean;
  /** Delay before a retry. */
  backoff: Backoff;
  signal: AbortSignal;
}

/**
 * Reads the state and watches for changes, and repeats both after a disconnect. Runs until the signal aborts or the
 * caller stops iterating.
 *
 * @throws any error for which `shouldRetry` returns false
 */
export async function* listAndWatch<T, State extends { version: string }>(
  options: ListAndWatchOptions<T, State>,
): AsyncGenerator<ListOrEvent<T, State>> {
  const { read, watch, resume, shouldRetry = isTransient, backoff, signal } = options;
  let version = options.known;
  let isFresh = version !== undefined;
  let failures = 0;
  while (!signal.aborted) {
    let during: 'read' | 'watch' = 'watch';
    try {
      if (version === undefined) {
        during = 'read';
        const state = await read();
        version = state.version;
        isFresh = true;
        during = 'watch';
        yield { kind: 'read', state };
      }
      if (!isFresh) await resume?.(version);
      isFresh = false;
      for await (const event of watch(version)) {
        version = versionOf(event) ?? version;
        failures = 0;
        yield { kind: 'event', event };
      }
      if (resume === undefined) version = undefined;
    } catch (error) {
      if (signal.aborted) return;
      if (!shouldRetry(error)) throw error;
      if (resume === undefined || isVersionLost(error)) version = undefined;
      yield { kind: 'failed', during, error };
      failures += 1;
      await sleepUnlessAborted(backoffMs(backoff, failures), signal);
    }
  }
}

/** Whether the resource version is too old to watch from. */
export const isResourceVersionExpired = (error: unknown): boolean =>
  error instanceof KubeError && error.code === 410;

const isTransient = (error: unknown): boolean => isRetryable(error) || isResourceVersionExpired(error);

/** When a CRD is deleted and recreated, resource versions keep increasing, but the objects may be different. */
const isVersionLost = (error: unknown): boolean => isResourceVersionExpired(error) || isKindNotFound(error);

export const versionOf = <T>({ object }: WatchEvent<T>): string | undefined =>
  (object as { metadata: { resourceVersion?: string } }).metadata.resourceVersion;
