import { expect, it } from 'vitest';
import { listEvidenceInUse } from './evidence.js';

const object = (name, spec, status = {}) => ({ metadata: { namespace: 'ns', name }, spec, status });
const selecting = (select) => ({ params: [{ valueFrom: { manifestRef: { select } } }] });

it('names definitions and live executions that select all objects', () => {
  const definitions = [object('all', selecting('All')), object('last', selecting('Last'))];
  const executions = [
    object('live', selecting('All')),
    object('ended', selecting('All'), { phase: 'Failed' }),
  ];
  expect(listEvidenceInUse(definitions, executions)).toEqual([
    'ns/all has select: All',
    'ns/live has select: All',
  ]);
});

it('names an execution with an unfinished rollback hook until it is reverted', () => {
  const [spec, status] = [{ operationType: 'Execute' }, { phase: 'Succeeded', unfinishedHooks: ['0/0/1'] }];
  const executions = [object('open', spec, status), object('done', spec, { ...status, revertedBy: 'r' })];
  expect(listEvidenceInUse([], executions)).toEqual([expect.stringContaining('execution ns/open has')]);
});
