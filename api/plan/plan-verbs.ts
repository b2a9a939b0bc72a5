/**
 * The custom RBAC verbs that control access to a plan, in addition to the standard API verbs
 * (docs/plans/permissions.md#who-may-run-a-plan).
 */
import { GROUP, PLURALS } from '../core/group.js';
import type { DRPlanExecutionSpec } from './types.js';

/** Verbs on `drplans` that can be granted to users. */
export const PLAN_VERBS = ['execute', 'revert', 'cancel', 'approve', 'drill', 'steer', 'override'] as const;
export type PlanVerb = (typeof PLAN_VERBS)[number];

/** A user needs one of these verbs on `serviceaccounts` to make a plan act as a ServiceAccount. */
export const ACCOUNT_VERBS = ['use', 'impersonate'] as const;

/** The resource that {@link PLAN_VERBS} are granted on. */
export const PLAN_RESOURCE = { group: GROUP, resource: PLURALS.DRPlan } as const;

/**
 * Returns the verbs that permit creating an execution; any one of them is enough. Drills have their own verb, so that a
 * user can be allowed to rehearse but not to fail over. That verb also permits reverting a drill.
 *
 * @param targetRunMode for a Revert, the `runMode` of the execution being undone
 */
export function verbsForExecution(
  { operationType, runMode }: Pick<DRPlanExecutionSpec, 'operationType' | 'runMode'>,
  targetRunMode: string | undefined,
): PlanVerb[] {
  if (operationType === 'Revert') return targetRunMode === 'Drill' ? ['revert', 'drill'] : ['revert'];
  if (runMode === 'Preview') return ['execute', 'drill'];
  return runMode === 'Drill' ? ['drill'] : ['execute'];
}
