import { expect, it } from 'vitest';
import { createPlanChecks } from './plan-checks.js';

const object = (name: string, spec: object, version = 1) => ({
  metadata: { name, namespace: 'shop', uid: name, generation: version, resourceVersion: String(version) },
  spec,
});
const plan = (name: string) =>
  object(name, { stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }] });
const runs = (name: string) => ({ actions: [{ name: 'a', type: 'Plan', plan: { name } }] });
const cacheOf = (all: Record<string, object>) => ({
  get: (_, name: string) => all[name],
  onChange: (handler: (change: object) => void) =>
    Object.values(all).forEach((one) => handler({ kind: 'set', object: one })),
});

it('validates a plan again only after a change of an object that it depends on', () => {
  const plans = { outer: plan('outer'), inner: plan('inner') };
  const workflows = {
    outer: object('outer', runs('inner')),
    inner: object('inner', { actions: [{ name: 'a', type: 'Wait', wait: { duration: '1s' } }] }),
  };
  const caches = { plans: cacheOf(plans), workflows: cacheOf(workflows) };
  const checks = createPlanChecks(
    { caches, policies: () => [], settings: { controllerIdentity: true } },
    { problems: () => [] },
  );
  const first = checks.check(plans.outer);

  checks.planChanged({ kind: 'set', object: plan('unrelated') });
  checks.workflowChanged({ namespace: 'shop', name: 'unrelated' });
  expect(checks.check(plans.outer)).toBe(first);

  workflows.inner = object('inner', runs('outer'), 2);
  expect(checks.check(plans.outer)).toMatchObject([{ reason: 'PlanCycle' }]);
  plans.inner = object('inner', plan('missing').spec, 2);
  expect(checks.check(plans.outer)).not.toMatchObject([{ reason: 'PlanCycle' }]);
});
