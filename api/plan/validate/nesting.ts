import { findNestedPlans, findNestedPlansInSpec } from '../order/nested-plans.js';
import type { NestedPlanUse, WorkflowSpecLookup } from '../order/nested-plans.js';
import { MAX_NESTING } from '../order/nesting.js';
import { downgradeProblem, type Problem } from '../../core/problem.js';
import type { DRPlan, DRPlanSpec } from '../types.js';
import { error } from '../../core/schemas/fields.js';

export type PlanLookup = (namespace: string, name: string) => DRPlan | undefined;

/**
 * Limits the plans visited in one validation. Chains are short, but shared nested plans can be reached by many paths.
 */
const MAX_VISITS = 1000;

/**
 * Validates a plan's nested plans: they must exist (`NestedPlanNotFound`), not be Invalid (`NestedPlanInvalid`), not
 * lead back to an ancestor (`PlanCycle`) and not be nested too deeply (`NestingTooDeep`). A name that an execution can
 * still change yields only warnings.
 */
export function checkNesting(
  plan: { namespace: string; name: string; spec: DRPlanSpec },
  lookups: { workflow: WorkflowSpecLookup; plan: PlanLookup },
): Problem[] {
  const { namespace, name: root } = plan;
  const known = new Map<string, NestedPlanUse[]>();
  const usesOf = (name: string): NestedPlanUse[] => {
    let uses = known.get(name);
    if (uses === undefined) {
      const other = name === root ? undefined : lookups.plan(namespace, name);
      if (name === root) uses = findNestedPlansInSpec(plan, lookups.workflow);
      else uses = other === undefined ? [] : findNestedPlans(other, lookups.workflow);
      known.set(name, uses);
    }
    return uses;
  };
  let remainingVisits = MAX_VISITS;

  /** Finds a cycle or excessive depth below one use, and reports the chain that leads to it. */
  function walk(above: readonly string[], name: string): { reason: string; message: string } | undefined {
    const chain = [...above, name];
    if (above.includes(name)) {
      const message = `leads back to a plan that contains it: ${chain.join(' → ')}; a plan cannot contain itself, so remove one of these`;
      return { reason: 'PlanCycle', message };
    }
    if (above.length > MAX_NESTING) {
      const message = `leads to plans nested more than ${MAX_NESTING} levels deep: ${chain.join(' → ')}; flatten them`;
      return { reason: 'NestingTooDeep', message };
    }
    // A name that depends on the execution is not followed, because it may resolve to a different plan.
    const next = new Set(usesOf(name).flatMap((use) => (use.fixed ? [use.name] : [])));
    for (const below of next) {
      remainingVisits -= 1;
      if (remainingVisits < 0) return undefined;
      const found = walk(chain, below);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  return usesOf(root).flatMap(({ name, fixed, path }) => {
    const found = walk([root], name) ?? checkNestedPlan(lookups.plan(namespace, name), namespace, name);
    if (found === undefined) return [];
    const problem = error(path, found.reason, found.message);
    return [fixed ? problem : downgradeProblem('NestedPlanUnusable', problem)];
  });
}

function checkNestedPlan(
  plan: DRPlan | undefined,
  namespace: string,
  name: string,
): { reason: string; message: string } | undefined {
  if (plan === undefined) {
    const message = `is "${name}", but DRPlan "${namespace}/${name}" does not exist; create it or correct the name`;
    return { reason: 'NestedPlanNotFound', message };
  }
  if (plan.status?.phase !== 'Invalid') return undefined;
  const ready = plan.status.conditions?.find(({ type }) => type === 'Ready');
  const why = ready === undefined ? '' : ` (${ready.reason}: ${ready.message.slice(0, 300)})`;
  return {
    reason: 'NestedPlanInvalid',
    message: `is "${name}", but DRPlan "${namespace}/${name}" is Invalid${why}; correct that plan`,
  };
}
