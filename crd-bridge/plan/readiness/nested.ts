/** Reads the readiness of the plans that a plan runs. Each has its own account, so each needs its own checks (O5.2). */
import { findNestedPlans } from '../../../api/plan/order/nested-plans.js';
import { findEmergencyCheck, findRecoveryReady } from '../../../api/plan/readiness/names.js';
import type { ReadinessCheck } from '../../../api/plan/schema/readiness.js';
import { workflowSpecSchema } from '../../../api/plan/schema/workflow.js';
import type { DRPlan } from '../../../api/plan/types.js';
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
