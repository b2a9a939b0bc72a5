import { expect, it } from 'vitest';
import { findRollbackDoubt } from './execution.js';

it.each([
  ['StageTerminated', { type: 'Exec' }, 'a command may still be running'],
  ['StageTerminated', { type: 'Exec', harmless: true }, undefined],
  ['StageTerminated', { type: 'HTTP' }, undefined],
  ['ActionFailed', { type: 'Exec' }, undefined],
])('a stage with %s and the action %j raises the doubt %s [S11.5]', (reason, action, doubt) => {
  const input = { run: {}, stages: [{ workflows: [{ actions: [action] }] }] };
  expect(findRollbackDoubt({ input, stages: [{ phase: 'Failed', reason }], settled: [] })).toBe(doubt);
});

it.each([true, undefined])(
  'a nested plan of a terminated stage has commandMayRun %s [S11.5]',
  (commandMayRun) => {
    const settled = [{ outcome: { phase: 'Failed', outputs: { planExecutionRef: { commandMayRun } } } }];
    expect(findRollbackDoubt({ input: { run: {}, stages: [] }, stages: [], settled })).toBe(
      commandMayRun && 'a command may still be running',
    );
  },
);
