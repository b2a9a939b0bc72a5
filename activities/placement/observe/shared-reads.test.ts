import { expect, it } from 'vitest';
import { createSharedReads } from './shared-reads.js';

it('shares one new read among the callers that arrive while a read is in flight', async () => {
  const share = createSharedReads();
  let reads = 0;
  const read = () => Promise.resolve((reads += 1));
  expect(await Promise.all(['a', 'a', 'b', 'a'].map((key) => share(key, read)))).toEqual([1, 3, 2, 3]);
  expect(await share('a', read)).toBe(4);
});

it('does not pass a failure on to the next read', async () => {
  const share = createSharedReads();
  const [first, second] = [
    share('a', () => Promise.reject(new Error('away'))),
    share('a', () => Promise.resolve('back')),
  ];
  await expect(first).rejects.toThrow('away');
  expect(await second).toBe('back');
});
