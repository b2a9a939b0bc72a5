/**
 * Lookups in a cache without a scan. A handler sees every cached object at the start, so one that scans another cache
 * takes quadratic time. Create a lookup before the handlers that use it, so that it has the change that they handle.
 */
import { objectStoreKey, type Cacheable, type ObjectStore } from './object-store.js';

type Watched<T extends Cacheable> = Pick<ObjectStore<T>, 'onChange'>;

/** @returns a function that lists the cached objects that have a key */
export function createCacheIndex<T extends Cacheable>(
  cache: Watched<T>,
  keysOf: (object: T) => readonly string[],
): (key: string) => T[] {
  const groups = new Map<string, Map<string, T>>();
  cache.onChange((change) => {
    const { object } = change;
    const id = objectStoreKey(object.metadata.namespace, object.metadata.name);
    const before = change.kind === 'gone' ? object : change.previous;
    for (const key of before === undefined ? [] : keysOf(before)) {
      const group = groups.get(key);
      group?.delete(id);
      if (group?.size === 0) groups.delete(key);
    }
    if (change.kind === 'gone') return;
    for (const key of keysOf(object))
      groups.set(key, (groups.get(key) ?? new Map<string, T>()).set(id, object));
  });
  return (key) => [...(groups.get(key)?.values() ?? [])];
}

/** @returns a function that lists the cached objects that match */
export function createCacheSubset<T extends Cacheable>(
  cache: Watched<T>,
  matches: (object: T) => boolean,
): () => T[] {
  const find = createCacheIndex(cache, (object) => (matches(object) ? [''] : []));
  return () => find('');
}
