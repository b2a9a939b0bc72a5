/** Reads of one thing by many at once, made into few. No answer is older than its question. */

/** Reads what `key` names. All who share a read get the same value, and must not change it. */
export type SharedRead = <T>(key: string, read: () => Promise<T>) => Promise<T>;

/** Whoever asks while a read of the same key is under way shares the next one, which begins when that has ended. */
export function createSharedReads(): SharedRead {
  const reads = new Map<string, { ended: Promise<void>; next?: Promise<unknown> }>();

  function begin<T>(key: string, read: () => Promise<T>): Promise<T> {
    const answer = read();
    const end = (): void => {
      if (reads.get(key)?.next === undefined) reads.delete(key);
    };
    reads.set(key, { ended: answer.then(end, end) });
    return answer;
  }

  return <T>(key: string, read: () => Promise<T>): Promise<T> => {
    const underWay = reads.get(key);
    if (underWay === undefined) return begin(key, read);
    underWay.next ??= underWay.ended.then(() => begin(key, read));
    return underWay.next as Promise<T>;
  };
}
