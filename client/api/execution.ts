/** Converts a DRPlanExecution into the public types. */
import { isTerminalExecution } from '../../api/core/phase.js';
import { pendingApprovals, type PendingApproval } from '../../api/plan/actions/approval-answers.js';
import type { DRPlanExecution, StageStatus } from '../../api/plan/types.js';
import { describeUnskippedRemains } from '../../api/plan/undo/report.js';
import type { Approval, Execution, ExecutionPhase, Progress, Stage, StepPhase } from './types.js';

export function toExecution(execution: DRPlanExecution): Execution {
  const { metadata, spec, status = {} } = execution;
  const stages = status.stageStatuses ?? [];
  const finished = isTerminalExecution(status.phase);
  return {
    ...toProgress<ExecutionPhase>({ ...status, name: metadata.name }),
    namespace: metadata.namespace ?? '',
    uid: metadata.uid ?? '',
    plan: spec.planRef,
    operation: spec.operationType,
    finished,
    stages: stages.map(toStage),
    omitted: status.omitted,
    pendingApprovals: finished ? [] : pendingApprovals(stages).map(toApproval),
    continuedBy: status?.continuedBy?.name,
    revertedBy: status.revertedBy?.name,
    unaccepted: status.unaccepted,
    notReverted: describeUnskippedRemains(execution),
  };
}

export const toApproval = ({ at, round, stage, action, state }: PendingApproval): Approval => ({
  stage,
  action: action.name,
  position: at,
  round,
  message: state.message,
  quorum: state.quorum,
  ...(state.inputs && { inputs: state.inputs }),
  ...(state.answers[0]?.values && { values: state.answers[0].values as Approval['values'] }),
  approvedBy: state.answers.filter(({ decision }) => decision === 'Approve').map(({ user }) => user),
});

const toStage = (stage: StageStatus): Stage => ({
  ...toProgress<StepPhase>(stage),
  actions: (stage.workflowExecutions ?? []).flatMap(({ workflowRef, item, actionStatuses = [] }) =>
    actionStatuses.map((action) => ({
      ...toProgress<StepPhase>(action),
      workflow: workflowRef.name,
      ...(item !== undefined && { item }),
      ...(action.outputs?.values !== undefined && { values: action.outputs.values }),
    })),
  ),
});

function toProgress<Phase>(status: Partial<Progress<string>> & { name: string }): Progress<Phase> {
  const { name, phase = 'Pending', reason, message, startTime, completionTime } = status;
  // Later releases of bcs-drplan-controller write "Canceled".
  const known = (phase === 'Canceled' ? 'Cancelled' : phase) as Phase;
  return { name, phase: known, reason, message, startTime, completionTime };
}
