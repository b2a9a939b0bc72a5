import { describe, expect, it } from 'vitest';
import { findLosses, type StepSnapshot } from './support/losses.js';

const snapshot = (
  step: string,
  written: string[],
  held: Partial<StepSnapshot['held']>,
  used?: string[],
): StepSnapshot => ({
  step,
  written,
  held: { east: [], west: [], ...held },
  used,
});
const A = '1 east 100';
const B = '2 east 200';
const C = '3 west 300';

describe('finding lost lines', () => {
  it('finds no loss if the application has every written line', () => {
    expect(
      findLosses([
        snapshot('deploy', [A, B], { east: [A, B], west: [A] }, [A, B]),
        snapshot('demote', [A, B], { east: [A, B], west: [A, B] }),
        snapshot('place west', [A, B, C], { east: [A, B], west: [A, B, C] }, [A, B, C]),
      ]),
    ).toEqual([]);
  });

  it('reports the step after which no copy has a line', () => {
    expect(
      findLosses([
        snapshot('deploy', [A], { east: [A], west: [A] }, [A]),
        snapshot('remove the decision', [A], { west: [A] }),
        snapshot('clear the flag', [A], {}),
        snapshot('wait', [A], {}),
      ]),
    ).toEqual([{ line: A, step: 'clear the flag', how: 'gone', isExcused: false }]);
  });

  it('counts a line as left behind if a copy has it but the application continues without it', () => {
    const snapshots = [
      snapshot('deploy', [A], { east: [A], west: [A] }, [A]),
      snapshot('place west', [A, C], { east: [A], west: [A, C] }, [C]),
    ];
    expect(findLosses(snapshots)).toEqual([{ line: A, step: 'place west', how: 'left', isExcused: false }]);
  });

  it('excuses only the lines that never reached the failover target', () => {
    const snapshots = (west: string[]): StepSnapshot[] => [
      snapshot('deploy', [A, B], { east: [A, B], west }, [A, B]),
      { ...snapshot('promote west', [A, B], { east: [A, B], west: [] }), takes: 'west' },
      snapshot('place west', [A, B, C], { east: [A, B], west: [C] }, [C]),
    ];
    expect(findLosses(snapshots([A])).map(({ line, isExcused }) => [line, isExcused])).toEqual([
      [A, false],
      [B, true],
    ]);
  });

  it('does not count a line that reappears or has not been written yet', () => {
    expect(
      findLosses([
        snapshot('deploy', [A], { east: [A] }, [A]),
        snapshot('copying', [A], {}),
        snapshot('copied', [A], { west: [A] }),
        snapshot('place west', [A, C], { west: [A, C] }, [A, C]),
      ]),
    ).toEqual([]);
  });

  it('reports the first snapshot of a line that was already lost by then', () => {
    const snapshots = [
      snapshot('deploy', [A], { east: [A] }, [A]),
      snapshot('lose', [A, B], { east: [A] }, [A]),
    ];
    expect(findLosses(snapshots)).toEqual([{ line: B, step: 'lose', how: 'gone', isExcused: false }]);
  });
});
