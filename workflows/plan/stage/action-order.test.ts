import { expect, it, vi } from 'vitest';
import {
  type HookOrderedNode,
  resolveActionDependencies,
  topologicalOrder,
} from '../../../api/plan/order/hooks.js';
import type { ActionStatus } from '../../../api/plan/types.js';
import { createDependencyCheck } from './action-order.js';

type Item = ActionStatus & HookOrderedNode;

const item = (name: string, more: Partial<Item> = {}): Item => ({ name, phase: 'Pending', ...more });
const skipped = { phase: 'Skipped', reason: 'WhenFalse' } as const;
const check = (items: Item[], inherits = () => true) =>
  createDependencyCheck(items, resolveActionDependencies(items), topologicalOrder(items), inherits);

it.each([skipped, { phase: 'Succeeded' } as const])(
  'keeps list order across $phase actions [S4.10]',
  (ended) => {
    const rest = [item('b', ended), item('c', ended), item('promote')];
    expect(check([item('fence'), ...rest])(3)).toBe('wait');
    expect(check([item('fence'), ...rest], () => false)(3)).toBeUndefined();

    const inherits = vi.fn(() => true);
    expect(check([item('fence', { phase: 'Failed' }), ...rest], inherits)(3)).toBeUndefined();
    expect(inherits).not.toHaveBeenCalled();
  },
);

it.each([
  ['Running', 'wait'],
  ['Failed', { reason: 'DependencyFailed', message: 'action "a" did not succeed' }],
  ['Succeeded', undefined],
] as const)('inherits a %s dependency in a graph that is listed backwards [S4.10]', (phase, expected) => {
  const items = [
    item('d', { dependsOn: ['c'] }),
    item('c', { ...skipped, dependsOn: ['b'] }),
    item('b', { ...skipped, dependsOn: ['a'] }),
    item('a', { phase }),
  ];
  expect(check(items)(0)).toEqual(expected);
});

it('reads each of 2,000 statuses only a few times in a pass', () => {
  let reads = 0;
  const items = Array.from({ length: 2000 }, (_, index): Item => ({
    name: `a${index}`,
    get phase() {
      reads += 1;
      return index % 2 === 0 ? 'Pending' : 'Succeeded';
    },
  }));
  const findBlock = check(items);
  expect([...items.keys()].filter((index) => findBlock(index) === undefined)).toEqual([0]);
  expect(reads).toBeLessThan(5 * items.length);
});

it('waits for the actions that it follows, however they end [S4.6]', () => {
  const rest = [item('drain', { ...skipped, follows: ['fence'] }), item('promote', { follows: ['drain'] })];
  const verify = item('verify', { dependsOn: ['promote'] });
  expect(check([item('fence'), ...rest, verify])(2)).toBe('wait');
  expect(check([item('fence', { phase: 'Failed' }), ...rest, verify])(2)).toBeUndefined();
  expect(
    check([item('promote', { phase: 'Failed' }), verify, item('tell', { follows: ['verify'] })])(1),
  ).toMatchObject({ reason: 'DependencyFailed' });
});
