/** Decides whether a run's stops without a target need consent, because of a takeover (S10.15). */
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { allowsAllWritesHere, findWrittenFor } from '../../../api/plan/own-cluster-writes.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';

type Deps = Pick<DrDeps, 'caches' | 'cluster'>;

/**
 * @param execution a run of the plan, or of one that nests it
 * @returns the other cluster for which the plan was written, unless all its writes are meant for this one
 */
export function findOtherCluster(deps: Deps, execution: DRPlanExecution, plan: DRPlan): string | undefined {
  const cluster = findWrittenFor(plan);
  return cluster === undefined || cluster === deps.cluster || isAllowed(deps, execution)
    ? undefined
    : cluster;
}

function isAllowed(deps: Deps, execution: DRPlanExecution, depth = 0): boolean {
  const { plans, executions } = deps.caches;
  const { metadata, spec } = execution;
  if (allowsAllWritesHere(spec, plans.get(metadata.namespace, spec.planRef)?.spec)) return true;
  const name = nestingOf(execution)?.parent.name;
  const parent = name === undefined ? undefined : executions.get(metadata.namespace, name);
  return parent !== undefined && depth < MAX_NESTING && isAllowed(deps, parent, depth + 1);
}
