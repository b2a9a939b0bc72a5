import { expect, it } from 'vitest';
import type { CachedRun } from '../types.js';
import { deriveWorkspaceState } from './workspace-state.js';

const run = (status: object, spec: object = {}): CachedRun =>
  ({ metadata: { name: 'r', creationTimestamp: '2026-01-01T00:00:00Z' }, spec, status }) as CachedRun;

it.each([
  [[], 'created'],
  [[{ phase: 'pending', stage: 'pending' }], 'created'],
  [[{ phase: 'running', stage: 'post_plan_run_tasks' }], 'planning'],
  [[{ phase: 'running', stage: 'saving_state' }], 'applying'],
  [[{ phase: 'apply_pending', stage: 'apply_pending' }], 'waiting_apply'],
  [[{ phase: 'success', stage: 'completed' }], 'plan_done'],
  [[{ phase: 'planned_and_finished' }], 'completed'],
  [[{ phase: 'applied' }], 'completed'],
  [[{ phase: 'cancelled' }], 'failed'],
  [[{ phase: 'apply_unknown' }], 'failed'],
])('the state of a workspace with runs %j is %s [T3.6]', (statuses, expected) => {
  expect(deriveWorkspaceState(statuses.map((status) => run(status)))).toBe(expected);
});

it('the workspace state follows the most recently started run, ignoring drift checks [T3.6]', () => {
  const runs = [
    run({ phase: 'running', stage: 'planning', startTime: '2026-01-01T00:00:02Z' }),
    run({ phase: 'applied', startTime: '2026-01-01T00:00:01Z' }),
    run({ phase: 'running', startTime: '2026-01-01T00:00:03Z' }, { type: 'drift_check' }),
    run({ phase: 'pending' }),
  ];
  expect(deriveWorkspaceState(runs)).toBe('planning');
});

it('the workspace state is needs_reconcile while the slot is held for recovery [T3.6]', () => {
  expect(deriveWorkspaceState([run({ phase: 'applied' })], { kind: 'recovery' })).toBe('needs_reconcile');
});
