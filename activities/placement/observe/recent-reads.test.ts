import { describe, expect, it } from 'vitest';
import { createRecentReads } from './recent-reads.js';

function createFakeHub() {
  const hub = { now: 0, value: 'a', latencyMs: 0 };
  const recent = createRecentReads(() => hub.now);
  const read = (): Promise<string> => {
    hub.now += hub.latencyMs;
    return Promise.resolve(hub.value);
  };
  const readCached = (mayUseCache: boolean, key = 'lease'): Promise<string> =>
    recent({ key, read, mayRecall: mayUseCache, isCacheable: (answer) => answer !== 'held' });
  return { hub, ask: readCached };
}

describe('recent reads [P3.9]', () => {
  it('are cached for two seconds from the request, for callers that allow caching', async () => {
    const { hub, ask: readCached } = createFakeHub();
    hub.latencyMs = 1500;
    await readCached(true);
    Object.assign(hub, { value: 'b', latencyMs: 0 });
    expect([await readCached(true), await readCached(true, 'other')]).toEqual(['a', 'b']);
    hub.now = 2000;
    expect(await readCached(true)).toBe('b');
    hub.value = 'c';
    expect([await readCached(true), await readCached(false), await readCached(true)]).toEqual([
      'b',
      'c',
      'c',
    ]);
  });

  it('do not cache a value that blocks a plan, and evict the previous value', async () => {
    const { hub, ask: readCached } = createFakeHub();
    await readCached(true);
    hub.value = 'held';
    expect([await readCached(false), await readCached(true)]).toEqual(['held', 'held']);
    hub.value = 'b';
    expect(await readCached(true)).toBe('b');
  });
});
