/** How a drill passes its parameters and its clean-up to a nested plan (O4.5). */
import { isRollbackHook } from '../../../api/plan/order/hooks.js';
import type { Nesting } from '../../../api/plan/order/nesting.js';
import { findPlaceholders } from '../../../api/plan/template/placeholders.js';
import type { Action, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { findPlan } from '../start/find-plan.js';
import type { DrDeps } from '../types.js';

export interface NestedSpec {
  spec: DRPlanExecutionSpec;
  nesting?: Pick<Nesting, 'parentCleansUp' | 'productionParams' | 'fixedParams' | 'isFollowed'>;
}

/** Leaves out the production values for which the nested plan has `drill.params` of its own. */
export async function adaptToDrill(
  deps: Pick<DrDeps, 'caches' | 'kube' | 'snapshots'>,
  { task, action, spec }: { task: ActionTask; action: Action; spec: DRPlanExecutionSpec },
): Promise<NestedSpec> {
  if (spec.runMode !== 'Drill') return { spec };
  const { run, direction } = task;
  const production = await listProductionParams(deps, task, action);
  const own = (await findPlan(deps, run.namespace, spec.planRef))?.spec.drill?.params ?? [];
  const isReplaced = (name: string): boolean =>
    production.includes(name) && own.some((param) => param.name === name);
  const isReverted =
    run.fence !== undefined &&
    direction === 'forward' &&
    action.rollback === undefined &&
    !isRollbackHook(action);
  return {
    spec: { ...spec, params: spec.params?.filter(({ name }) => !isReplaced(name)) },
    nesting: {
      productionParams: production.filter((name) => !isReplaced(name)),
      ...(isReverted && { parentCleansUp: true }),
    },
  };
}

/** A value was chosen for this drill if it reads only parameters that the user or the parent's `drill.params` set. */
async function listProductionParams(
  { snapshots }: Pick<DrDeps, 'snapshots'>,
  { run, overrides = [] }: ActionTask,
  { plan }: Action,
): Promise<string[]> {
  if (plan?.params === undefined) return [];
  const { params } = await snapshots.read(run.snapshot);
  const inherited = ['mode', ...(run.nesting?.productionParams ?? [])];
  const chosen = [
    ...params.map(({ name }) => name).filter((name) => !inherited.includes(name)),
    ...overrides.flatMap((override) => Object.keys(override.params)),
  ];
  const isChosen = (text: string): boolean => {
    const read = findPlaceholders(text).placeholders.flatMap(({ reference }) =>
      reference.kind === 'param' ? reference.name : [],
    );
    return read.length > 0 && read.every((name) => chosen.includes(name));
  };
  return plan.params.filter(({ value }) => !isChosen(String(value))).map(({ name }) => name);
}
