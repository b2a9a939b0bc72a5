/** Keeps a parameter from changing behind the backs of those who have approved it (O2.3). */
import type { Refusal } from '../../core/refusal.js';
import { listPlannedSteps } from '../forecast/planned-steps.js';
import { findNestedApproval } from '../snapshot/pinned-plans.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../types.js';
import { usesParameter } from './params.js';

/** A proposal covers all parameters, also in its continuations. Its only approver may change them. */
export function checkProposedParams(
  { status }: DRPlanExecution,
  [name]: readonly string[],
  requester: string | undefined,
): Refusal | undefined {
  const approvers = status?.continues?.approvedBy ?? status?.approval?.answers.map(({ user }) => user);
  const other = approvers?.find((user) => user !== requester);
  return name === undefined || other === undefined
    ? undefined
    : refuse(name, `${other}; let that user change it, or propose the run again`);
}

/** An Approval covers those that it, or its Plan action, uses. Only a continuation can ask for it again. */
export function checkApprovedParams(
  { status }: DRPlanExecution,
  names: readonly string[],
  snapshot: Snapshot,
): Refusal | undefined {
  for (const { at, body } of listPlannedSteps(snapshot)) {
    const { action } = body;
    const { workflowExecutions = [] } = status?.stageStatuses?.[at.stage] ?? {};
    if (workflowExecutions[at.workflow]?.actionStatuses?.[at.action]?.phase !== 'Succeeded') continue;
    const isApproval = action.type === 'Approval' || findNestedApproval(snapshot, at) !== undefined;
    const shown = isApproval ? names.find((name) => usesParameter(action, name)) : undefined;
    if (shown !== undefined)
      return refuse(shown, `action "${action.name}"; abort, and continue with the new value`);
  }
  return undefined;
}

const refuse = (name: string, byWhom: string): Refusal => ({
  reason: 'ParameterNotChangeable',
  message: `params: the current value of parameter "${name}" was approved by ${byWhom}`,
});
