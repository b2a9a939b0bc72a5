import { expect, it } from 'vitest';
import { buildFullyRevertedCondition } from '../status/revert-end.js';
import { createHistory } from '../testing/histories.js';
import { withWhatUndoLeaves } from './undo-result.js';

it.each([
  [{ effect: 'Done' }, { status: 'True' }],
  [
    { effect: 'Unknown', outputs: { stopUnconfirmed: ['pod dr/db-0'] } },
    { status: 'False', reason: 'WorkNotUndone', message: expect.stringContaining('never seen to end') },
  ],
])('reports the revert of a command that failed with %j as %j [S11.5]', async (result, expected) => {
  const history = createHistory();
  const exec = { pod: { name: 'db-0' }, command: ['promote'] };
  history.add('run', [{ type: 'Exec', exec, rollback: { exec }, status: { phase: 'Failed', ...result } }]);
  const run = { namespace: 'dr', name: 'undo', uid: 'undo', target: { name: 'run', uid: 'uid-run' } };
  const end = await withWhatUndoLeaves(history.deps, { run, phase: 'Succeeded', message: 'reverted' });
  expect(buildFullyRevertedCondition(end, [])).toMatchObject(expected);
});
