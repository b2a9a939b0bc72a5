/** Checks whether a plan allows an execution to start. The admission webhook and the start share these messages. */
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { nameCopyOf } from '../../../api/plan/runs/copy-name.js';
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { findCondition } from '../../core/status/conditions.js';
import { findExecutionInEffect, holdsPlanLock } from '../lock/plan-state.js';
import type { ExecutionIdentity } from '../lock/plan-state.js';
import { drillSpecOf } from '../../../api/plan/drill/fenced.js';
import { needsRerun } from '../../../api/plan/runs/reversal.js';

export const usesRecordedSnapshot = ({ spec }: DRPlanExecution): boolean =>
  spec.operationType === 'Revert' || spec.continueExecutionRef !== undefined;

/** The plan's phase must allow the operation (S5.6). A Revert or a continuation is allowed in every phase. */
export function checkPlanPhase(
  execution: DRPlanExecution,
  plan: DRPlan,
  identity: ExecutionIdentity,
  graph?: RunGraph<DRPlanExecution>,
): PlanRefusal | undefined {
  // If this execution already holds the lock, the phase may be out of date and the lock decides.
  if (usesRecordedSnapshot(execution) || holdsPlanLock(plan.status, identity)) return undefined;
  const { phase } = plan.status ?? {};
  const name = plan.metadata.name;
  if (phase === 'Invalid') {
    const why = findCondition(plan.status?.conditions, 'Ready');
    return planInvalid(name, why?.reason ?? 'unknown', why?.message ?? 'see its status');
  }
  const { runMode } = execution.spec;
  // These change nothing that the plan's phase describes.
  if (runMode === 'Preview' || drillSpecOf({ plan, runMode }) !== undefined) return undefined;
  if (needsRerun(plan, runMode) && execution.spec.rerun !== 'Allowed' && !actsOnExecutedPlan(execution)) {
    const { namespace } = plan.metadata;
    const inEffect = findExecutionInEffect(plan.status);
    // The plan names the copy only a moment after the deletion.
    const run =
      inEffect &&
      (graph?.find(namespace, inEffect) ?? graph?.find(namespace, { name: nameCopyOf(inEffect) }));
    const advice =
      graph !== undefined && inEffect !== undefined && run === undefined
        ? ', which was deleted with what its revert needs; check its targets, and'
        : ' and has not been reverted; revert that execution first,';
    return {
      reason: 'PlanExecuted',
      message: `plan "${name}" was executed by "${run?.metadata.name ?? inEffect?.name ?? plan.status?.lastExecutionRef ?? 'another execution'}"${advice} set spec.mode: Upgrade or Delete, or set spec.rerun: Allowed to execute it again`,
    };
  }
  return undefined;
}

/** The modes Upgrade, Delete and Rollback act on a plan that has already been executed. */
const actsOnExecutedPlan = ({ spec }: DRPlanExecution): boolean =>
  spec.mode === 'Upgrade' || spec.mode === 'Delete' || spec.mode === 'Rollback';

export const planInvalid = (plan: string, reason: string, message: string): PlanRefusal => ({
  reason: 'PlanInvalid',
  message: `plan "${plan}" is Invalid (${reason}): ${message}; correct it, then create a new execution`,
});

export const planNotFound = (namespace: string | undefined, name: string): PlanRefusal => ({
  reason: 'PlanNotFound',
  message: `there is no DRPlan "${name}" in namespace "${namespace}"; apply the plan first, then create a new execution`,
});

/** The rejection for a plan that another execution has locked. */
export const planBusy = (plan: string, why: string): PlanRefusal => ({
  reason: 'PlanBusy',
  message: `plan "${plan}" is in use: ${why}; then create a new execution`,
});

/** The rejection for a revert whose target has no effects left. */
export const nothingToUndo = (target: string, phase: string | undefined): PlanRefusal => ({
  reason: 'NothingToUndo',
  message: `execution "${target}" is ${phase} and made no changes that can be undone; the plan can be executed again`,
});
