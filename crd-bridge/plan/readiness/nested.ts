/** Reads the readiness of the plans that a plan runs. Each has its own account, so each needs its own checks (O5.2). */
import { listCreatedKinds } from '../../../api/plan/forecast/created-kinds.js';
import { findNestedPlans } from '../../../api/plan/order/nested-plans.js';
import { findEmergencyCheck, findRecoveryReady } from '../../../api/plan/readiness/names.js';
import type { ReadinessCheck } from '../../../api/plan/schema/readiness.js';
import { workflowSpecSchema } from '../../../api/plan/schema/workflow.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Action, DRPlan } from '../../../api/plan/types.js';
import { findCondition } from '../../core/status/conditions.js';
import type { DrDeps } from '../types.js';

export type NestedReadiness = Omit<ReadinessCheck, 'required'> & {
  reason: string;
  isEmergencyReady?: boolean;
};

export function readNestedReadiness(plan: DRPlan, caches: DrDeps['caches']): NestedReadiness[] {
  const uses = findNestedPlans(plan, (namespace, name) => {
    const spec = caches.workflows.get(namespace, name)?.spec;
    // Parsing is slow, and most workflows nest nothing.
    return spec?.actions.some(({ type }) => type === 'Plan') === true
      ? workflowSpecSchema.safeParse(spec).data
      : undefined;
  });
  const { namespace = 'default' } = plan.metadata;
  return [...new Set(uses.map(({ name }) => name))].map((name) => ({
    name,
    ...judge(caches.plans.get(namespace, name)),
  }));
}

/** Readiness has no requester who may use the accounts of nested plans, so it reads only their definitions (O5.21). */
export function listNestedKinds(
  snapshot: Snapshot,
  caches: DrDeps['caches'],
): Record<string, string[]> | undefined {
  const entries = listActions(snapshot).flatMap((action): [string, string[]][] => {
    const plan = action.plan && caches.plans.get(snapshot.plan.namespace, action.plan.name);
    if (plan === undefined || findCondition(plan.status?.conditions, 'Ready')?.status !== 'True') return [];
    const { name, namespace } = plan.metadata;
    const nested = takeSnapshot({
      plan,
      execution: { metadata: { name, namespace }, spec: { planRef: name, operationType: 'Execute' } },
      lookup: (...key) => caches.workflows.get(...key),
    });
    return [[name, [...new Set(listActions(nested.snapshot).flatMap(listCreatedKinds))]]];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

const listActions = ({ workflows }: Snapshot): Action[] =>
  Object.values(workflows).flatMap(({ spec }) => spec.actions);

function judge(plan: DRPlan | undefined): Omit<NestedReadiness, 'name'> {
  if (plan === undefined) return { status: 'False', reason: 'PlanNotFound', message: 'it does not exist' };
  const valid = findCondition(plan.status?.conditions, 'Ready');
  const condition = valid?.status === 'False' ? valid : findRecoveryReady(plan);
  if (condition === undefined)
    return { status: 'Unknown', reason: 'NotChecked', message: 'it is not checked; set its spec.readiness' };
  const { status, reason, message } = condition;
  return {
    status: reason === 'Warnings' ? 'Unknown' : status,
    reason,
    message,
    isEmergencyReady: valid?.status !== 'False' && findEmergencyCheck(plan)?.status === 'True',
  };
}
