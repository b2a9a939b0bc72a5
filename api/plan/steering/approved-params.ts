/** Keeps a parameter from changing behind the backs of those who have approved it (O2.3). */
import type { Refusal } from '../../core/refusal.js';
import type { ApprovalState } from '../actions/approval-answers.js';
import { listPlannedSteps } from '../forecast/planned-steps.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../types.js';
import { usesParameter } from './params.js';

interface Change {
  names: readonly string[];
  requester: string | undefined;
}

/** A proposal covers all parameters. */
export const checkProposedParams = (
  { status }: DRPlanExecution,
  { names, requester }: Change,
): Refusal | undefined =>
  refuseIfOthersApproved(
    status?.approval,
    names[0],
    requester,
    'let that user change it, or propose the run again',
  );

/** An Approval covers those that it has shown. A continuation needs no such check, because it asks again. */
export function checkApprovedParams(
  { status }: DRPlanExecution,
  snapshot: Snapshot,
  { names, requester }: Change,
): Refusal | undefined {
  for (const { at, body } of listPlannedSteps(snapshot)) {
    if (body.action.type !== 'Approval') continue;
    const { workflowExecutions = [] } = status?.stageStatuses?.[at.stage] ?? {};
    const { phase, outputs } = workflowExecutions[at.workflow]?.actionStatuses?.[at.action] ?? {};
    const shown = phase === 'Succeeded' ? names.find((name) => usesParameter(body.action, name)) : undefined;
    const fix = 'abort, and continue with the new value, which asks again';
    const refusal = refuseIfOthersApproved(outputs?.approval, shown, requester, fix);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function refuseIfOthersApproved(
  approval: Pick<ApprovalState, 'answers'> | undefined,
  name: string | undefined,
  requester: string | undefined,
  fix: string,
): Refusal | undefined {
  const other = approval?.answers.find(({ user }) => user !== requester);
  if (name === undefined || other === undefined) return undefined;
  const message = `params: ${other.user} has approved the run with the current value of parameter "${name}"; ${fix}`;
  return { reason: 'ParameterNotChangeable', message };
}
