import type { KubeClient } from '../../../kube/client.js';
import { KubeError, isRetryable } from '../../../kube/error.js';
import { isResourceVersionExpired, listAndWatch } from '../../../kube/list-and-watch.js';
import { startLongTimer } from '../../../kube/long-timer.js';
import type { KubeObject } from '../../../kube/object.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';

/** A set of objects to watch. */
export interface WatchSelection {
  apiVersion: string;
  kind: string;
  namespace?: string | undefined;
  /** Restricts the selection to the object with this name. */
  name?: string | undefined;
  labelSelector?: string | undefined;
  /** Throws if the cluster does not answer. By default the watch is opened again. */
  endsOnOutage?: boolean | undefined;
}

export interface ObserveOptions {
  signal: AbortSignal;
  timeoutMs: number;
  /** Also runs the check after this long without a change. By default it never does. */
  recheckMs?: number | undefined;
}

/** Delay before restarting a failed watch, and the polling interval if watching is forbidden. */
const RETRY_INTERVAL_MS = 1000;

/**
 * Watches several selections until `check` returns a value. `check` is called with the initial state and after every
 * change.
 *
 * A single object that may be read but not watched is polled once a second. A failed watch is restarted.
 *
 * @returns the value from `check`, or undefined on timeout
 * @throws the signal's reason if it is aborted, and {@link KubeError} if a selection cannot be read at all
 */
export async function watchObjectsUntil<Name extends string, T>(
  kube: KubeClient,
  selections: Record<Name, WatchSelection>,
  check: (state: Record<Name, KubeObject[]>) => T | undefined,
  options: ObserveOptions,
): Promise<T | undefined> {
  const { signal } = options;
  signal.throwIfAborted();
  const stop = new AbortController();
  const state = new Map<Name, ReadonlyMap<string, KubeObject>>();
  const names = Object.keys(selections) as Name[];
  let wake = (): void => {};
  let problem: { error: unknown } | undefined;
  const sources = names.map((name) =>
    streamObjects(kube, selections[name], stop.signal, (objects) => {
      state.set(name, objects);
      wake();
    }).catch((error: unknown) => {
      if (stop.signal.aborted) return;
      problem ??= { error };
      wake();
    }),
  );
  const onAbort = (): void => wake();
  signal.addEventListener('abort', onAbort, { once: true });
  const end = Date.now() + Math.max(0, options.timeoutMs);
  try {
    for (;;) {
      const changed = new Promise<void>((resolve) => {
        wake = resolve;
      });
      signal.throwIfAborted();
      if (problem !== undefined) throw problem.error;
      if (state.size === names.length) {
        const lists = Object.fromEntries(
          names.map((name) => [name, [...(state.get(name)?.values() ?? [])]]),
        ) as Record<Name, KubeObject[]>;
        const found = check(lists);
        if (found !== undefined) return found;
      }
      const left = end - Date.now();
      if (left <= 0) return undefined;
      const endTimer = startLongTimer(Math.min(left, options.recheckMs ?? left), wake);
      await changed;
      endTimer();
    }
  } finally {
    signal.removeEventListener('abort', onAbort);
    stop.abort();
    await Promise.all(sources);
  }
}

/**
 * Reports the objects of a selection initially and after each change, until the signal is aborted.
 *
 * @param report receives all objects and the one that changed; if `changed` is absent, any of them may have changed
 * @throws KubeError if the selection cannot be read at all
 */
export async function streamObjects(
  kube: KubeClient,
  selection: WatchSelection,
  signal: AbortSignal,
  report: (objects: ReadonlyMap<string, KubeObject>, changed?: KubeObject) => void,
): Promise<void> {
  try {
    await streamByWatch(kube, selection, signal, report);
  } catch (error) {
    const mayRead = error instanceof KubeError && error.code === 403 && selection.name !== undefined;
    if (!mayRead) throw error;
    await streamByPolling(kube, selection, signal, report);
  }
}

async function streamByWatch(
  kube: KubeClient,
  selection: WatchSelection,
  signal: AbortSignal,
  report: (objects: ReadonlyMap<string, KubeObject>, changed?: KubeObject) => void,
): Promise<void> {
  const { apiVersion, kind } = selection;
  const type = { apiVersion, kind };
  const options = {
    signal,
    ...(selection.namespace !== undefined && { namespace: selection.namespace }),
    ...(selection.labelSelector !== undefined && { labelSelector: selection.labelSelector }),
    ...(selection.name !== undefined && { fieldSelector: `metadata.name=${selection.name}` }),
  };
  let objects = new Map<string, KubeObject>();
  const steps = listAndWatch({
    read: async () => {
      const { items, metadata } = await kube.list(type, options);
      return { items, version: metadata.resourceVersion };
    },
    watch: (version) => kube.watch(type, { ...options, resourceVersion: version }),
    shouldRetry: selection.endsOnOutage === true ? isResourceVersionExpired : undefined,
    backoff: { minMs: RETRY_INTERVAL_MS, maxMs: RETRY_INTERVAL_MS },
    signal,
  });
  for await (const step of steps) {
    if (step.kind === 'read') {
      // List items have no apiVersion or kind.
      objects = new Map(step.state.items.map((item) => [idOf(item), { ...item, apiVersion, kind }]));
      report(objects);
    } else if (step.kind === 'event' && step.event.type !== 'BOOKMARK') {
      const { type: change, object } = step.event;
      if (change === 'DELETED') objects.delete(idOf(object));
      else objects.set(idOf(object), object);
      report(objects, object);
    }
  }
}

/** Polls an object that may be read but not watched. */
async function streamByPolling(
  kube: KubeClient,
  selection: WatchSelection,
  signal: AbortSignal,
  report: (objects: ReadonlyMap<string, KubeObject>) => void,
): Promise<void> {
  while (!signal.aborted) {
    try {
      report(await readOne(kube, selection, signal));
    } catch (error) {
      if (signal.aborted) return;
      if (!isRetryable(error)) throw error;
    }
    await sleepUnlessAborted(RETRY_INTERVAL_MS, signal);
  }
}

async function readOne(
  kube: KubeClient,
  selection: WatchSelection,
  signal: AbortSignal,
): Promise<Map<string, KubeObject>> {
  const { apiVersion, kind, namespace, name = '' } = selection;
  const object = await kube.get(
    { apiVersion, kind, name, ...(namespace !== undefined && { namespace }) },
    { signal },
  );
  return new Map(object === undefined ? [] : [[idOf(object), object]]);
}

const idOf = (object: KubeObject): string =>
  object.metadata.uid ?? `${object.metadata.namespace ?? ''}/${object.metadata.name}`;
