import { expect, it, onTestFinished, vi } from 'vitest';
import { startPlacementProgressPrinter, failsForMissingData } from './lines.js';

it('prints the later messages of a step only if it takes long, and prints each line once [P10.4]', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const printed: string[] = [];
  const lines = startPlacementProgressPrinter((text) => void printed.push(text), Date.now);
  lines.show('R4', 'R4: waiting; last seen: syncing');
  vi.advanceTimersByTime(4000);
  lines.show('R5', 'R5: waiting; last seen: state Primary');
  vi.advanceTimersByTime(4000);
  lines.show('R5', 'R5: waiting; last seen: claim data is in use');
  vi.advanceTimersByTime(60_000);
  lines.show('R5', 'VolumesInUse: R5: waiting; last seen: claim data is in use', (text) => `! ${text}`);
  lines.show('R5', 'VolumesInUse: R5: waiting; last seen: two pods', (text) => `! ${text}`);
  vi.advanceTimersByTime(60_000);
  lines.stop();
  expect(printed).toEqual([
    'R4: waiting; last seen: syncing',
    'R5: waiting; last seen: state Primary',
    'R5: waiting; last seen: claim data is in use',
    '! VolumesInUse: R5: waiting; last seen: claim data is in use',
  ]);
});

it.each([
  [{}, true],
  [{ acceptLoss: true }, false],
  [{ strict: false }, false],
  [{ strict: true, acceptLoss: true }, true],
])('with the flags %j, a held loss fails the command: %s [P29.5]', (flags, fails) => {
  expect(failsForMissingData({ kind: 'Old', message: '', isHeld: true }, flags)).toBe(fails);
});
