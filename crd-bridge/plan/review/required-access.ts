import { verbsForExecution } from '../../../api/plan/plan-verbs.js';
import type { PlanVerb } from '../../../api/plan/plan-verbs.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { readLiveExecution } from '../executions.js';
import { resolvePlanServiceAccount } from '../start/account.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import type { CachedExecution, DrDeps } from '../types.js';

/** The permissions that the requester of an execution needs. */
export interface RequiredAccess {
  /** Any one of these verbs is sufficient. */
  verbs: PlanVerb[];
  /** A service account in the plan's namespace, or undefined for the controller's own identity. */
  account: string | undefined;
}

/**
 * Determines the permissions that the requester of an execution needs. A revert or a continuation runs as the service account of its
 * target.
 *
 * @returns undefined if the execution cannot run. The start reports the reason more precisely.
 */
export async function resolveRequiredAccess(
  { kube, snapshots, settings }: Pick<DrDeps, 'kube' | 'snapshots' | 'settings'>,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<RequiredAccess | undefined> {
  const { operationType, revertExecutionRef = '', continueExecutionRef } = execution.spec;
  const earlier = operationType === 'Revert' ? revertExecutionRef : continueExecutionRef;
  const { name, namespace = 'default' } = plan.metadata;
  let target: CachedExecution | undefined;
  let undone: DRPlan['spec'] | undefined;
  if (earlier !== undefined) {
    if (earlier === '') return undefined;
    target = await readLiveExecution(kube, namespace, earlier);
    const ref = target?.status?.snapshotRef;
    if (ref === undefined) return undefined;
    const snapshot = await snapshots.read({ ...ref, namespace }).catch((error: unknown) => {
      // The API server did not respond, so no decision is possible and the request is not admitted.
      if (error instanceof Error && error.name === 'KubeError') throw error;
      return undefined;
    });
    if (snapshot === undefined) return undefined;
    undone = snapshot.plan.spec;
  }
  try {
    return {
      verbs: verbsForExecution(execution.spec, target?.spec.runMode),
      account: resolvePlanServiceAccount({ name, spec: plan.spec }, settings, undone),
    };
  } catch (error) {
    if (error instanceof StartRejectedError) return undefined;
    throw error;
  }
}
