import { expect, it } from 'vitest';
import { markSkipped, combineEffects, writeOutcome } from './outcome.js';
import type { EffectStatus } from './outcome.js';

const counts = { round: 1, retryCount: 2 };

it('writes the outcome with its round and retry count', () => {
  const status: EffectStatus = { phase: 'Running', reason: 'Old', message: 'waits' };
  writeOutcome(status, { phase: 'Succeeded', message: 'done', ...counts });
  expect(status).toMatchObject({ phase: 'Succeeded', message: 'done', effect: 'Done', ...counts });
  expect(status.reason).toBeUndefined();
  expect(Date.parse(status.completionTime ?? '')).not.toBeNaN();
});

it('clears the previous message if the outcome has none', () => {
  const status: EffectStatus = { phase: 'Running', message: 'waits' };
  writeOutcome(status, { phase: 'Succeeded', round: 0, retryCount: 0 });
  expect(status).not.toHaveProperty('message');
  expect(status).not.toHaveProperty('retryCount');
});

it('records no effect for a skipped item', () => {
  const status: EffectStatus = { phase: 'Running' };
  writeOutcome(status, { phase: 'Skipped', reason: 'WhenFalse', message: 'no', ...counts });
  expect(status).toMatchObject({ phase: 'Skipped', reason: 'WhenFalse' });
  expect(status).not.toHaveProperty('effect');
});

it.each([
  [undefined, 'None', 'None'],
  ['Unknown', 'None', 'Unknown'],
  ['Done', 'None', 'Done'],
  ['Done', 'Unknown', 'Done'],
  ['None', 'Unknown', 'Unknown'],
] as const)(
  'combines an earlier effect %s and a failure with effect %s into %s',
  (before, effect, expected) => {
    const status: EffectStatus = { phase: 'Running', ...(before !== undefined && { effect: before }) };
    writeOutcome(status, { phase: 'Failed', reason: 'Broken', effect, ...counts });
    expect(status.effect).toBe(expected);
  },
);

it('takes the strongest of several effects', () => {
  expect(combineEffects([])).toBe('None');
  expect(combineEffects(['None', 'Unknown'])).toBe('Unknown');
  expect(combineEffects(['Unknown', 'Done', 'None'])).toBe('Done');
});

it('marks an item that never started as skipped', () => {
  const status: EffectStatus = { phase: 'Pending' };
  markSkipped(status, { reason: 'FailFast', message: 'another failed' });
  expect(status).toMatchObject({ phase: 'Skipped', reason: 'FailFast', message: 'another failed' });
  expect(status.completionTime).toBeDefined();
});
