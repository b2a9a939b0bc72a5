import { describe, expect, it } from 'vitest';
import { nextDriftCheck } from './drift-window.js';

const HOUR = 3_600_000;
const at = (text: string): number => Date.parse(text);
const schedule = {
  intervalMs: 24 * HOUR,
  startTime: '07:00:00',
  endTime: '22:00:00',
  timeZone: 'UTC',
};
const uids = Array.from({ length: 50 }, (_, i) => `uid-${i}-${i * 7919}`);

describe('the next drift check', () => {
  it('is one interval after the last, if that is within the window [T13.1]', () => {
    const last = at('2026-05-01T09:30:00Z');
    expect(nextDriftCheck(schedule, { now: last + HOUR, last, uid: 'u' })).toBe(last + 24 * HOUR);
  });

  it('is moved into the window and spread across it by UID [T13.1]', () => {
    const last = at('2026-05-01T23:00:00Z');
    const found = uids.map((uid) => nextDriftCheck(schedule, { now: last, last, uid }));
    for (const time of found) {
      expect(time).toBeGreaterThanOrEqual(at('2026-05-03T07:00:00Z'));
      expect(time).toBeLessThan(at('2026-05-03T22:00:00Z'));
    }
    expect(new Set(found).size).toBeGreaterThan(40);
  });

  it("uses the window's time zone, including on daylight saving changes [T13.1]", () => {
    const zoned = { ...schedule, startTime: '07:00', endTime: '07:30', timeZone: 'Europe/Berlin' };
    const summer = nextDriftCheck(zoned, { now: at('2026-07-01T00:00:00Z'), last: 0, uid: 'u' });
    expect(summer).toBeGreaterThanOrEqual(at('2026-07-01T05:00:00Z'));
    expect(summer).toBeLessThan(at('2026-07-01T05:30:00Z'));
    const change = at('2026-03-28T12:00:00Z');
    const next = nextDriftCheck(zoned, { now: change, last: change - 24 * HOUR, uid: 'u' });
    expect(next).toBeGreaterThanOrEqual(at('2026-03-29T05:00:00Z'));
    expect(next).toBeLessThan(at('2026-03-29T05:30:00Z'));
  });

  it('supports a window that spans midnight [T13.1]', () => {
    const night = { ...schedule, startTime: '22:00', endTime: '04:00' };
    const last = at('2026-05-01T01:00:00Z');
    expect(nextDriftCheck(night, { now: last, last, uid: 'u' })).toBe(last + 24 * HOUR);
    const noon = at('2026-05-01T12:00:00Z');
    const moved = nextDriftCheck(night, { now: noon, last: noon - 24 * HOUR, uid: 'u' });
    expect(moved).toBeGreaterThanOrEqual(at('2026-05-01T22:00:00Z'));
    expect(moved).toBeLessThan(at('2026-05-02T04:00:00Z'));
  });

  it('is skipped if it is more than an hour late [T13.1]', () => {
    const often = { ...schedule, intervalMs: 2 * HOUR };
    const last = at('2026-05-01T08:00:00Z');
    expect(nextDriftCheck(often, { now: at('2026-05-01T10:30:00Z'), last, uid: 'u' })).toBe(
      at('2026-05-01T10:30:00Z'),
    );
    expect(nextDriftCheck(often, { now: at('2026-05-01T11:30:00Z'), last, uid: 'u' })).toBe(
      at('2026-05-01T12:00:00Z'),
    );
  });

  it('falls within the first interval if there was no earlier check [T13.1]', () => {
    const now = at('2026-05-01T08:00:00Z');
    const whole = { ...schedule, startTime: '00:00', endTime: '23:59:59', intervalMs: HOUR };
    const found = uids.map((uid) => nextDriftCheck(whole, { now, uid }) - now);
    expect(Math.max(...found)).toBeLessThan(HOUR);
    expect(new Set(found).size).toBeGreaterThan(40);
  });
});
