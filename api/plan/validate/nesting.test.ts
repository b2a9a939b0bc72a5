import { describe, expect, it } from 'vitest';
import type { Action, DRPlan, DRWorkflow } from '../types.js';
import { validatePlan } from './plan.js';

/** Maps each plan name to the plans that its single workflow runs. */
type PlanGraph = Record<string, string[]>;

const nest = (name: string): Action => ({ name: `run-${name.length}`, type: 'Plan', plan: { name } });

function workflowOf(names: readonly string[], more: Partial<DRWorkflow['spec']> = {}): DRWorkflow['spec'] {
  const actions = names.map((name, index) => ({ ...nest(name), name: `a${index}` }));
  const wait: Action = { name: 'wait', type: 'Wait', wait: { duration: '1s' } };
  return { actions: [...actions, wait], ...more };
}

function check(
  graph: PlanGraph,
  name: string,
  more: { invalid?: string[]; spec?: object; workflow?: object } = {},
) {
  const plan = (of: string): DRPlan | undefined =>
    graph[of] === undefined
      ? undefined
      : {
          metadata: { name: of, namespace: 'dr' },
          spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: of } }] }], ...more.spec },
          ...(more.invalid?.includes(of) === true && { status: { phase: 'Invalid' } }),
        };
  const problems = validatePlan(
    plan(name),
    (namespace, of) => ({
      metadata: { name: of, namespace },
      spec: workflowOf(graph[of] ?? [], of === name ? more.workflow : {}),
    }),
    { plan: (_, of) => plan(of) },
  );
  return problems.map(({ severity, reason, path, message }) => ({ severity, reason, path, message }));
}

const PATH = 'spec.stages[0].workflows[0].workflowRef(dr/a).spec.actions[0].plan.name';

describe('a plan with nested plans', () => {
  it('is valid even if it runs the same plan twice', () => {
    expect(check({ a: ['b', 'c'], b: ['c'], c: [] }, 'a')).toEqual([]);
  });

  it('requires the nested plans to exist and be valid', () => {
    expect(check({ a: ['b'] }, 'a')).toMatchObject([
      { severity: 'error', reason: 'NestedPlanNotFound', path: PATH },
    ]);
    expect(check({ a: ['b'], b: [] }, 'a', { invalid: ['b'] })).toMatchObject([
      { severity: 'error', reason: 'NestedPlanInvalid', path: PATH },
    ]);
  });

  it.each<[string, PlanGraph, string]>([
    ['itself', { a: ['a'] }, 'a → a'],
    ['itself indirectly', { a: ['b'], b: ['x', 'c'], c: ['a'], x: [] }, 'a → b → c → a'],
    ['plans that form a cycle', { a: ['b'], b: ['c'], c: ['b'] }, 'a → b → c → b'],
  ])('must not run %s [S3.58]', (_, graph, chain) => {
    const found = check(graph, 'a');
    expect(found).toMatchObject([{ severity: 'error', reason: 'PlanCycle', path: PATH }]);
    expect(found[0]?.message).toContain(chain);
  });

  it('can nest at most five levels deep', () => {
    const chain = { b: ['c'], c: ['d'], d: ['e'], e: ['f'], f: [] };
    expect(check({ a: ['b'], ...chain }, 'a')).toEqual([]);
    expect(check({ a: ['b'], ...chain, f: ['g'], g: [] }, 'a')).toMatchObject([
      { severity: 'error', reason: 'NestingTooDeep', path: PATH },
    ]);
  });

  it('gets only a warning if an execution can override the name, and none if the name is known only at run time', () => {
    const workflow = { parameters: [{ name: 'next', default: 'a' }] };
    expect(check({ a: ['{{ .params.next }}'] }, 'a', { workflow })).toMatchObject([
      { severity: 'warning', reason: 'PlanCycle', path: PATH },
    ]);
    const spec = { globalParams: [{ name: 'next', value: 'nowhere' }] };
    expect(check({ a: ['{{ .params.next }}'] }, 'a', { workflow, spec })).toMatchObject([
      { severity: 'warning', reason: 'NestedPlanNotFound' },
    ]);
    expect(check({ a: ['x-{{ .executionName }}'] }, 'a')).toEqual([]);
    expect(check({ a: ['{{ .planName }}'] }, 'a')).toMatchObject([
      { severity: 'error', reason: 'PlanCycle' },
    ]);
  });

  it('is also checked for plans that a rollback runs', () => {
    const rollback = { ...nest('a'), name: 'back', type: 'Plan' };
    const actions = [{ name: 'x', type: 'Wait', wait: { duration: '1s' }, rollback }];
    expect(check({ a: [] }, 'a', { workflow: { actions } })).toMatchObject([
      {
        severity: 'error',
        reason: 'PlanCycle',
        path: expect.stringContaining('actions[0].rollback.plan.name'),
      },
    ]);
  });

  it('is validated quickly even if many paths lead to the same plan', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    const graph = Object.fromEntries(
      names.map((name, level) => [
        name,
        Array.from({ length: 30 }, () => names[level + 1] ?? '').filter(Boolean),
      ]),
    );
    const startedAt = Date.now();
    expect(check(graph, 'a')).toEqual([]);
    expect(Date.now() - startedAt).toBeLessThan(3000);
  });
});
