import { expect, it } from 'vitest';
import type { Change } from '../../../kube/informer.js';
import { createMirrorPace } from './pace.js';
import type { CachedExecution } from '../types.js';

function pace() {
  let handler: (change: Change<CachedExecution>) => void = () => undefined;
  const now = createMirrorPace({ onChange: (given) => void (handler = given) }, { stepsPerSecond: 5 });
  const change = (kind: 'set' | 'gone', uid: number, status?: object): void => {
    handler({
      kind,
      object: { metadata: { name: 'x', uid: String(uid) }, status },
    } as Change<CachedExecution>);
  };
  const live = (count: number): void => {
    for (let uid = 0; uid < count; uid += 1) change('set', uid, { phase: 'Running', temporal: {} });
  };
  return { now, change, live };
}

it('mirrors the first change promptly when few runs are live [S6.6]', () => {
  const { now, live } = pace();
  expect(now()).toEqual({ beginMs: 400, intervalMs: 0 });
  live(10);
  expect(now()).toEqual({ beginMs: 400, intervalMs: 0 });
});

it('mirrors every change immediately for a moderate number of runs', () => {
  const { now, live } = pace();
  live(11);
  expect(now()).toEqual({ beginMs: 1000, intervalMs: 0 });
  live(20);
  expect(now()).toEqual({ beginMs: 1000, intervalMs: 0 });
});

it.each([
  [25, { beginMs: 2000, intervalMs: 1000 }],
  [35, { beginMs: 4000, intervalMs: 3000 }],
  [5000, { beginMs: 5000, intervalMs: 5000 }],
])('throttles %i live runs, by at most 5 s [S6.6]', (count, expected) => {
  const { now, live } = pace();
  live(count);
  expect(now()).toEqual(expected);
});

it('counts queued runs, but neither proposals nor ended runs', () => {
  const { now, change, live } = pace();
  live(35);
  change('set', 50, { phase: 'Pending' });
  change('set', 51, { phase: 'Pending', approval: {} });
  for (let uid = 0; uid < 10; uid += 1) change('set', uid, { phase: 'Succeeded', temporal: {} });
  for (let uid = 10; uid < 15; uid += 1) change('gone', uid, { phase: 'Running', temporal: {} });
  expect(now().intervalMs).toBe(200);
});
