import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { nameBatch, runInBatches } from './batches.js';

async function runAll(names: (string | undefined)[], failsAt = -1) {
  const sizes: number[] = [];
  const batches = runInBatches([...names.keys()], {
    batchOf: (index) => names[index],
    run: (index) => setImmediate(index),
    endsBatch: (index) => index === failsAt,
  });
  for await (const results of batches) sizes.push(results.length);
  return sizes;
}
const many = (count: number, name?: string) => Array.from({ length: count }, () => name);

describe('batches [S18.10]', () => {
  it('join only many neighbors of the same name', async () => {
    expect(await runAll([...many(2, 'a'), ...many(9, 'b'), ...many(8, 'c')])).toEqual([1, 1, 9, 8]);
    expect(await runAll(many(9))).toHaveLength(9);
  });

  it('start nothing after a failure', async () => {
    expect(await runAll(many(100, 'a'), 0)).toEqual([16]);
  });

  it('keep a stop before a start, and named patches and deletions in order', () => {
    const name = (operation: string, replicas: number, subresource?: 'scale', isSelected = false) =>
      nameBatch(
        {
          operation,
          subresource,
          object: { kind: 'Deployment', metadata: { name: 'a' }, spec: { replicas } },
        },
        isSelected,
      );
    expect(name('Patch', 2, 'scale')).toBe(name('Patch', 3, 'scale'));
    expect(name('Patch', 0, 'scale')).not.toBe(name('Patch', 3, 'scale'));
    expect([name('Patch', 0), name('Delete', 0, undefined, true)]).toEqual([undefined, undefined]);
  });
});
