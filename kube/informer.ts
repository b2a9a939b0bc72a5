import type { Backoff } from '../api/core/backoff.js';
import { runCacheCheckLoop } from './cache-check.js';
import type { CacheCheck, CheckedCache } from './cache-check.js';
import type { KubeClient } from './client.js';
import { KubeError } from './error.js';
import { isResourceVersionExpired, listAndWatch } from './list-and-watch.js';
import { createObjectStore, isNewerResourceVersion } from './object-store.js';
import type { Cacheable, Change } from './object-store.js';
import { withoutManagedFields } from './object.js';
import { listPages } from './pages.js';
import type { WatchEvent } from './watch.js';

export type { CacheCheck } from './cache-check.js';
export type { Cacheable, Change } from './object-store.js';

/** A local cache of all objects of one kind, kept up to date by a watch. */
export interface Informer<T extends Cacheable = Cacheable> {
  readonly apiVersion: string;
  readonly kind: string;
  /** Whether the first list has completed. */
  readonly synced: boolean;
  /** Resolves when the first list has completed. */
  whenSynced(): Promise<void>;
  get(namespace: string | undefined, name: string): T | undefined;
  list(): T[];
  readonly size: number;
  /** Caches the response to a write, so that the next read sees it without waiting for the watch. */
  learn(object: T): void;
  /** Calls the handler for every cached object and for every later change. */
  onChange(handler: (change: Change<T>) => void): void;
  /** Lists and watches until the signal aborts. Never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

export interface InformerOptions<T extends Cacheable> {
  kube: KubeClient;
  apiVersion: string;
  kind: string;
  /** Caches only matching objects. An object that stops matching is treated as deleted. */
  labelSelector?: string;
  /**
   * Trims an object before it is cached, and receives a private copy. The default drops only `metadata.managedFields`.
   */
  trim?: (object: T) => T;
  /**
   * The kind's CRD may be missing, or RBAC may not cover it yet. The cache then counts as synced and stays empty until
   * a list succeeds. Only the missing permission is reported as an error.
   */
  isOptional?: boolean;
  /** Called for failed lists, watches and checks. */
  onError?: (error: unknown) => void;
  /** Called after every complete list and every watch event. An idle server sends a bookmark about once a minute. */
  onActivity?: (by: 'list' | 'watch') => void;
  /** Initial and maximum retry delay, in milliseconds (default 200 and 10,000). */
  backoff?: Backoff;
  /** Periodically compares the cache with the API server. Without it, a lost event goes undetected. */
  check?: CacheCheck;
}

export function createInformer<T extends Cacheable>(options: InformerOptions<T>): Informer<T> {
  const { apiVersion, kind, onError, check } = options;
  const store = createObjectStore<T>({ apiVersion, kind, trim: options.trim ?? withoutManagedFields });
  const synced = createLatch();
  const reflector = createReflector(options, store, synced.open);
  return {
    apiVersion,
    kind,
    get synced() {
      return synced.isOpen();
    },
    whenSynced: synced.whenOpen,
    get: store.get,
    list: store.list,
    get size() {
      return store.size();
    },
    learn: store.set,
    onChange: store.onChange,
    async run(signal) {
      const checking =
        check === undefined
          ? undefined
          : runCacheCheckLoop(reflector, check, { signal, isReady: reflector.isListed, onError });
      await reflector.follow(signal);
      await checking;
    },
  };
}

/** A one-time event. */
interface Latch {
  open: () => void;
  isOpen: () => boolean;
  whenOpen: () => Promise<void>;
}

function createLatch(): Latch {
  let isOpen = false;
  const waiting: (() => void)[] = [];
  return {
    open() {
      isOpen = true;
      for (const resolve of waiting.splice(0)) resolve();
    },
    isOpen: () => isOpen,
    whenOpen: () => (isOpen ? Promise.resolve() : new Promise((resolve) => waiting.push(resolve))),
  };
}

