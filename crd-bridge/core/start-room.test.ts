import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createStartRoom } from './start-room.js';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const setup = (places: number, quiet = 0) => {
  const woken: string[] = [];
  const room = createStartRoom({
    places,
    holdMs: 60_000,
    quietMs: () => quiet,
    wake: (key) => woken.push(key),
  });
  return { room, woken };
};

describe('the start limiter', () => {
  it('grants each slot once, in request order [S5.16]', () => {
    const { room, woken } = setup(2);
    expect(['a', 'b', 'c', 'd', 'c'].map((uid) => room.enter(uid, `ns/${uid}`))).toEqual([
      true,
      true,
      false,
      false,
      false,
    ]);
    expect(room.waiting).toBe(2);
    room.leave('b');
    room.leave('b');
    expect(woken).toEqual(['ns/c']);
    expect(room.enter('c', 'ns/c')).toBe(true);
    // The freed slot is already reassigned, so a new arrival does not get it.
    expect(room.enter('e', 'ns/e')).toBe(false);
    room.leave('a');
    room.leave('c');
    expect(woken).toEqual(['ns/c', 'ns/d', 'ns/e']);
    expect(room.waiting).toBe(0);
  });

  it('divides its slots among the current bridges [S6.26]', () => {
    let bridges = 2;
    const room = createStartRoom({
      places: 4,
      holdMs: 60_000,
      wake: () => undefined,
      bridges: () => bridges,
    });
    expect(['a', 'b', 'c', 'd', 'e'].filter((uid) => room.enter(uid, uid))).toEqual(['a', 'b']);
    bridges = 1;
    room.leave('a');
    expect(room.waiting).toBe(0);
  });

  it('drops objects that are no longer waiting', () => {
    const { room, woken } = setup(1);
    for (const uid of ['a', 'b', 'c', 'd']) room.enter(uid, uid);
    room.giveUp('b');
    room.leave('c');
    room.leave('a');
    expect(woken).toEqual(['d']);
  });

  /** Returns a function that takes every free slot. */
  function filler(room: ReturnType<typeof createStartRoom>): () => string[] {
    let count = 0;
    return () => {
      const uids: string[] = [];
      for (;;) {
        const uid = `u-${(count += 1)}`;
        if (!room.enter(uid, uid)) {
          room.giveUp(uid);
          return uids;
        }
        uids.push(uid);
      }
    };
  }

  it('adds slots when runs are picked up promptly, and removes slots when they are late', () => {
    const { room } = setup(160);
    const fill = filler(room);
    const takeUp = (uids: readonly string[]): void => {
      for (const uid of uids) room.takenUp(uid);
    };
    const first = fill();
    expect(first).toHaveLength(40);
    vi.advanceTimersByTime(1000);
    takeUp(first);
    const second = fill();
    expect(second).toHaveLength(80);
    takeUp(second);
    const third = fill();
    expect(third).toHaveLength(160);
    takeUp(third);
    const most = fill();
    expect(most).toHaveLength(160);
    vi.advanceTimersByTime(3000);
    takeUp(most);
    const late = fill();
    expect(late).toHaveLength(160);
    vi.advanceTimersByTime(10_000);
    takeUp(late.slice(0, 10));
    expect(fill()).toHaveLength(0);
    takeUp(late);
    expect(fill()).toHaveLength(40);
  });

  it('does not count the quiet period of a run as lateness', () => {
    const { room } = setup(100, 5000);
    const fill = filler(room);
    const first = fill();
    vi.advanceTimersByTime(5500);
    for (const uid of first) room.takenUp(uid);
    expect(fill()).toHaveLength(80);
  });

  it('reclaims the slot of a run that is never picked up', () => {
    const { room, woken } = setup(1);
    room.enter('a', 'a');
    room.enter('b', 'b');
    vi.advanceTimersByTime(59_999);
    expect(woken).toEqual([]);
    vi.advanceTimersByTime(1);
    expect(woken).toEqual(['b']);
  });
});
