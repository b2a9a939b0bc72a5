/** The decisions of a start, in their order. `starts.ts` reads what they need, and writes what follows from them. */
import { parseCancelAnnotation } from '../../../api/core/cancel.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { errorsOf } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { validateExecutionSpec } from '../../../api/plan/validate/execution.js';
import { holdsPlanLock } from '../lock/plan-state.js';
import {
  checkAbandoned,
  checkDeadline,
  checkNameReused,
  checkRequestedAt,
  checkRestored,
  type GitOpsExecutions,
} from './checks.js';
import { executionIdentityOf } from './identity.js';
import { problemsToRefusal } from '../../../api/plan/runs/start-rejected.js';

/** What the execution alone shows. It also applies to a run that exists already. */
export function checkRequest(execution: DRPlanExecution): Refusal | undefined {
  const foreign = checkAbandoned(execution) ?? checkRestored(execution);
  if (foreign !== undefined) return foreign;
  const problems = errorsOf(validateExecutionSpec(execution));
  return problems.length > 0 ? problemsToRefusal(problems) : undefined;
}

/** Whether the user can still be taken to want this run now. */
export function checkStillWanted(
  execution: DRPlanExecution,
  { status }: DRPlan,
  { now, gitOps }: { now: Date; gitOps: GitOpsExecutions },
): PlanRefusal | undefined {
  const reused = checkNameReused(execution, status);
  // Once the old run has lost the plan, refusing the new one would leave neither.
  if (execution.spec.preempt === true && holdsPlanLock(status, executionIdentityOf(execution))) return reused;
  return reused ?? checkRequestedAt(execution, now, gitOps) ?? checkDeadline(execution, now);
}

/** Whether an execution was ended, cancelled or deleted while its start was being prepared. */
export const wasWithdrawn = (before: DRPlanExecution, latest: DRPlanExecution | undefined): boolean =>
  latest?.metadata.uid !== before.metadata.uid ||
  latest?.metadata.deletionTimestamp !== undefined ||
  isTerminalExecution(latest?.status?.phase) ||
  // An execution that was already cancelled only gets this far if its run exists.
  (parseCancelAnnotation(latest?.metadata.annotations) !== undefined &&
    parseCancelAnnotation(before.metadata.annotations) === undefined);
