/** The condition of a plan that shows why its owed steps are not done yet (S9.23). */
import type { Registry } from 'prom-client';
import type { Reason } from '../../../api/plan/reasons.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';
import { findCondition } from '../../core/status/conditions.js';

export const CAUGHT_UP = 'CaughtUp';

/** False needs a user, because the old site answers and may be running. */
export interface CatchUpState {
  status: 'False' | 'Unknown';
  reason: Reason;
  message: string;
}

/** No label names a plan (S5.54). */
export function createCatchUpMetrics(registry: Registry, listPlans: () => readonly DRPlan[]): void {
  createCallbackGauge(registry, {
    name: 'drover_bridge_plans_by_catch_up',
    help: 'Plans that owe steps, by status and reason of the CaughtUp condition. Each replica reports the total.',
    labelNames: ['status', 'reason'],
  }).add(() =>
    listPlans().flatMap((plan) => {
      const { status, reason } = findCondition(plan.status?.conditions, CAUGHT_UP) ?? {};
      return status === undefined ? [] : [[{ status, reason }, 1] as const];
    }),
  );
}
