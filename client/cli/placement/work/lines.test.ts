import { expect, it, onTestFinished, vi } from 'vitest';
import { startLines } from './lines.js';

it('says what was last seen only of a wait that lasts, and each answer once [P10.4]', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const printed: string[] = [];
  const lines = startLines((text) => void printed.push(text), Date.now);
  lines.show('R4: waits; last seen: syncing');
  vi.advanceTimersByTime(4000);
  lines.show('R5: waits; last seen: state Primary');
  vi.advanceTimersByTime(4000);
  lines.show('R5: waits; last seen: claim data is in use');
  vi.advanceTimersByTime(60_000);
  lines.show('VolumesInUse: R5: waits; last seen: claim data is in use', (text) => `! ${text}`);
  vi.advanceTimersByTime(60_000);
  lines.stop();
  expect(printed).toEqual([
    'R4: waits',
    'R5: waits',
    '  last seen: claim data is in use',
    '! VolumesInUse: R5: waits; last seen: claim data is in use',
  ]);
});
