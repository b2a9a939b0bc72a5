import { expect, it } from 'vitest';
import { sampleAction, sampleStage } from '../testing/sample-runs.js';
import { listRevertFlags, resolveRevertChoices } from '../undo/revert-choices.js';
import { expandSkips } from './skip-all.js';

it('skips everything but the automatic undo of a nested plan [S5.64]', () => {
  const actions = [
    { type: 'KubernetesResource' },
    { type: 'Plan' },
    { type: 'Plan', rollback: { type: 'HTTP' } },
    { type: 'Plan', hookType: 'pre-rollback' },
  ];
  expect(expandSkips(['*'], [{ workflows: [{ actions }] }])).toEqual(['0/0/0', '0/0/2', '0/0/3']);
  expect(listRevertFlags({ skip: ['*'] })).toEqual(['--skip-all']);
});

it.each<[string, object, string, number]>([
  ['alone', {}, 'a', 0],
  ['with another action', { skipActions: ['*', 'a'] }, 'a', 1],
  ['with an overwrite', { overwriteActions: ['a'] }, 'a', 1],
  ['with undoUnknown', { undoUnknown: true }, 'a', 1],
  ['for a run with an action of that name', {}, '*', 1],
])('checks "*" %s [S5.64]', (_, more, action, count) => {
  const stages = [sampleStage('s', [sampleAction(action, 0, 1)])];
  expect(resolveRevertChoices({ skipActions: ['*'], ...more }, stages).problems).toHaveLength(count);
});
