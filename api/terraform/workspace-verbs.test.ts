import { describe, expect, it } from 'vitest';
import { verbsForRun } from './workspace-verbs.js';

describe('verbs required for a run', () => {
  it.each([
    ['an apply, which is the default', {}, ['plan', 'apply']],
    ['a plan-only run', { type: 'plan_only' }, ['plan']],
    ['a plan-only run under its older name', { type: 'plan' }, ['plan']],
    ['a drift check', { type: 'drift_check' }, ['plan']],
    ['a destroy', { isDestroy: true }, ['plan', 'apply', 'destroy']],
    ['a destroy plan', { type: 'plan_only', isDestroy: true }, ['plan', 'destroy']],
  ] as const)('%s', (_, spec, verbs) => {
    expect(verbsForRun(spec)).toEqual(verbs);
  });
});
