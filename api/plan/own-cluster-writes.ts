/** The writes to Drover's own cluster, which is another one after a takeover, and the consent to them (S10.10, S10.15). */
import { ANNOTATIONS } from '../core/group.js';
import { formatRisk } from './consent.js';
import { changesNothing } from './actions/action-defaults.js';
import { isRollbackHook } from './order/hooks.js';
import { MAX_NESTING } from './order/nesting.js';
import type { Action, DRPlan, DRPlanExecutionSpec, DRPlanSpec, DRWorkflow } from './types.js';
import { writesToOwnCluster } from './undo/other-cluster.js';
import { findNestedPlans } from './order/nested-plans.js';
import { listWorkflowReferences } from './workflow-references.js';

export interface Definitions {
  plans: { get(namespace: string | undefined, name: string): DRPlan | undefined };
  workflows: { get(namespace: string | undefined, name: string): DRWorkflow | undefined };
}

export const changesOwnCluster = (action: Action): boolean =>
  writesToOwnCluster(action) && !changesNothing(action) && !isRollbackHook(action);

/** The entry of `accept` that lets one action write to this cluster. */
export const formatSurvivorRisk = (plan: string, action: string): string =>
  formatRisk('WritesToSurvivor', `${plan}/${action}`);

/** Whether all actions of a run, and of its nested plans, may write to this cluster. */
export const allowsAllWritesHere = (
  execution: Pick<DRPlanExecutionSpec, 'inThisCluster'>,
  plan: Pick<DRPlanSpec, 'writesFollowTakeover'> | undefined,
): boolean => execution.inThisCluster === true || plan?.writesFollowTakeover === true;

/** The cluster in which Drover ran the plan before a takeover, unless its writes follow. An empty annotation names none. */
export const findWrittenFor = ({ metadata, spec }: DRPlan): string | undefined =>
  spec.writesFollowTakeover === true
    ? undefined
    : metadata.annotations?.[ANNOTATIONS.writtenFor] || undefined;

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
