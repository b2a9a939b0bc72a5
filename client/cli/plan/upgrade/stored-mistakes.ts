/** Finds the stored objects whose Planned runs are refused for a mistake. Such an object may also be malformed. */
import { errorsOf, mistakesOf } from '../../../../api/core/problem.js';
import { checkModeIsSet } from '../../../../api/plan/mistakes/run.js';
import { planSpecSchema } from '../../../../api/plan/schema/plan.js';
import { takeSnapshot } from '../../../../api/plan/snapshot/snapshot.js';
import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import { validatePlan, validateWorkflow } from '../../../../api/plan/validate/index.js';

interface Definitions {
  plans: readonly DRPlan[];
  workflows: readonly DRWorkflow[];
}

const lookUpIn =
  <T extends DRPlan | DRWorkflow>(objects: readonly T[]) =>
  (namespace: string, name: string): T | undefined =>
    objects.find(({ metadata }) => (metadata.namespace ?? 'default') === namespace && metadata.name === name);

export function hasMistakes(object: DRPlan | DRWorkflow, { plans, workflows }: Definitions): boolean {
  const problems = plans.includes(object as DRPlan)
    ? validatePlan(object, lookUpIn(workflows), { plan: lookUpIn(plans) })
    : validateWorkflow(object);
  return mistakesOf(problems).length > 0;
}

/** Whether a lookup may have several matches and does not choose among them. */
export function hasOpenLookup(plan: DRPlan): boolean {
  const { globalParams = [], stages = [], drill } = planSpecSchema.safeParse(plan.spec).data ?? {};
  const ofStages = stages.flatMap(({ workflows }) => workflows.flatMap(({ params = [] }) => params));
  return [...globalParams, ...ofStages, ...(drill?.params ?? [])]
    .map(({ valueFrom }) => valueFrom?.manifestRef)
    .some((ref) => ref !== undefined && !ref.name && ref.select === undefined);
}

export function needsMode(plan: DRPlan, { workflows }: Definitions): boolean {
  const lookup = lookUpIn(workflows);
  if (errorsOf(validatePlan(plan, lookup)).length > 0) return false;
  const execution = {
    metadata: plan.metadata,
    spec: { planRef: plan.metadata.name, operationType: 'Execute' as const },
  };
  return checkModeIsSet(takeSnapshot({ plan, execution, lookup }).snapshot).length > 0;
}
