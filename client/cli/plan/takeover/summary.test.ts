import { expect, it } from 'vitest';
import { describeInterruptedRun } from './summary.js';

const context = { options: {}, environment: { env: {} }, formatCommand: (command: string) => command };
const describeRun = (spec: object, undoing: object[] = []) =>
  describeInterruptedRun(
    context,
    {
      metadata: { name: 'e', namespace: 'n', uid: 'u' },
      spec,
      status: { phase: 'Failed', temporal: {} },
    },
    new Map([['u', 'u']]),
    { mayHaveGaps: false, undoInDoubt: { get: () => undoing } },
  );

it('prints a lost revert with all of its flags [S10.6]', () => {
  const flags = {
    skipActions: ['c'],
    overwriteActions: ['d'],
    undoUnknown: true,
    force: true,
    reason: 'c has data',
  };
  expect(describeRun({ operationType: 'Revert', revertExecutionRef: 'run', ...flags }).at(-1)).toContain(
    "revert run --overwrite d --skip c --undo-unknown --force --reason 'c has data'",
  );
});

it('prints the undo in doubt [S10.6]', () => {
  expect(describeRun({ operationType: 'Execute' }, [{ position: '0/0/1', path: 's/w/b' }])).toContain(
    '  undo in doubt: 0/0/1 (s/w/b)',
  );
});
