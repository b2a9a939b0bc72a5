/** Finds the mistakes below a plan, so that its run is refused before the first write and not halfway (S17.3). */
import { HAS_MISTAKES, mistake, mistakesOf, type Problem } from '../../core/problem.js';
import { describeUnfencedDrill } from '../drill/fenced.js';
import { findNestedPlansInSpec } from '../order/nested-plans.js';
import type { NestedPlanUse, WorkflowSpecLookup } from '../order/nested-plans.js';
import type { DRPlan, DRPlanSpec } from '../types.js';
import { readPlanDefinition } from './definition.js';
import { checkRunParameters, type PlanDefinition } from './parameter-names.js';

interface Lookups {
  workflow: WorkflowSpecLookup;
  plan: (namespace: string, name: string) => DRPlan | undefined;
  /** Validates a plan without its nested plans. */
  validate: (plan: DRPlan) => Problem[];
}

/** Reports each nested plan with a mistake once, at the action through which it is first reached. */
export function findNestedMistakes(
  root: { namespace: string; name: string; spec: DRPlanSpec },
  lookups: Lookups,
): Problem[] {
  const { namespace } = root;
  const visited = new Set([root.name]);

  const check = (name: string, spec: DRPlanSpec): Problem[] =>
    findNestedPlansInSpec({ namespace, name, spec }, lookups.workflow).flatMap((use) => {
      const plan = lookups.plan(namespace, use.name);
      const definition = plan && readPlanDefinition(plan, lookups.workflow);
      if (plan === undefined || definition === undefined) return [];
      const own = checkUse(use, definition);
      if (visited.has(use.name)) return own;
      visited.add(use.name);
      const [first] = [...mistakesOf(lookups.validate(plan)), ...check(use.name, definition.spec)];
      if (first === undefined) return own;
      const message = `runs plan "${use.name}", which has a mistake: ${first.path}: ${first.message}`;
      return [...own, mistake(use.path, HAS_MISTAKES, message)];
    });

  return check(root.name, root.spec);
}

/** An action that selects its plan by a parameter may pass what only some of those plans use. */
function checkUse({ block, path, fixed }: NestedPlanUse, plan: PlanDefinition & { name: string }): Problem[] {
  if (!fixed) return [];
  const at = path.slice(0, -'.name'.length);
  const { reason, message } = describeUnfencedDrill(plan.name);
  const isUnfenced = block.runMode === 'Drill' && plan.spec.drill === undefined;
  return [
    ...checkRunParameters(block.params, `${at}.params`, plan),
    ...(isUnfenced ? [mistake(`${at}.runMode`, reason, `is Drill, but ${message}`)] : []),
  ];
}
