/** Finds the plans whose runs write to Drover's own cluster, which is another one after a takeover (S10.10). */
import { changesNothing } from './actions/action-defaults.js';
import { isRollbackHook } from './order/hooks.js';
import { MAX_NESTING } from './order/nesting.js';
import type { Action, DRPlan, DRWorkflow } from './types.js';
import { writesToOwnCluster } from './undo/other-cluster.js';
import { findNestedPlans } from './order/nested-plans.js';
import { listWorkflowReferences } from './workflow-references.js';

export interface Definitions {
  plans: { get(namespace: string | undefined, name: string): DRPlan | undefined };
  workflows: { get(namespace: string | undefined, name: string): DRWorkflow | undefined };
}

export const changesOwnCluster = (action: Action): boolean =>
  writesToOwnCluster(action) && !changesNothing(action) && !isRollbackHook(action);

/** Whether a plan, or one that it nests, has such a write and does not declare that it may follow a takeover. */
export function hasUndeclaredWrites(plan: DRPlan | undefined, definitions: Definitions, depth = 0): boolean {
  if (plan === undefined || plan.spec.writesFollowTakeover === true || depth > MAX_NESTING) return false;
  const { namespace = 'default' } = plan.metadata;
  const specOf = (at: string, name: string): DRWorkflow['spec'] | undefined =>
    definitions.workflows.get(at, name)?.spec;
  return (
    listWorkflowReferences({ namespace, spec: plan.spec }).some((one) =>
      specOf(one.namespace, one.name)?.actions.some(changesOwnCluster),
    ) ||
    findNestedPlans(plan, specOf).some(({ name }) =>
      hasUndeclaredWrites(definitions.plans.get(namespace, name), definitions, depth + 1),
    )
  );
}
