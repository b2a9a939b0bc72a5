import { describe, expect, it } from 'vitest';
import { lossesOf, type Sight } from './support/losses.js';

const look = (step: string, written: string[], held: Partial<Sight['held']>, used?: string[]): Sight => ({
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
      lossesOf([
        look('deploy', [A, B], { east: [A, B], west: [A] }, [A, B]),
        look('demote', [A, B], { east: [A, B], west: [A, B] }),
        look('place west', [A, B, C], { east: [A, B], west: [A, B, C] }, [A, B, C]),
      ]),
    ).toEqual([]);
  });

  it('reports the step after which no copy has a line', () => {
    expect(
      lossesOf([
        look('deploy', [A], { east: [A], west: [A] }, [A]),
        look('remove the decision', [A], { west: [A] }),
        look('clear the flag', [A], {}),
        look('wait', [A], {}),
      ]),
    ).toEqual([{ line: A, step: 'clear the flag', how: 'gone', isExcused: false }]);
  });

  it('counts a line as left behind if a copy has it but the application continues without it', () => {
    const sights = [
      look('deploy', [A], { east: [A], west: [A] }, [A]),
      look('place west', [A, C], { east: [A], west: [A, C] }, [C]),
    ];
    expect(lossesOf(sights)).toEqual([{ line: A, step: 'place west', how: 'left', isExcused: false }]);
  });

  it('excuses only the lines that never reached the failover target', () => {
    const sights = (west: string[]): Sight[] => [
      look('deploy', [A, B], { east: [A, B], west }, [A, B]),
      { ...look('promote west', [A, B], { east: [A, B], west: [] }), takes: 'west' },
      look('place west', [A, B, C], { east: [A, B], west: [C] }, [C]),
    ];
    expect(lossesOf(sights([A])).map(({ line, isExcused }) => [line, isExcused])).toEqual([
      [A, false],
      [B, true],
    ]);
  });

  it('does not count a line that reappears or has not been written yet', () => {
    expect(
      lossesOf([
        look('deploy', [A], { east: [A] }, [A]),
        look('copying', [A], {}),
        look('copied', [A], { west: [A] }),
        look('place west', [A, C], { west: [A, C] }, [A, C]),
      ]),
    ).toEqual([]);
  });

  it('reports the first snapshot of a line that was already lost by then', () => {
    const sights = [look('deploy', [A], { east: [A] }, [A]), look('lose', [A, B], { east: [A] }, [A])];
    expect(lossesOf(sights)).toEqual([{ line: B, step: 'lose', how: 'gone', isExcused: false }]);
  });
});
