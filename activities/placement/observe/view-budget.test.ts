import { expect, it } from 'vitest';
import { createViewBudget } from './view-budget.js';
import { idleViewSeconds } from '../../../api/placement/crowd.js';

it('stretches the interval with the number of awaited views of a cluster [P3.6]', () => {
  const budget = createViewBudget();
  const ask = (n: number, more = {}) =>
    budget.intervalFor({ cluster: 'west', name: `${n}`, isFast: true, ...more });
  const intervals = Array.from({ length: 100 }, (_, n) => ask(n));
  expect([0, 8, 9, 29, 99].map((n) => intervals[n])).toEqual([1, 1, 3, 10, 20]);
  expect([1, 10, 30].map((current) => ask(0, { current }))).toEqual([20, 10, 20]);
  expect([budget.isCrowded(['east']), budget.isCrowded(['east', 'west'])]).toEqual([false, true]);
  for (let n = 1; n < 100; n += 1) expect(ask(n, { isFast: false })).toBe(30);
  expect(ask(0, { current: 3 })).toBe(1);
});

it('leaves the agent room, however many views are idle [P3.6]', () => {
  const seconds = (isSecondary: boolean) =>
    [5, 100, 300, 5000].map((views) => idleViewSeconds(views, isSecondary));
  expect([seconds(false), seconds(true)]).toEqual([
    [30, 34, 100, 600],
    [30, 600, 600, 600],
  ]);
  const ask = (current: number) =>
    createViewBudget().intervalFor({ cluster: 'west', name: 'a', isFast: false, current, idle: 100 });
  expect([1, 30, 90, 600].map(ask)).toEqual([100, 100, 90, 100]);
});
