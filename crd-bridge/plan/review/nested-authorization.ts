import { findNestedPlans } from '../../../api/plan/order/nested-plans.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';
import { resolveRequiredAccess } from './required-access.js';
import type { Subject } from '../../core/admission/access.js';
import type { PlanAuthorizer } from './authorizer.js';
import type { ReviewLookups } from './lookups.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';

/** Maximum number of plans to check. Each needs up to four requests. */
const MAX_PLANS = 10;

/**
 * Returns warnings for the nested plans that the requester may not run, whose actions will fail. These are only
 * warnings because a condition may skip the action. Only plan names that are already known are checked.
 */
export async function warnAboutUnauthorizedNestedPlans(
  {
    dr,
    authority,
    lookups,
  }: {
    dr: Pick<DrDeps, 'kube' | 'caches' | 'snapshots' | 'settings'>;
    authority: PlanAuthorizer;
    lookups: Pick<ReviewLookups, 'plan'>;
  },
  subject: Subject,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<Warning[]> {
  const { name: outer, namespace = 'default' } = plan.metadata;
  const seen = new Set([outer]);
  const queue = [plan];
  const warnings: Warning[] = [];
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const uses = findNestedPlans(next, (at, name) => {
      const workflow = dr.caches.workflows.get(at, name);
      return Array.isArray(workflow?.spec?.actions) ? workflow.spec : undefined;
    });
    for (const { name } of uses) {
      if (seen.has(name) || seen.size > MAX_PLANS) continue;
      seen.add(name);
      const inner = await lookups.plan(namespace, name);
      if (inner === undefined) continue;
      queue.push(inner);
      const acting = await resolveRequiredAccess(
        dr,
        { ...execution, spec: { ...execution.spec, planRef: name } },
        inner,
      );
      if (acting === undefined) continue;
      const refusal =
        (await authority.onPlan(subject, acting.verbs, { namespace, name })) ??
        (acting.account === undefined
          ? undefined
          : await authority.useAccount(subject, { namespace, name: acting.account }, name));
      if (refusal !== undefined) {
        warnings.push(
          asWarning(
            'NestedPlanUnusable',
            `plan "${next.metadata.name}" runs plan "${name}", and that action will fail: ${refusal.message}`,
          ),
        );
      }
    }
  }
  return warnings;
}
