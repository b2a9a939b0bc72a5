import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { hasUndoBegun } from '../../../../api/plan/continuation.js';
import { objectRecordId } from '../../../../runtime/journal/names.js';
import { markUnseenContinuations } from './unseen-continuations.js';

const NOW = '2026-01-02T00:00:00Z';

/** A failed execution with one failed action, whose status has no reference to a nested one. */
function failed(name: string, { second = 0, parent = '', status = {} } = {}) {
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

function markAfterLoss(spec: object, executions: ReturnType<typeof failed>[], status = {}): void {
  const lost = { metadata: { name: 'lost', namespace: 'n' }, spec: { planRef: 'p', ...spec }, status };
  const byId = new Map(executions.map((one) => [objectRecordId(one.metadata), one]));
  markUnseenContinuations(
    byId,
    new Set([lost, ...executions.filter((one) => one.status.reason === 'JournalGap')]),
    lost,
    NOW,
  );
}

const createFamily = () => [
  failed('outer'),
  failed('replaced', { parent: 'outer', second: 1 }),
  failed('retry', { parent: 'outer', second: 2 }),
];

it('doubts only the newest execution of a nested plan [S10.6]', () => {
  const family = createFamily();
  markAfterLoss({ operationType: 'Execute', continueExecutionRef: 'outer' }, family);
  expect(family.map(({ status }) => status.reason)).toEqual(['JournalGap', undefined, 'JournalGap']);
});

it('counts the target of a lost revert as partly reverted, with its nested executions [S10.6]', () => {
  const family = createFamily();
  markAfterLoss({ operationType: 'Revert', revertExecutionRef: 'outer' }, family);
  const partly = [{ type: 'FullyReverted', status: 'False', lastTransitionTime: NOW }];
  expect(family.map(({ status }) => status.conditions)).toMatchObject([partly, undefined, partly]);
});

it('does so for a target that was itself interrupted, and for the nested ones of a revert that has started [S10.6]', () => {
  const revert = { operationType: 'Revert', revertExecutionRef: 'outer' };
  const target = failed('outer', { status: { reason: 'JournalGap' } });
  markAfterLoss(revert, [target]);
  const family = createFamily();
  markAfterLoss(revert, family, { temporal: {} });
  expect([target, ...family].map(hasUndoBegun)).toEqual([true, false, false, true]);
});

it('keeps the link to a continuation that has started [S10.6]', () => {
  const first = failed('first', { status: { continuedBy: { name: 'second', uid: 'second' } } });
  markAfterLoss({ operationType: 'Execute', continueExecutionRef: 'first' }, [first, failed('second')]);
  expect(first.status.continuedBy?.name).toBe('second');
});
