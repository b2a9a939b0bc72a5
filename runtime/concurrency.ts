/**
 * Runs `body` for each item in order, at most `limit` at a time. After an error, it starts no other item, and throws once
 * the running ones have ended.
 *
 * @param afterError `continue` for independent items, which one that always fails must not starve
 */
export async function forEachWithLimit<T>(
  items: readonly T[],
  limit: number,
  body: (item: T) => Promise<void>,
  afterError: 'stop' | 'continue' = 'stop',
): Promise<void> {
  const queue = items.values();
  const errors: unknown[] = [];
  const runSlot = async (): Promise<void> => {
    for (const item of queue) {
      if (errors.length > 0 && afterError === 'stop') return;
      await body(item).catch((error: unknown) => errors.push(error));
    }
  };
  await Promise.all(Array.from({ length: limit }, runSlot));
  if (errors.length > 0) throw errors[0];
}

/** Like {@link forEachWithLimit}, and returns the results in the order of the items. */
export async function mapWithLimit<T, Result>(
  items: readonly T[],
  limit: number,
  body: (item: T) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  await forEachWithLimit([...items.entries()], limit, async ([index, item]) => {
    results[index] = await body(item);
  });
  return results;
}