/** Keeps a store in sync with the API server. */
interface Reflector<T extends Cacheable> extends CheckedCache<T> {
  /** Lists and watches until the signal aborts. */
  follow: (signal: AbortSignal) => Promise<void>;
  /** Whether a list has succeeded, and an optional kind has not become unavailable since. */
  isListed: () => boolean;
}

/** @param onListed called after every complete list, and when an optional kind is unavailable */
function createReflector<T extends Cacheable>(
  options: InformerOptions<T>,
  store: Reflector<T>['store'],
  onListed: () => void,
): Reflector<T> {
  const { kube, apiVersion, kind, backoff = { minMs: 200, maxMs: 10_000 } } = options;
  const type = { apiVersion, kind };
  const selected = options.labelSelector === undefined ? {} : { labelSelector: options.labelSelector };
  /** The latest resource version reported by a list or the watch. A later list must not be older. */
  let latest: string | undefined;
  let isListed = false;

  async function list(signal: AbortSignal): Promise<{ version: string }> {
    const present = new Set<string | undefined>();
    let version = '';
    // Process page by page so that only one untrimmed page is in memory at a time.
    for await (const page of listPages<T>(kube, type, { ...selected, signal })) {
      for (const object of page.items) {
        present.add(object.metadata.uid);
        store.set(object);
      }
      version = page.metadata.resourceVersion;
    }
    store.keepOnly(present, version);
    latest = version;
    isListed = true;
    options.onActivity?.('list');
    onListed();
    return { version };
  }

  function applyEvent(event: WatchEvent<T>): void {
    const { resourceVersion } = event.object.metadata;
    latest = resourceVersion ?? latest;
    if (event.type === 'DELETED') store.remove(event.object, resourceVersion);
    else if (event.type !== 'BOOKMARK') store.set(event.object);
  }

  function handleFailure(error: unknown): void {
    const reason = options.isOptional === true && error instanceof KubeError ? error.reason : undefined;
    if (reason === 'KindNotFound' || reason === 'Forbidden') {
      isListed = false;
      onListed();
    }
    if (reason !== 'KindNotFound' && !isResourceVersionExpired(error)) options.onError?.(error);
  }

  function handleRollback(): void {
    latest = undefined;
    store.markRolledBack();
  }

  /**
   * After its storage is restored from a backup, the API server is behind the version that the watch would resume from,
   * and sends no events until it catches up. The changes in between would be lost. A restore restarts the server, which
   * ends the watch, so it is enough to check before resuming.
   */
  async function assertVersionNotAhead(version: string, signal: AbortSignal): Promise<void> {
    const { metadata } = await kube.list(type, { ...selected, limit: 1, metadataOnly: true, signal });
    if (!isNewerResourceVersion(version, metadata.resourceVersion)) return;
    handleRollback();
    throw new KubeError(
      `the API server's storage was rolled back from version ${version} to ${metadata.resourceVersion}`,
      { code: 410, reason: 'SetBack' },
    );
  }

  async function follow(signal: AbortSignal): Promise<void> {
    const steps = listAndWatch({
      read: () => list(signal),
      watch: (version) => kube.watch<T>(type, { ...selected, resourceVersion: version, signal }),
      resume: (version) => assertVersionNotAhead(version, signal),
      shouldRetry: () => true,
      backoff,
      signal,
    });
    for await (const step of steps) {
      try {
        if (step.kind === 'event') {
          options.onActivity?.('watch');
          applyEvent(step.event);
        } else if (step.kind === 'failed') handleFailure(step.error);
      } catch (error) {
        // A handler that throws must not stop later events from being processed.
        options.onError?.(error);
      }
    }
  }

  return {
    kube,
    type,
    selected,
    store,
    latest: () => latest,
    list,
    onStorageRollback: handleRollback,
    follow,
    isListed: () => isListed,
  };
}
