import { describe, expect, it } from 'vitest';
import { createRecentReads } from './recent-reads.js';

function hubOf() {
  const hub = { now: 0, says: 'a', takes: 0 };
  const recent = createRecentReads(() => hub.now);
  const read = (): Promise<string> => {
    hub.now += hub.takes;
    return Promise.resolve(hub.says);
  };
  const ask = (mayRecall: boolean, key = 'lease'): Promise<string> =>
    recent({ key, read, mayRecall, isUsual: (answer) => answer !== 'held' });
  return { hub, ask };
}

describe('recent reads [P3.9]', () => {
  it('are recalled for two seconds from their question, by who may', async () => {
    const { hub, ask } = hubOf();
    hub.takes = 1500;
    await ask(true);
    Object.assign(hub, { says: 'b', takes: 0 });
    expect([await ask(true), await ask(true, 'other')]).toEqual(['a', 'b']);
    hub.now = 2000;
    expect(await ask(true)).toBe('b');
    hub.says = 'c';
    expect([await ask(true), await ask(false), await ask(true)]).toEqual(['b', 'c', 'c']);
  });

  it('keep nothing that holds a plan up, nor what was known before it', async () => {
    const { hub, ask } = hubOf();
    await ask(true);
    hub.says = 'held';
    expect([await ask(false), await ask(true)]).toEqual(['held', 'held']);
    hub.says = 'b';
    expect(await ask(true)).toBe('b');
  });
});
