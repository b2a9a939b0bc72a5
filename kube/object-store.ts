/** The fields that a cache needs from an object of any type. */
export interface Cacheable {
  apiVersion?: string;
  kind?: string;
  metadata: {
    name: string;
    namespace?: string;
    uid?: string;
    resourceVersion?: string;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    finalizers?: string[];
  };
  status?: object;
  /** Set only if `trim` reduced the object so much that it supports decisions but must not be the basis of a write. */
  stub?: object;
}

/** A change to a cached object. */
export type Change<T> = { kind: 'set'; object: T; previous?: T } | { kind: 'gone'; object: T };

/** An item of a metadata-only list. */
export interface ListedVersion {
  namespace: string | undefined;
  name: string;
  uid: string | undefined;
  resourceVersion: string | undefined;
}

/**
 * The objects of one kind, assembled from lists, watches and write responses, which can arrive out of order. The newest
 * version wins, and a deleted object stays deleted.
 */
export interface ObjectStore<T extends Cacheable> {
  get: (namespace: string | undefined, name: string) => T | undefined;
  list: () => T[];
  size: () => number;
  /** Stores an object unless a newer version is already stored. */
  set: (raw: T) => void;
  /** @param at the resource version at which the deletion was observed */
  remove: (object: T, at: string | undefined) => void;
  /** Removes the objects that are missing from a complete list at that version. */
  keepOnly: (uids: ReadonlySet<string | undefined>, version: string) => void;
  /** Records that the server's storage was rolled back. Stored versions are ignored until the next complete list. */
  markRolledBack: () => void;
  /** Compares the store with a complete list of names and versions. */
  compare: (items: readonly ListedVersion[], version: string) => StoreComparison<T>;
  /** Calls the handler for every stored object and for every later change. */
  onChange: (handler: (change: Change<T>) => void) => void;
}

/** The differences between the store and a complete list. */
export interface StoreComparison<T> {
  /** Listed objects that the store lacks or holds in an older version. */
  missed: ListedVersion[];
  /** Stored objects that are no longer listed. */
  removed: T[];
  /** Whether a listed version is older than the stored one, which means that the server's storage was rolled back. */
  isRolledBack: boolean;
}

const MAX_TOMBSTONES = 4096;

export function createObjectStore<T extends Cacheable>({
  apiVersion,
  kind,
  trim,
}: {
  apiVersion: string;
  kind: string;
  trim: (object: T) => T;
}): ObjectStore<T> {
  const objects = new Map<string, T>();
  const handlers: ((change: Change<T>) => void)[] = [];
  const tombstones = createTombstones();
  let wasRolledBack = false;

  const emit = (change: Change<T>): void => {
    for (const handler of handlers) handler(change);
  };

  function set(raw: T): void {
    const { uid } = raw.metadata;
    if (tombstones.covers(raw.metadata)) return;
    const key = objectStoreKey(raw.metadata.namespace, raw.metadata.name);
    const previous = objects.get(key);
    const sameUid = previous !== undefined && previous.metadata.uid === uid;
    if (
      sameUid &&
      !wasRolledBack &&
      !isNewerResourceVersion(raw.metadata.resourceVersion, previous.metadata.resourceVersion)
    )
      return;
    // List items lack apiVersion and kind.
    const typed: T = { ...raw, apiVersion, kind };
    const object = trim(typed);
    objects.set(key, object);
    if (previous !== undefined && !sameUid) emit({ kind: 'gone', object: previous });
    emit({ kind: 'set', object, ...(sameUid && { previous }) });
  }

  function remove(object: T, at: string | undefined): void {
    tombstones.add(object.metadata.uid, at);
    const key = objectStoreKey(object.metadata.namespace, object.metadata.name);
    const known = objects.get(key);
    if (known === undefined || known.metadata.uid !== object.metadata.uid) return;
    objects.delete(key);
    emit({ kind: 'gone', object: known });
  }

  return {
    get: (namespace, name) => objects.get(objectStoreKey(namespace, name)),
    list: () => [...objects.values()],
    size: () => objects.size,
    set,
    remove,
    keepOnly(uids, version) {
      for (const object of [...objects.values()]) {
        // Keep objects that were added by a write after the list was taken.
        const isLater = !wasRolledBack && isNewerResourceVersion(object.metadata.resourceVersion, version);
        if (!uids.has(object.metadata.uid) && !isLater) remove(object, version);
      }
      wasRolledBack = false;
    },
    markRolledBack() {
      wasRolledBack = true;
      tombstones.clear();
    },
    compare: (items, version) => compare(objects, items, version, tombstones.covers),
    onChange(handler) {
      handlers.push(handler);
      for (const object of objects.values()) handler({ kind: 'set', object });
    },
  };
}

function compare<T extends Cacheable>(
  objects: ReadonlyMap<string, T>,
  items: readonly ListedVersion[],
  version: string,
  isGone: (item: ListedVersion) => boolean,
): StoreComparison<T> {
  let isRolledBack = false;
  const missed = items.filter((item) => {
    const known = objects.get(objectStoreKey(item.namespace, item.name))?.metadata;
    if (known === undefined) return !isGone(item);
    if (known.uid !== item.uid) return !isNewerResourceVersion(known.resourceVersion, version);
    if (isNewerResourceVersion(item.resourceVersion, known.resourceVersion)) return true;
    // The list should have included the stored version. The server was rolled back and has since passed that version
    // again.
    const isReverted = item.resourceVersion !== known.resourceVersion;
    if (!isReverted || isNewerResourceVersion(known.resourceVersion, version)) return false;
    isRolledBack = true;
    return true;
  });
  const present = new Set(items.map(({ uid }) => uid));
  const removed = [...objects.values()].filter(
    ({ metadata }) =>
      !present.has(metadata.uid) && !isNewerResourceVersion(metadata.resourceVersion, version),
  );
  return { missed, removed, isRolledBack };
}

/** The resource version at which each object disappeared, by UID. */
interface Tombstones {
  add: (uid: string | undefined, at: string | undefined) => void;
  /**
   * Whether this version predates the object's removal. A late write response must not resurrect a deleted object. An
   * object that only stopped matching the selector may return with a newer version.
   */
  covers: (seen: { uid?: string | undefined; resourceVersion?: string | undefined }) => boolean;
  clear: () => void;
}

function createTombstones(): Tombstones {
  const goneAt = new Map<string, string>();
  return {
    add(uid, at) {
      if (uid === undefined || at === undefined) return;
      goneAt.set(uid, at);
      if (goneAt.size > MAX_TOMBSTONES) goneAt.delete(goneAt.keys().next().value ?? '');
    },
    covers({ uid, resourceVersion }) {
      const at = uid === undefined ? undefined : goneAt.get(uid);
      return at !== undefined && !isNewerResourceVersion(resourceVersion, at);
    },
    clear: () => goneAt.clear(),
  };
}

/** An object's key within its kind. */
export const objectStoreKey = (namespace: string | undefined, name: string): string =>
  `${namespace ?? ''}/${name}`;

/** Compares resource versions of one server. They are increasing integers, so a longer one is newer. */
export function isNewerResourceVersion(candidate: string | undefined, known: string | undefined): boolean {
  if (candidate === undefined || known === undefined) return true;
  return candidate.length === known.length ? candidate > known : candidate.length > known.length;
}
