import { describe, expect, it } from 'vitest';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import { findCompletedItems } from './completed-items.js';

const START = '2026-11-29T10:00:00.000Z';
const END = '2026-11-29T10:00:02.500Z';
const NOTHING = { stages: [], actions: [] };

const action = (phase: string, more: Partial<ActionStatus> = {}): ActionStatus => ({
  name: 'a',
  type: 'HTTP',
  phase,
  startTime: START,
  ...(phase !== 'Running' && { completionTime: END }),
  ...more,
});
const stage = (phase: string, ...actionStatuses: ActionStatus[]): StageStatus => ({
  name: 's',
  phase,
  startTime: START,
  ...(phase !== 'Running' && { completionTime: END }),
  workflowExecutions: [{ workflowRef: { name: 'w' }, phase, actionStatuses }],
});
const running = (...stageStatuses: StageStatus[]): DRPlanExecutionStatus => ({
  phase: 'Running',
  startTime: START,
  temporal: { workflowId: 'id' },
  stageStatuses,
});
const finished = (phase: string, status: DRPlanExecutionStatus): DRPlanExecutionStatus => ({
  ...status,
  phase,
  completionTime: END,
});

describe('completions between two statuses', () => {
  it('include each action and stage once, with its duration', () => {
    const before = running(stage('Running', action('Succeeded'), action('Running')));
    const after = running(stage('Succeeded', action('Succeeded'), action('Failed')));
    expect(findCompletedItems(before, after)).toEqual({
      stages: [{ phase: 'Succeeded', seconds: 2.5 }],
      actions: [{ type: 'HTTP', phase: 'Failed', seconds: 2.5 }],
    });
    expect(findCompletedItems(after, after)).toEqual(NOTHING);
  });

  it('include the run and everything that ended with it', () => {
    const before = running(stage('Running', action('Running')));
    expect(
      findCompletedItems(before, finished('Failed', running(stage('Failed', action('Failed'))))),
    ).toEqual({
      run: { phase: 'Failed', seconds: 2.5 },
      stages: [{ phase: 'Failed', seconds: 2.5 }],
      actions: [{ type: 'HTTP', phase: 'Failed', seconds: 2.5 }],
    });
    expect(findCompletedItems(finished('Failed', before), finished('Failed', before))).toEqual(NOTHING);
  });

  it('include an action again when a user retries it', () => {
    const first = running(stage('Running', action('Failed', { round: 0 })));
    const second = running(stage('Running', action('Succeeded', { round: 1 })));
    expect(findCompletedItems(first, second).actions).toEqual([
      { type: 'HTTP', phase: 'Succeeded', seconds: 2.5 },
    ]);
  });

  it('distinguish an execution that never had a run, and omit the duration of what never started', () => {
    expect(findCompletedItems(undefined, { phase: 'Failed', completionTime: END })).toEqual({
      ...NOTHING,
      run: { phase: 'NotStarted' },
    });
    const skipped = running(
      stage('Running', { name: 'a', type: 'Job', phase: 'Skipped', completionTime: END }),
    );
    expect(findCompletedItems(running(stage('Running')), skipped).actions).toEqual([
      { type: 'Job', phase: 'Skipped' },
    ]);
  });

  it('use one spelling for the phase of a cancelled run', () => {
    expect(findCompletedItems(running(), finished('Canceled', running())).run?.phase).toBe('Cancelled');
  });
});
