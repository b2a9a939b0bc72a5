import { expect, it } from 'vitest';
import { applyRunReset } from './reset.js';

const workflow = { workflowRef: { name: 'move' }, item: 'shop' };
const stage = (name, phase, more = {}) => ({
  name,
  phase,
  sequence: 7,
  workflowExecutions: [
    { ...workflow, phase, actionStatuses: [{ name: 'promote', type: 'HTTP', phase, message: 'HTTP 200' }] },
  ],
  ...more,
});
const status = {
  temporal: { workflowId: 'run', runId: 'old' },
  sequence: 9,
  stageStatuses: [
    stage('fence', 'Succeeded'),
    stage('data', 'Succeeded', { dependsOn: ['fence'], completionTime: '2026-01-01T00:00:00Z' }),
    stage('traffic', 'Running'),
  ],
};
const stages = [stage('fence', 'Succeeded'), stage('data', 'Running'), stage('traffic', 'Pending')];

it('forgets the results of stages that the new run has not finished, and all open sequence numbers [S5.43]', () => {
  const { stageStatuses, ...rest } = applyRunReset(status, 'new', { stages });
  expect(rest).toMatchObject({ temporal: { runId: 'new' }, sequence: 0, summary: { completedStages: 1 } });
  const actionStatuses = [{ name: 'promote', type: 'HTTP', phase: 'Pending' }];
  expect(stageStatuses).toEqual([
    status.stageStatuses[0],
    {
      name: 'data',
      phase: 'Pending',
      dependsOn: ['fence'],
      workflowExecutions: [
        { ...workflow, phase: 'Pending', progress: '0/1 actions completed', actionStatuses },
      ],
    },
    stage('traffic', 'Running', { sequence: undefined }),
  ]);
});

it('takes such a stage of a continuation from the run, which knows what it carries over [S5.43]', () => {
  const reset = applyRunReset({ ...status, continues: { name: 'first' } }, 'new', { stages });
  expect(reset.stageStatuses[1]).toEqual(stages[1]);
});
