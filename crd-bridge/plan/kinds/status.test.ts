import { listWorkflowRefs } from './plan-references.js';
import { describe, expect, it } from 'vitest';
import type { Problem } from '../../../api/core/problem.js';
import type { DRPlan, DRPlanStatus } from '../../../api/plan/types.js';
import { findCondition } from '../../core/status/conditions.js';
import { buildPlanStatus } from './dr-plan.js';
import { buildWorkflowStatus } from './dr-workflow.js';

const at = '2026-01-01T00:00:00Z';
const error: Problem = { severity: 'error', path: 'spec.x', reason: 'InvalidField', message: 'is wrong' };
const warning: Problem = { ...error, severity: 'warning', reason: 'Doubtful', message: 'is odd' };
const plan = (status?: DRPlanStatus): DRPlan => ({
  metadata: { name: 'p', namespace: 'ns', generation: 3 },
  spec: { stages: [] },
  ...(status !== undefined && { status }),
});

describe('a plan', () => {
  it('is Ready or Invalid, with the reason in its condition [S1.10]', () => {
    expect(buildPlanStatus(plan(), [], at)).toMatchObject({ phase: 'Ready', observedGeneration: 3 });
    const invalid = buildPlanStatus(plan(), [warning, error], at);
    expect(invalid.phase).toBe('Invalid');
    expect(findCondition(invalid.conditions, 'Ready')).toMatchObject({
      status: 'False',
      reason: 'InvalidField',
      message: 'spec.x: is wrong',
    });
    expect(findCondition(buildPlanStatus(plan(), [warning], at).conditions, 'Ready')).toMatchObject({
      status: 'True',
      message: expect.stringContaining('is odd') as string,
    });
  });

  it('stays Executed across edits and an Invalid phase, including a status from bcs-drplan-controller', () => {
    const executed: DRPlanStatus = { phase: 'Executed', lastExecutionRef: 'e', lastExecutionTime: at };
    const invalid = buildPlanStatus(plan(executed), [error], at);
    expect(invalid.phase).toBe('Invalid');
    expect(buildPlanStatus(plan(invalid), [], at).phase).toBe('Executed');
    expect(buildPlanStatus(plan(executed), [], at).phase).toBe('Executed');
  });

  it('keeps its lock and history, and gets the same status when validated again', () => {
    const status: DRPlanStatus = {
      phase: 'Ready',
      currentExecution: { name: 'e', uid: 'u' },
      executionHistory: [{ name: 'e', uid: 'u', operationType: 'Execute', phase: 'Running' }],
    };
    const first = buildPlanStatus(plan(status), [], at);
    expect(first).toMatchObject(status);
    expect(buildPlanStatus(plan(first), [], '2026-02-02T00:00:00Z')).toEqual(first);
  });
});

it('a workflow is Ready or Invalid', () => {
  const workflow = { metadata: { name: 'w', generation: 2 }, spec: { actions: [] } };
  expect(buildWorkflowStatus(workflow, [error], at)).toMatchObject({
    phase: 'Invalid',
    observedGeneration: 2,
  });
  expect(buildWorkflowStatus(workflow, [warning], at).phase).toBe('Ready');
});

it.each<unknown>([
  undefined,
  null,
  'x',
  { stages: [null] },
  { stages: [{ workflows: [null, { workflowRef: null }, { workflowRef: { name: 1 } }] }] },
])('a plan with the spec %j has no references', (spec) => {
  expect(listWorkflowRefs({ metadata: { name: 'p' }, spec } as never)).toEqual([]);
});
