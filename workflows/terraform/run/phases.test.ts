import { describe, expect, it } from 'vitest';
import { RUN_STAGES, type RunStage } from '../../../api/terraform/run-stages.js';
import { RUN_PHASES } from '../../../api/terraform/schema/run.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import {
  nextStepAfterPlan,
  callsRunTasks,
  cancelEffect,
  finalRunPosition,
  enterRunStage,
  INITIAL_RUN_POSITION,
  stageOfStep,
  stageOfTasks,
} from './phases.js';
import type { RunPosition } from './phases.js';

const walk = (...stages: RunStage[]): RunPosition[] => {
  const places: RunPosition[] = [INITIAL_RUN_POSITION];
  for (const stage of stages) places.push(enterRunStage(places.at(-1) ?? INITIAL_RUN_POSITION, stage));
  return places;
};
const at = (stage: RunStage): RunPosition => enterRunStage(INITIAL_RUN_POSITION, stage);

describe('phases and stages', () => {
  it('match the CRD [T4.1]', () => {
    expect(RUN_PHASES.filter(isTerminalRunPhase)).toEqual([
      'success',
      'planned_and_finished',
      'applied',
      'failed',
      'cancelled',
      'apply_unknown',
    ]);
  });

  it('advance in order from the queue to the saved state [T4.1]', () => {
    const whole = RUN_STAGES.slice(1, -1);
    expect(walk(...whole).map(({ stage }) => stage)).toEqual(['pending', ...whole]);
    expect(at('apply_pending').phase).toBe('apply_pending');
    expect(at('planning').phase).toBe('running');
  });

  it("go back only to prepare an apply's directory or to plan again [T4.1]", () => {
    expect(walk('pre_apply_run_tasks', 'fetching', 'init', 'restoring_plan', 'applying').at(-1)?.stage).toBe(
      'applying',
    );
    expect(walk('planning', 'init').at(-1)?.stage).toBe('init');
    expect(walk('applying', 'fetching').at(-1)?.stage).toBe('applying');
    expect(walk('post_plan_run_tasks', 'planning').at(-1)?.stage).toBe('post_plan_run_tasks');
    expect(walk('saving_state', 'apply_pending').at(-1)?.stage).toBe('saving_state');
  });

  it('end only once and keep the last stage reached [T4.1]', () => {
    const failed = finalRunPosition(at('planning'), { phase: 'failed' });
    expect(failed).toEqual({ phase: 'failed', stage: 'planning' });
    expect(finalRunPosition(failed, { phase: 'applied' })).toBe(failed);
    expect(enterRunStage(failed, 'applying')).toBe(failed);
    expect(finalRunPosition(at('post_plan_run_tasks'), { phase: 'success' }).stage).toBe('completed');
  });

  it("report a plan's fetching step as init", () => {
    expect(stageOfStep('plan', 'fetching')).toBe('init');
    expect(stageOfStep('apply', 'fetching')).toBe('fetching');
  });
});

describe('a cancel', () => {
  it.each([
    'pending',
    'pre_plan_run_tasks',
    'post_plan_run_tasks',
    'apply_pending',
    'pre_apply_run_tasks',
  ] as const)('ends a run immediately in %s [T15.1]', (stage) => {
    expect(cancelEffect(at(stage), undefined)).toBe('atOnce');
  });

  it.each(['fetching', 'init', 'planning', 'saving_plan', 'restoring_plan'] as const)(
    'stops the operation in %s [T15.2]',
    (stage) => {
      expect(cancelEffect(at(stage), 'plan')).toBe('stopsOperation');
    },
  );

  it('needs an interrupt during an apply, and is too late after it [T15.3] [T15.4]', () => {
    expect(cancelEffect(at('applying'), 'apply')).toBe('needsInterrupt');
    expect(cancelEffect(at('saving_state'), 'apply')).toBe('recorded');
    expect(cancelEffect(at('post_apply_run_tasks'), undefined)).toBe('recorded');
    expect(cancelEffect(finalRunPosition(at('planning'), { phase: 'failed' }), undefined)).toBe('recorded');
  });
});

it('a plan needs a decision only if there is something to apply [T4.1] [T6.1]', () => {
  expect(nextStepAfterPlan('plan_and_apply', true)).toBe('decide');
  expect(nextStepAfterPlan('plan_and_apply', false)).toMatchObject({ phase: 'planned_and_finished' });
  expect(nextStepAfterPlan('plan_only', true)).toMatchObject({ phase: 'success' });
  expect(nextStepAfterPlan('drift_check', true)).toMatchObject({ phase: 'success', reason: 'Drifted' });
  expect(nextStepAfterPlan('drift_check', false)).toMatchObject({ phase: 'success', reason: 'NoDrift' });
});

it('tasks have their own stages and are not called for drift checks [T4.1]', () => {
  expect(RUN_STAGES).toContain(stageOfTasks('pre_apply'));
  expect(callsRunTasks('plan_only')).toBe(true);
  expect(callsRunTasks('drift_check')).toBe(false);
});
