import { expect, it } from 'vitest';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import { checkPredecessor } from './predecessor.js';

const run = (name: string, day: number, { spec = {}, status = {}, metadata = {} } = {}) => ({
  metadata: { name, uid: name, namespace: 'n', ...metadata },
  spec: { planRef: 'p', operationType: 'Execute', ...spec },
  status: { phase: 'Failed', snapshotRef: {}, startTime: `2026-01-0${day}T00:00:00Z`, ...status },
});

it.each([
  ['is the newest', { others: [run('earlier', 1)] }, undefined],
  ['is followed by a deleted run', { history: ['later', 'own'] }, 'NotNewest'],
  ['is followed by a run that a recreated plan has forgotten', { others: [run('later', 3)] }, 'NotNewest'],
  [
    'is followed by a run of another site',
    { history: ['own'], others: [run('later', 3, { status: { journal: {} } })] },
    'NotNewest',
  ],
  ['is followed by a preview', { others: [run('later', 3, { spec: { runMode: 'Preview' } })] }, undefined],
  [
    'is followed by a fenced drill',
    { others: [run('later', 3, { status: { drillCoverage: {} } })] },
    undefined,
  ],
  ['is followed by another plan', { others: [run('later', 3, { spec: { planRef: 'q' } })] }, undefined],
  [
    'has an earlier part with a later clock',
    { status: { continues: { parts: [{ name: 'first', uid: 'first' }] } }, others: [run('first', 3)] },
    undefined,
  ],
  ['was continued', { status: { continuedBy: { name: 'x' } } }, 'AlreadyContinued'],
  ['is running', { status: { phase: 'Running' } }, 'TargetNotFinished'],
  ['is partly undone', { status: { undone: ['0/0/0'] } }, 'NotContinuable'],
  ['is of a newer release', { status: { temporal: { revision: 99 } } }, 'SnapshotUnreadable'],
  ['is terminating', { metadata: { deletionTimestamp: 'now' } }, 'TargetBeingDeleted'],
  ['was an Emergency', { spec: { runMode: 'Emergency' } }, 'InvalidSpec'],
])(
  'decides about a Planned continuation of a run that %s',
  (_, { others = [], history = [], ...own }, reason) => {
    const predecessor = run('own', 2, own);
    const plan = {
      metadata: { name: 'p' },
      status: { executionHistory: (history as string[]).map((name) => ({ name, uid: name })) },
    };
    const succession = { predecessor, plan, execution: run('next', 4) };
    expect(checkPredecessor(createRunGraph([predecessor, ...others]), succession)?.reason).toBe(reason);
  },
);
