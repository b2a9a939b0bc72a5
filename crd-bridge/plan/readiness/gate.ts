import { findRecoveryReady } from '../../../api/plan/readiness/names.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';

/** Rejects a Planned Execute of a gated plan that is known not to be ready (O3.6). */
export function checkReadinessGate({ spec }: DRPlanExecution, plan: DRPlan): PlanRefusal | undefined {
  const isPlanned = spec.operationType === 'Execute' && (spec.runMode ?? 'Planned') === 'Planned';
  const condition = findRecoveryReady(plan);
  if (!isPlanned || plan.spec.readiness?.gate !== true || condition?.status !== 'False') return undefined;
  const { name } = plan.metadata;
  return {
    reason: 'PlanNotReady',
    message: `plan "${name}" has spec.readiness.gate and is not ready: ${condition.message}; fix the cause and run "drover ready ${name} --now", or use runMode Emergency`,
  };
}
