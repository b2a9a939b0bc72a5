import { expect, it } from 'vitest';
import { mayUndoStepRun } from './effects.js';

const REFUSED = { name: 'a', type: 'HTTP', phase: 'Failed', effect: 'Unknown' } as const;
const HOOK = { name: 'hook', type: 'Exec', phase: 'Succeeded', hookType: 'pre-rollback' };

it.each([
  ['a refused request', [REFUSED], 'UndoFailed', false],
  ['a Job that failed', [{ ...REFUSED, type: 'Job', effect: 'Done' }], 'UndoFailed', false],
  ['a command', [{ ...REFUSED, outputs: { exec: { pod: 'a', exitCode: 1 } } }], 'UndoFailed', true],
  ['a request after a hook that is a command', [HOOK, REFUSED], 'UndoFailed', true],
  ['a terminated stage', [{ name: 'a', phase: 'Pending' }], 'StageTerminated', true],
])(
  'tells whether an undo that stopped at %s may start a command twice [S11.5]',
  (_, actionStatuses, reason, may) => {
    const workflowExecutions = [{ workflowRef: { name: 'w' }, phase: 'Failed', actionStatuses }];
    expect(mayUndoStepRun([{ name: 's', phase: 'Failed', reason, workflowExecutions }])).toBe(may);
  },
);
