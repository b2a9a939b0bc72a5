import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { KubeClient, ListOptions } from './client.js';
import { KubeError } from './error.js';
import { listPages, nextPageLimit } from './pages.js';

const MIB = 1024 * 1024;
const TYPE = { apiVersion: 'v1', kind: 'Thing' };

/** A fake server that lists objects of the given sizes and records its requests. */
function server(sizes: readonly number[]) {
  const requests: ListOptions[] = [];
  const pages: number[] = [];
  const kube = {
    list: (_type: object, options: ListOptions) => {
      requests.push(options);
      const from = Number(options.continue ?? 0);
      const items = sizes.slice(from, from + (options.limit ?? sizes.length));
      const bytes = items.reduce((sum, size) => sum + size, 0);
      if (bytes > (options.maxBytes ?? Number.POSITIVE_INFINITY))
        return Promise.reject(new KubeError('large', { code: 0, reason: 'AnswerTooLarge' }));
      pages.push(bytes);
      const end = from + items.length;
      const more = end < sizes.length ? { continue: String(end) } : {};
      return Promise.resolve({ metadata: { resourceVersion: '7', ...more }, items, bytes });
    },
  } as unknown as KubeClient;
  return { kube, asked: requests, pages };
}

async function all(kube: KubeClient, options?: ListOptions): Promise<number[]> {
  const items: number[] = [];
  for await (const page of listPages<number>(kube, TYPE, options)) items.push(...page.items);
  return items;
}

it('lists large objects in pages of at most 8 MiB and small objects in few pages [S6.16]', async () => {
  const large = server(Array.from({ length: 100 }, () => 0.8 * MIB));
  expect(await all(large.kube)).toHaveLength(100);
  expect(Math.max(...large.pages)).toBeLessThanOrEqual(8 * MIB);

  const small = server(Array.from({ length: 5000 }, () => 500));
  expect(await all(small.kube)).toHaveLength(5000);
  expect(small.pages.length).toBeLessThan(15);
});

it('retries an oversized page with a lower limit, and accepts a single object of any size', async () => {
  const mixed = server(Array.from({ length: 1000 }, (_, index) => (index % 200 < 150 ? 2000 : MIB)));
  expect(await all(mixed.kube)).toHaveLength(1000);
  expect(Math.max(...mixed.pages)).toBeLessThanOrEqual(8 * MIB);
  const huge = server([1000, 20 * MIB, 30 * MIB, 1000]);
  expect(await all(huge.kube)).toEqual([1000, 20 * MIB, 30 * MIB, 1000]);
});

it('lists every object once and in order, for any sizes', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.oneof(fc.integer({ min: 1, max: 5000 }), fc.integer({ min: 1, max: 20 * MIB })), {
        maxLength: 600,
      }),
      async (sizes) => {
        const { kube, asked: requests, pages } = server(sizes);
        expect(await all(kube)).toEqual(sizes);
        expect(requests.every(({ limit = 0 }) => limit >= 1 && limit <= 500)).toBe(true);
        expect(pages.every((bytes) => bytes <= 8 * MIB || sizes.includes(bytes))).toBe(true);
      },
    ),
  );
});

it('sends the resourceVersion only with the first page, and the selector with every page', async () => {
  const { kube, asked: requests } = server(Array.from({ length: 40 }, () => 100));
  await all(kube, { labelSelector: 'a=b', resourceVersion: '5', resourceVersionMatch: 'NotOlderThan' });
  expect(requests[0]).toMatchObject({ resourceVersion: '5', labelSelector: 'a=b' });
  expect(requests[1]).toMatchObject({ continue: '16', labelSelector: 'a=b' });
  expect(requests[1]).not.toHaveProperty('resourceVersion');
});

it.each([
  [16, { count: 16, bytes: 16 * MIB }, 2],
  [16, { count: 16, bytes: 64 * MIB }, 1],
  [16, { count: 16, bytes: 160 }, 64],
  [400, { count: 400, bytes: 400 }, 500],
  [16, { count: 0, bytes: 80 }, 16],
  [16, { count: 16 }, 16],
])('after limit %i returns %o, the next limit is %i', (limit, page, next) => {
  expect(nextPageLimit(limit, page)).toBe(next);
});
