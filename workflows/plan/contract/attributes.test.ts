import { expect, it } from 'vitest';
import { activityAttributes, activityFailureReason } from './attributes.js';

const run = { namespace: 'ns', name: 'e', plan: { name: 'p' }, operation: 'Execute', seal: 'secret' };
const task = {
  run,
  at: { stage: 0, workflow: 1, action: 2 },
  name: 'call',
  type: 'HTTP',
  direction: 'forward',
  body: { action: { http: { url: 'secret' } } },
};
const about = { execution: 'ns/e', plan: 'p', operation: 'Execute' };

it('identifies the run and the action from any activity input without exposing their contents', () => {
  const action = { ...about, action: 'call', 'action.type': 'HTTP', direction: 'forward', position: '0/1/2' };
  expect(activityAttributes(task)).toEqual(action);
  expect(activityAttributes({ task })).toEqual(action);
  expect(activityAttributes({ run, expression: 'secret' })).toEqual(about);
  expect(activityAttributes({ kind: 'DRPlanExecution', update: { run, phase: 'Running' } })).toEqual(about);
  expect(activityAttributes({ ...task, at: { ...task.at, cluster: 'ns/c' } })).toEqual({
    ...action,
    cluster: 'ns/c',
  });
});

it('tolerates arbitrary input', () => {
  for (const input of [
    undefined,
    null,
    7,
    'x',
    [],
    { run: 'x' },
    { run: { namespace: {}, name: 1 } },
    { name: {} },
  ])
    expect(activityAttributes(input), JSON.stringify(input)).toEqual({});
});

it('describes a failure by its reason only', () => {
  expect(activityFailureReason({ phase: 'Failed', reason: 'HTTPStatus', message: 'secret' })).toBe(
    'HTTPStatus',
  );
  expect(activityFailureReason({ kind: 'failed' })).toBe('Failed');
  for (const result of [undefined, { phase: 'Succeeded' }, { kind: 'none' }, 'x'])
    expect(activityFailureReason(result)).toBeUndefined();
});
