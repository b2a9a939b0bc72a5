/** Writes and undoes objects concurrently where their order cannot matter (S18.10). */
import { isObject } from '../../../../api/core/json.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { CONCURRENT_REQUESTS } from '../../objects/objects.js';

/** Fewer objects gain little, and one at a time, none is written after a failure. */
const MIN_BATCH = 8;

/**
 * Neighbors with the same result form a batch. A selector's objects have no order, and neither have counts that all go the
 * same way. Deletions keep theirs, because it shows after a crash which objects another client has deleted.
 */
export function nameBatch(
  { operation, object, subresource }: Pick<ObjectTask, 'object' | 'subresource'> & { operation: string },
  isSelected: boolean,
): string | undefined {
  if (operation === 'Delete') return undefined;
  if (isSelected) return object.kind;
  return subresource === 'scale' && isObject(object.spec)
    ? `${object.kind} ${object.spec.replicas === 0}`
    : undefined;
}

/** Yields the results of each batch, in order. After a result that `endsBatch`, no further item of its batch starts. */
export async function* runInBatches<Item, Result>(
  items: readonly Item[],
  options: {
    batchOf: (item: Item) => string | undefined;
    run: (item: Item) => Promise<Result>;
    endsBatch: (result: Result) => boolean;
  },
): AsyncGenerator<Result[]> {
  const names = items.map(options.batchOf);
  for (let start = 0; start < items.length;) {
    let end = start + 1;
    while (names[start] !== undefined && names[end] === names[start]) end += 1;
    if (end - start < MIN_BATCH) end = start + 1;
    let hasEnded = false;
    const results = await mapWithLimit(items.slice(start, end), CONCURRENT_REQUESTS, async (item) => {
      if (hasEnded) return [];
      const result = await options.run(item);
      hasEnded ||= options.endsBatch(result);
      return [result];
    });
    yield results.flatMap((one) => one);
    start = end;
  }
}
