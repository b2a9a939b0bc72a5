import { describe, expect, it } from 'vitest';
import { findCriticalPath } from './critical-path.js';
import type { StageStatus } from './types.js';

type Timed = [name: string, start?: number, end?: number];

const time = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString();

const stage = (...workflows: Timed[][]): StageStatus => ({
  name: 's',
  phase: 'Succeeded',
  workflowExecutions: workflows.map((actions) => ({
    workflowRef: { name: 'w' },
    phase: 'Succeeded',
    actionStatuses: actions.map(([name, start, end]) => ({
      name,
      phase: 'Succeeded',
      startTime: time(start),
      completionTime: time(end),
    })),
  })),
});

const pathOf = (stages: StageStatus[], start: number, end: number): string[] =>
  findCriticalPath(stages, { start, end }).map((one) => `${one.name ?? 'gap'} ${one.start}-${one.end}`);

describe('the critical path [O6.4]', () => {
  it('follows the slower branch, and shows the gaps', () => {
    const stages = [stage([['fast', 5, 20]], [['slow', 5, 50]]), stage([['verify', 60, 90]])];
    expect(pathOf(stages, 0, 100)).toEqual([
      'gap 0-5',
      'slow 5-50',
      'gap 50-60',
      'verify 60-90',
      'gap 90-100',
    ]);
  });

  it('prefers the same workflow to an unrelated action that ended later', () => {
    const own: Timed[] = [
      ['first', 0, 10],
      ['second', 30, 100],
    ];
    expect(pathOf([stage(own, [['other', 0, 29]])], 0, 100)).toEqual([
      'first 0-10',
      'gap 10-30',
      'second 30-100',
    ]);
  });

  it('ignores actions that never ran or ended after the clock stopped', () => {
    const stages = [
      stage(
        [
          ['a', 0, 10],
          ['skipped', undefined, 11],
          ['running', 11],
        ],
        [['late', 5, 500]],
      ),
    ];
    expect(pathOf(stages, 0, 20)).toEqual(['a 0-10', 'gap 10-20']);
  });

  it('steps over actions that took no time', () => {
    const stages = [
      stage([
        ['a', 0, 10],
        ['b', 10, 10],
        ['c', 10, 10],
        ['d', 10, 20],
      ]),
    ];
    expect(pathOf(stages, 0, 20)).toEqual(['a 0-10', 'd 10-20']);
  });

  it('covers the window exactly, whatever the times are', () => {
    let seed = 1;
    const random = (limit: number): number => (seed = (seed * 48_271) % 2_147_483_647) % limit;
    const actions = (): Timed[] =>
      Array.from({ length: random(8) }, (): Timed => {
        const start = random(100);
        return ['a', start, start + random(30)];
      });
    for (let round = 0; round < 200; round += 1) {
      const path = findCriticalPath([stage(actions(), actions()), stage(actions())], { start: 10, end: 110 });
      expect([10, ...path.map(({ end }) => end)]).toEqual([...path.map(({ start }) => start), 110]);
      expect(path.filter(({ start, end }) => end <= start)).toEqual([]);
    }
  });
});
