/** The bridge's metrics for readiness. No label names a plan (S5.54). */
import { Counter } from 'prom-client';
import type { Registry } from 'prom-client';
import { findRecoveryReady } from '../../../api/plan/readiness/names.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';

const STATUS_BY_REASON = {
  ChecksPassed: 'True',
  Warnings: 'True',
  ChecksFailed: 'False',
  NotEvaluated: 'Unknown',
  Stale: 'Unknown',
  PlanExecuted: 'Unknown',
};

/** @returns the function that counts an evaluation */
export function createReadinessMetrics(
  registry: Registry,
  listPlans: () => readonly DRPlan[],
): (result: string) => void {
  createCallbackGauge(registry, {
    name: 'drover_bridge_plans_by_readiness',
    help: 'Plans with readiness checks, by status and reason of the RecoveryReady condition. Each replica reports the total.',
    labelNames: ['status', 'reason'],
  }).add(() => {
    const reasons = listPlans().map((plan) => findRecoveryReady(plan)?.reason);
    return Object.entries(STATUS_BY_REASON).map(
      ([reason, status]) => [{ status, reason }, reasons.filter((one) => one === reason).length] as const,
    );
  });
  const evaluations = new Counter({
    name: 'drover_bridge_readiness_evaluations_total',
    help: 'Readiness evaluations by result: Passed, Failed, or Lost if there was no result.',
    labelNames: ['result'],
    registers: [registry],
  });
  return (result) => {
    evaluations.inc({ result });
  };
}
