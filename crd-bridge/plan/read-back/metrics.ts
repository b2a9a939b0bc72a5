import type { Registry } from 'prom-client';
import { findEffectsHold } from '../../../api/plan/read-back/names.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';

/** No label names a plan (S5.54). */
export function createEffectsMetrics(registry: Registry, listPlans: () => readonly DRPlan[]): void {
  createCallbackGauge(registry, {
    name: 'drover_bridge_plans_by_effects',
    help: 'Executed plans by status and reason of the EffectsHold condition. Each replica reports the total.',
    labelNames: ['status', 'reason'],
  }).add(() =>
    listPlans().flatMap((plan) => {
      const { status, reason } = findEffectsHold(plan.status) ?? {};
      return status === undefined ? [] : [[{ status, reason }, 1] as const];
    }),
  );
}
