import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { checkUnseenOuterUndo } from './outer-undo.js';

const LOST = { reason: 'JournalGap' };
const REVERTED = { revertedBy: { name: 'back' } };

const run = (name: string, status: object, parent?: string, direction = 'forward') => ({
  metadata: {
    name,
    annotations: { [ANNOTATIONS.key]: `uid/s0/w0/a0/${direction}/0` },
    ownerReferences: parent === undefined ? [] : [{ kind: 'DRPlanExecution', name: parent }],
  },
  spec: { operationType: 'Execute' },
  status: { phase: 'Failed', ...status },
});

/** Continues the first execution. Only those whose name begins with "saga" roll back. */
async function check(executions: ReturnType<typeof run>[], continuation = run('next', {})) {
  const reader = {
    find: (name: string) => Promise.resolve(executions.find(({ metadata }) => metadata.name === name)),
    rollsBack: ({ metadata }: ReturnType<typeof run>) => Promise.resolve(metadata.name.startsWith('saga')),
  };
  return (await checkUnseenOuterUndo(reader, continuation, executions[0]))?.message;
}

it.each([
  ['may have rolled back', [run('inner', LOST, 'saga'), run('saga', LOST)], 'saga'],
  [
    'was reverted',
    [run('inner', LOST, 'middle'), run('middle', {}, 'outer'), run('outer', REVERTED)],
    'outer',
  ],
  [
    'was continued and reverted',
    [
      run('inner-2', { ...LOST, continues: { parts: [{ name: 'inner' }] } }),
      run('inner', {}, 'outer'),
      run('outer', { continuedBy: { name: 'outer-2' } }),
      run('outer-2', REVERTED),
    ],
    'outer-2',
  ],
])('asks before it continues a lost run whose outer run %s [S9.1]', async (_, executions, outer) => {
  expect(await check(executions)).toMatch(new RegExp(`nested in "${outer}".*--force`));
  expect(await check(executions, { ...run('next', {}), spec: { force: true } })).toBeUndefined();
  expect(await check(executions, run('next', {}, outer))).toBeUndefined();
});

it.each([
  ['an outer run that does not roll back', [run('inner', LOST, 'outer'), run('outer', LOST)]],
  ['a run of this site', [run('inner', { reason: 'StageFailed' }, 'outer'), run('outer', REVERTED)]],
  ['the plan of a rollback', [run('inner', LOST, 'saga', 'undo'), run('saga', LOST)]],
])('does not ask for %s [S9.1]', async (_, executions) => {
  expect(await check(executions)).toBeUndefined();
});
