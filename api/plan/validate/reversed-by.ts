import type { Problem } from '../../core/problem.js';
import { warning } from '../../core/schemas/fields.js';
import type { DRPlanSpec } from '../types.js';
import type { PlanLookup } from './nesting.js';

export const REVERSING_PLAN_NOT_FOUND = 'ReversingPlanNotFound';

/** A wrong name only warns, because it must not make a failover Invalid (S5.66). */
export function checkReversedBy(
  { namespace, name: own, spec }: { namespace: string; name: string; spec: DRPlanSpec },
  lookup: PlanLookup | undefined,
): Problem[] {
  return (spec.reversedBy ?? []).flatMap((name, index) => {
    const path = `spec.reversedBy[${index}]`;
    if (name === own)
      return warning(path, 'IgnoredField', 'is this plan itself; name the plan for the way back');
    if (lookup === undefined || lookup(namespace, name) !== undefined) return [];
    const message = `is "${name}", but DRPlan "${namespace}/${name}" does not exist; create it or correct the name`;
    return warning(path, REVERSING_PLAN_NOT_FOUND, message);
  });
}
