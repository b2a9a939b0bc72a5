import { describe, expect, it } from 'vitest';
import {
  HOOK_TYPES,
  hookOf,
  hookRunsInMode,
  sequentialOrder,
  topologicalOrder,
  resolveActionDependencies,
} from './hooks.js';
import type { HookOrderedNode } from './hooks.js';

const item = (name: string, hook?: 'pre' | 'post', dependsOn?: string[]): HookOrderedNode => ({
  name,
  hook,
  dependsOn,
});

describe('hooks', () => {
  it('are parsed into position and mode, and invalid hook types are ignored', () => {
    expect(hookOf({ hookType: 'pre-install' })).toEqual({ position: 'pre', mode: 'Install' });
    expect(hookOf({ hookType: 'post-rollback' })).toEqual({ position: 'post', mode: 'Rollback' });
    for (const hookType of ['', 'test', 'pre-', 'Pre-Install', undefined])
      expect(hookOf({ hookType })).toBeUndefined();
  });

  it.each([
    ['Install', ['pre-install', 'post-install']],
    ['Upgrade', ['pre-upgrade', 'post-upgrade']],
    ['Delete', ['pre-delete', 'post-delete']],
    ['Rollback', ['pre-rollback', 'post-rollback']],
    [undefined, ['pre-install', 'post-install', 'pre-upgrade', 'post-upgrade']],
  ])('run in mode %s: %s [S1.19]', (mode, expected) => {
    const running = HOOK_TYPES.filter((hookType) => {
      const hook = hookOf({ hookType });
      return hook !== undefined && hookRunsInMode(hook, mode);
    });
    expect(running).toEqual(expected);
  });
});

describe('order', () => {
  it('of a list is pre hooks, then regular actions, then post hooks', () => {
    const list = [item('after', 'post'), item('a'), item('first', 'pre'), item('b'), item('second', 'pre')];
    expect(sequentialOrder(list)).toEqual([2, 4, 1, 3, 0]);
    expect(resolveActionDependencies(list)).toEqual({ graph: false, needs: [[3], [4], [], [1], [2]] });
  });

  it('of a graph follows the dependencies', () => {
    const list = [item('z', undefined, ['y']), item('y'), item('hook', 'post')];
    expect(resolveActionDependencies(list)).toEqual({ graph: true, needs: [[1], [], []] });
    expect(topologicalOrder(list)).toEqual([1, 2, 0]);
  });

  it('is defined even for a cycle, which is reported elsewhere', () => {
    expect(topologicalOrder([item('a', undefined, ['b']), item('b', undefined, ['a'])])).toEqual([0, 1]);
  });
});
