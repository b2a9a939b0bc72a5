import type { Refusal } from '../../../api/core/refusal.js';
import { findNestedApproval } from '../../../api/plan/snapshot/pinned-plans.js';
import { parsePosition, type SteerArguments } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';

/** Status shows the approvals of a nested run only once it has started, so until then the snapshot decides (O2.4). */
export async function checkSkipInAdvance(
  { snapshots }: Pick<DrDeps, 'snapshots'>,
  { metadata: { namespace = 'default' }, status }: DRPlanExecution,
  args: SteerArguments,
): Promise<Refusal | undefined> {
  const { stage = 0, workflow = 0, action } = parsePosition(args.at) ?? {};
  if (action === undefined || status?.snapshotRef === undefined) return undefined;
  const step = status.stageStatuses?.[stage]?.workflowExecutions?.[workflow]?.actionStatuses?.[action];
  const nestedPhase = step?.outputs?.planExecutionRef?.phase ?? 'Pending';
  if (step?.type !== 'Plan' || nestedPhase !== 'Pending') return undefined;
  const snapshot = await snapshots.read({ ...status.snapshotRef, namespace });
  const approval = findNestedApproval(snapshot, { stage, workflow, action });
  if (approval === undefined) return undefined;
  return {
    reason: 'ApprovalNotSkippable',
    message: `action "${step.name}" contains approval "${approval}", which only its approvers can pass`,
  };
}
