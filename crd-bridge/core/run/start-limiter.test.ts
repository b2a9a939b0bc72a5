import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createStartLimiter } from './start-limiter.js';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const setup = (slots: number, quiet = 0) => {
  const enqueued: string[] = [];
  const limiter = createStartLimiter({
    maxSlots: slots,
    holdMs: 60_000,
    quietMs: () => quiet,
    enqueue: (key) => enqueued.push(key),
  });
  return { room: limiter, woken: enqueued };
};

describe('the start limiter', () => {
  it('grants each slot once, in request order [S5.16]', () => {
    const { room: limiter, woken: enqueued } = setup(2);
    expect(['a', 'b', 'c', 'd', 'c'].map((uid) => limiter.acquire(uid, `ns/${uid}`))).toEqual([
      true,
      true,
      false,
      false,
      false,
    ]);
    expect(limiter.waiting).toBe(2);
    limiter.release('b');
    limiter.release('b');
    expect(enqueued).toEqual(['ns/c']);
    expect(limiter.acquire('c', 'ns/c')).toBe(true);
    // The freed slot is already reassigned, so a new arrival does not get it.
    expect(limiter.acquire('e', 'ns/e')).toBe(false);
    limiter.release('a');
    limiter.release('c');
    expect(enqueued).toEqual(['ns/c', 'ns/d', 'ns/e']);
    expect(limiter.waiting).toBe(0);
  });

  it('divides its slots among the current bridges [S6.26]', () => {
    let bridges = 2;
    const limiter = createStartLimiter({
      maxSlots: 4,
      holdMs: 60_000,
      enqueue: () => undefined,
      bridges: () => bridges,
    });
    expect(['a', 'b', 'c', 'd', 'e'].filter((uid) => limiter.acquire(uid, uid))).toEqual(['a', 'b']);
    bridges = 1;
    limiter.release('a');
    expect(limiter.waiting).toBe(0);
  });

  it('drops objects that are no longer waiting', () => {
    const { room: limiter, woken: enqueued } = setup(1);
    for (const uid of ['a', 'b', 'c', 'd']) limiter.acquire(uid, uid);
    limiter.stopWaiting('b');
    limiter.release('c');
    limiter.release('a');
    expect(enqueued).toEqual(['d']);
  });

  /** Returns a function that takes every free slot. */
  function filler(limiter: ReturnType<typeof createStartLimiter>): () => string[] {
    let count = 0;
    return () => {
      const uids: string[] = [];
      for (;;) {
        const uid = `u-${(count += 1)}`;
        if (!limiter.acquire(uid, uid)) {
          limiter.stopWaiting(uid);
          return uids;
        }
        uids.push(uid);
      }
    };
  }

  it('adds slots when runs are picked up promptly, and removes slots when they are late', () => {
    const { room: limiter } = setup(160);
    const fill = filler(limiter);
    const pickUp = (uids: readonly string[]): void => {
      for (const uid of uids) limiter.markPickedUp(uid);
    };
    const first = fill();
    expect(first).toHaveLength(40);
    vi.advanceTimersByTime(1000);
    pickUp(first);
    const second = fill();
    expect(second).toHaveLength(80);
    pickUp(second);
    const third = fill();
    expect(third).toHaveLength(160);
    pickUp(third);
    const most = fill();
    expect(most).toHaveLength(160);
    vi.advanceTimersByTime(3000);
    pickUp(most);
    const late = fill();
    expect(late).toHaveLength(160);
    vi.advanceTimersByTime(10_000);
    pickUp(late.slice(0, 10));
    expect(fill()).toHaveLength(0);
    pickUp(late.slice(0, -1));
    expect(fill()).toHaveLength(3);
  });

  it('begins the next burst with 40 slots', () => {
    const { room: limiter } = setup(100);
    const fill = filler(limiter);
    const first = fill();
    vi.advanceTimersByTime(10_000);
    for (const uid of first) limiter.markPickedUp(uid);
    expect(fill()).toHaveLength(40);
  });

  it('does not count the time for which a run has kept its turn as lateness', () => {
    const { room: limiter } = setup(100);
    const fill = filler(limiter);
    const first = fill();
    vi.advanceTimersByTime(10_000);
    for (const uid of first) limiter.acquire(uid, uid);
    for (const uid of first) limiter.markPickedUp(uid);
    expect(fill()).toHaveLength(80);
  });

  it('does not count the quiet period of a run as lateness', () => {
    const { room: limiter } = setup(100, 5000);
    const fill = filler(limiter);
    const first = fill();
    vi.advanceTimersByTime(5500);
    for (const uid of first) limiter.markPickedUp(uid);
    expect(fill()).toHaveLength(80);
  });

  it('reclaims the slot of a run that is never picked up', () => {
    const { room: limiter, woken: enqueued } = setup(1);
    limiter.acquire('a', 'a');
    limiter.acquire('b', 'b');
    vi.advanceTimersByTime(59_999);
    expect(enqueued).toEqual([]);
    vi.advanceTimersByTime(1);
    expect(enqueued).toEqual(['b']);
  });
});
