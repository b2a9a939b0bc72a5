import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import { createRunGraph } from '../../api/plan/runs/graph.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { markUnseenContinuations } from './unseen-continuations.js';

const NOW = '2026-01-02T00:00:00Z';

/** A failed execution with one failed action, whose status has no reference to a nested one. */
function failed(name: string, { second = 0, parent = '', status = {} } = {}): DRPlanExecution {
  const actionStatuses = [{ name: 'a', type: 'Plan', phase: 'Failed', effect: 'Done' }];
  const nesting = {
    ownerReferences: [{ kind: 'DRPlanExecution', name: parent, uid: parent }],
    annotations: {
      [ANNOTATIONS.nestedIn]: JSON.stringify({
        parent: { name: parent, uid: parent },
        at: '0/0/0',
        plans: ['p'],
      }),
    },
  };
  return {
    metadata: { name, namespace: 'n', uid: name, ...(parent && nesting) },
    spec: { planRef: 'p', operationType: 'Execute' },
    status: {
      phase: 'Failed',
      temporal: {},
      startTime: `2026-01-01T00:00:0${second}Z`,
      stageStatuses: [
        {
          name: 's',
          phase: 'Failed',
          workflowExecutions: [{ workflowRef: { name: 'w' }, phase: 'Failed', actionStatuses }],
        },
      ],
      ...status,
    },
  };
}

function markAfterLoss(spec: object, executions: DRPlanExecution[]): void {
  const lost = { metadata: { name: 'lost', namespace: 'n' }, spec: { planRef: 'p', ...spec } };
  markUnseenContinuations(
    createRunGraph(executions, 'name'),
    new Set([lost, ...executions.filter((one) => one.status.reason === 'JournalGap')]),
    lost,
    NOW,
  );
}

it('doubts only the newest execution of a nested plan [S10.6]', () => {
  const family = [
    failed('outer'),
    failed('replaced', { parent: 'outer', second: 1 }),
    failed('retry', { parent: 'outer', second: 2 }),
  ];
  markAfterLoss({ operationType: 'Execute', continueExecutionRef: 'outer' }, family);
  expect(family.map(({ status }) => status.reason)).toEqual(['JournalGap', undefined, 'JournalGap']);
});

it.each([
  ['had ended', 'outer', undefined],
  ['was interrupted', 'outer', 'JournalGap'],
  ['has a continuation without a start', 'unstarted', undefined],
])(
  'counts the target of a lost revert as partly reverted if it %s [S10.6]',
  (_, revertExecutionRef, reason) => {
    const outer = failed('outer', { status: { reason } });
    const unstarted = { ...failed('unstarted'), spec: { continueExecutionRef: 'outer' }, status: {} };
    markAfterLoss({ operationType: 'Revert', revertExecutionRef }, [outer, unstarted]);
    expect(outer.status.conditions).toMatchObject([
      { type: 'FullyReverted', status: 'False', lastTransitionTime: NOW },
    ]);
  },
);

it('keeps the link to a continuation that has started [S10.6]', () => {
  const first = failed('first', { status: { continuedBy: { name: 'second', uid: 'second' } } });
  markAfterLoss({ operationType: 'Execute', continueExecutionRef: 'first' }, [first, failed('second')]);
  expect(first.status.continuedBy?.name).toBe('second');
});
