import { expect, it } from 'vitest';
import type { ActionStatus, DRPlanExecution, StageStatus } from '../../../api/plan/types.js';
import { mayCommandRun } from '../../../api/plan/undo/effects.js';
import { nestedWaitingState } from './outcome.js';

const stagesWith = (action: Omit<ActionStatus, 'name'>): StageStatus[] => [
  {
    name: 's',
    phase: 'Running',
    workflowExecutions: [
      { workflowRef: { name: 'w' }, phase: 'Running', actionStatuses: [{ name: 'a', ...action }] },
    ],
  },
];

/** The action that waits for a nested execution with the given action. */
function nest(action: Omit<ActionStatus, 'name'>): Omit<ActionStatus, 'name'> {
  const state = nestedWaitingState({
    metadata: { name: 'inner' },
    spec: { planRef: 'p' },
    status: { phase: 'Running', stageStatuses: stagesWith(action) },
  } as DRPlanExecution);
  return { type: 'Plan', phase: 'Running', outputs: 'ref' in state ? { planExecutionRef: state.ref } : {} };
}

it.each([
  [{ type: 'Exec', phase: 'Running' }, true],
  [{ type: 'Exec', phase: 'Pending' }, true],
  [{ type: 'Exec', phase: 'Failed', outputs: { stopUnconfirmed: ['pod a'] } }, true],
  [{ type: 'Exec', phase: 'Succeeded' }, false],
  [{ type: 'Job', phase: 'Running' }, false],
])('giving up a nested plan with %j holds back a rollback: %s [S11.5]', (action, isHeld) => {
  for (const waiting of [nest(action), nest(nest(action))])
    expect(mayCommandRun(stagesWith({ ...waiting, phase: 'Skipped', effect: 'Unknown' }), 'ownRun')).toBe(
      isHeld,
    );
});
