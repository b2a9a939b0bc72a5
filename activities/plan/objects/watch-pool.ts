import { AsyncLocalStorage } from 'node:async_hooks';
import type { KubeClient } from '../../../kube/client.js';
import { startLongTimer } from '../../../kube/long-timer.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { streamObjects, watchObjectsUntil } from './observe.js';

/** The identity behind a watch. Owners that may see different objects never share a watch. */
export interface WatchOwner {
  kube: KubeClient;
  /** Identifies the identity and the cluster, for example by user name and server address. */
  id: string;
  /** On a target cluster, a shared watch ends at its first failure, so that each wait notices and reports an outage. */
  isTarget?: boolean;
}

/** Shares watches among many waits for single objects. */
export interface WatchPool {
  /**
   * Waits until `check` returns a value for one object. `check` is called with the initial state and after every
   * change, and receives undefined while the object does not exist.
   *
   * The first few waits each get a watch on only their object. If one owner waits for more objects of a kind in a
   * namespace, the additional waits share one watch on all of them. An owner that may not watch all of them keeps one
   * watch per wait.
   *
   * @returns the value from `check`, or undefined on timeout
   * @throws the signal's reason if it is aborted, and KubeError if the object cannot be read at all
   */
  until<T>(
    owner: WatchOwner,
    key: ObjectKey,
    check: (object: KubeObject | undefined) => T | undefined,
    options: { signal: AbortSignal; timeoutMs: number },
  ): Promise<T | undefined>;
}

/** Number of waits per kind and namespace that get their own watch. */
const SINGLE_WATCHES = 4;

interface Group {
  waits: number;
  shared?: SharedWatch;
}

interface SharedWatch {
  users: number;
  stop: AbortController;
  /** Undefined until the first list. */
  objects: ReadonlyMap<string, KubeObject> | undefined;
  isBroken: boolean;
  /** Called with the name of the changed object, or undefined if any may have changed. */
  listeners: Set<(name: string | undefined) => void>;
}

export function createWatchPool(): WatchPool {
  const groups = new Map<string, Group>();
  // A shared watch outlives the wait that started it, so it is not part of that wait's trace.
  const runOutsideTrace = AsyncLocalStorage.snapshot();

  function join(group: Group, owner: WatchOwner, key: ObjectKey): SharedWatch {
    const known = group.shared;
    if (known !== undefined && !known.isBroken) {
      known.users += 1;
      return known;
    }
    const shared: SharedWatch = {
      users: 1,
      stop: new AbortController(),
      objects: undefined,
      isBroken: false,
      listeners: new Set(),
    };
    group.shared = shared;
    const { apiVersion, kind, namespace } = key;
    runOutsideTrace(
      streamObjects,
      owner.kube,
      { apiVersion, kind, namespace, endsOnOutage: owner.isTarget },
      shared.stop.signal,
      (objects, changed) => {
        shared.objects = objects;
        for (const listener of [...shared.listeners]) listener(changed?.metadata.name);
      },
    ).catch(() => {
      // Its users fall back to their own watches.
      shared.isBroken = true;
      for (const listener of [...shared.listeners]) listener(undefined);
    });
    return shared;
  }

  function leave(group: Group, shared: SharedWatch): void {
    shared.users -= 1;
    if (shared.users > 0) return;
    shared.stop.abort();
    if (group.shared === shared) delete group.shared;
  }

  return {
    async until(owner, key, check, options) {
      const id = JSON.stringify([owner.id, key.apiVersion, key.kind, key.namespace ?? '']);
      const group = groups.get(id) ?? { waits: 0 };
      groups.set(id, group);
      group.waits += 1;
      const until = Date.now() + options.timeoutMs;
      try {
        if (group.waits > SINGLE_WATCHES) {
          const shared = join(group, owner, key);
          try {
            const found = await waitOnSharedWatch(shared, key.name, check, options);
            if (found !== BROKEN) return found;
          } finally {
            leave(group, shared);
          }
        }
        return await watchObjectsUntil(owner.kube, { object: key }, ({ object: [found] }) => check(found), {
          signal: options.signal,
          timeoutMs: until - Date.now(),
        });
      } finally {
        group.waits -= 1;
        if (group.waits === 0) groups.delete(id);
      }
    },
  };
}

const BROKEN = Symbol('the shared watch has ended');

/** Waits for one object using a shared watch. */
function waitOnSharedWatch<T>(
  shared: SharedWatch,
  name: string,
  check: (object: KubeObject | undefined) => T | undefined,
  { signal, timeoutMs }: { signal: AbortSignal; timeoutMs: number },
): Promise<T | undefined | typeof BROKEN> {
  return new Promise((resolve, reject) => {
    const end = (finish: () => void): void => {
      endTimer();
      shared.listeners.delete(onChange);
      signal.removeEventListener('abort', onAbort);
      finish();
    };
    const onAbort = (): void => {
      end(() => {
        reject(signal.reason as Error);
      });
    };
    const onChange = (changed: string | undefined): void => {
      if (changed !== undefined && changed !== name) return;
      if (shared.isBroken) {
        end(() => {
          resolve(BROKEN);
        });
        return;
      }
      if (shared.objects === undefined) return;
      try {
        const found = check(findByName(shared.objects, name));
        if (found !== undefined)
          end(() => {
            resolve(found);
          });
      } catch (error) {
        end(() => {
          reject(error instanceof Error ? error : new Error(String(error)));
        });
      }
    };
    const endTimer = startLongTimer(timeoutMs, () => {
      end(() => {
        resolve(undefined);
      });
    });
    signal.addEventListener('abort', onAbort, { once: true });
    shared.listeners.add(onChange);
    if (signal.aborted) onAbort();
    else onChange(undefined);
  });
}

function findByName(objects: ReadonlyMap<string, KubeObject>, name: string): KubeObject | undefined {
  for (const object of objects.values()) if (object.metadata.name === name) return object;
  return undefined;
}
