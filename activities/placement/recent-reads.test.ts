import { describe, expect, it } from 'vitest';
import { createRecentReads } from './recent-reads.js';

function hubOf() {
  const hub = { now: 0, value: 'a', latencyMs: 0 };
  const recent = createRecentReads(() => hub.now);
  const read = (): Promise<string> => {
    hub.now += hub.latencyMs;
    return Promise.resolve(hub.value);
  };
  const ask = (mayRecall: boolean, key = 'lease'): Promise<string> =>
    recent({ key, read, mayRecall, isUsual: (answer) => answer !== 'held' });
  return { hub, ask };
}

describe('recent reads [P3.9]', () => {
  it('are cached for two seconds from the request, for callers that allow caching', async () => {
    const { hub, ask } = hubOf();
    hub.latencyMs = 1500;
    await ask(true);
    Object.assign(hub, { value: 'b', latencyMs: 0 });
    expect([await ask(true), await ask(true, 'other')]).toEqual(['a', 'b']);
    hub.now = 2000;
    expect(await ask(true)).toBe('b');
    hub.value = 'c';
    expect([await ask(true), await ask(false), await ask(true)]).toEqual(['b', 'c', 'c']);
  });

  it('do not cache a value that blocks a plan, and evict the previous value', async () => {
    const { hub, ask } = hubOf();
    await ask(true);
    hub.value = 'held';
    expect([await ask(false), await ask(true)]).toEqual(['held', 'held']);
    hub.value = 'b';
    expect(await ask(true)).toBe('b');
  });
});
