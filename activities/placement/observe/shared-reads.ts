/**
 * Coalesces concurrent reads of the same object. A caller never gets the result of a read that started before its call.
 */

/** Reads the object that `key` identifies. Callers share the returned value and must not modify it. */
export type SharedRead = <T>(key: string, read: () => Promise<T>) => Promise<T>;

/**
 * Callers that arrive while a read of the same key is in flight share the next read, which starts when that one ends.
 */
export function createSharedReads(): SharedRead {
  const reads = new Map<string, { ended: Promise<void>; next?: Promise<unknown> }>();

  function begin<T>(key: string, read: () => Promise<T>): Promise<T> {
    const result = read();
    const end = (): void => {
      if (reads.get(key)?.next === undefined) reads.delete(key);
    };
    reads.set(key, { ended: result.then(end, end) });
    return result;
  }

  return <T>(key: string, read: () => Promise<T>): Promise<T> => {
    const inFlight = reads.get(key);
    if (inFlight === undefined) return begin(key, read);
    inFlight.next ??= inFlight.ended.then(() => begin(key, read));
    return inFlight.next as Promise<T>;
  };
}
