/** Maps the state of a nested execution to the state of the action that created it. */
import type { Reason } from '../../../api/plan/reasons.js';
import { DECISION_NEEDED, RECOVERY_UNDONE } from '../../../api/plan/reasons/properties.js';
import { hasEffects, mayCommandRun, mayHaveLeftCommand } from '../../../api/plan/undo/effects.js';
import { pendingApprovals } from '../../../api/plan/actions/approval-answers.js';
import { describeUnreachable } from '../../../api/plan/outage.js';
import { summarizeUnanswered } from '../../../api/plan/runs/unanswered-steps.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { NestedOutcome, NestedRef, NestedState } from '../../../workflows/plan/contract/bridge.js';
import { findCondition } from '../../core/status/conditions.js';
import { hasDoneWork } from '../../../api/plan/objectives/recovery.js';
import { listBlockedTerraformActions } from '../../../api/plan/view/problems.js';
import { listRunWaits } from '../../../api/plan/view/waits.js';
import { isIncompleteDrill } from '../../../api/plan/drill/incomplete.js';
import { listOpenApprovals } from '../../../api/plan/steering/targets.js';

type Failed = Extract<NestedOutcome, { phase: 'Failed' }>;

/** Builds the reference to an execution that appears in the action's outputs. */
export function nestedExecutionRef({ metadata, spec, status }: DRPlanExecution): NestedRef {
  return {
    apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
    kind: 'DRPlanExecution',
    name: metadata.name,
    ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
    ...(metadata.uid !== undefined && { uid: metadata.uid }),
    plan: spec.planRef,
    phase: status?.phase ?? 'Pending',
  };
}

/** Skipping the Plan action would pass such an approval, at any depth (O2.4). */
function findOpenApproval({ spec, status }: DRPlanExecution): Pick<NestedRef, 'openApproval'> {
  if (spec.operationType === 'Revert' || status?.phase === 'Succeeded') return {};
  const [open] = listOpenApprovals(status?.stageStatuses ?? []);
  return open === undefined
    ? {}
    : { openApproval: open.outputs?.planExecutionRef?.openApproval ?? open.name };
}

/** Builds the action state for an execution that is still running. */
export function nestedWaitingState(execution: DRPlanExecution): NestedState {
  const { status, metadata } = execution;
  const progress = status?.summary?.progress;
  const progressing = findCondition(status?.conditions, 'Progressing');
  const unreachable = status?.unreachable?.[0];
  const [wait] = listRunWaits(execution);
  const [blocked] = listBlockedTerraformActions(status);
  const parts = [
    `${formatNestedExecution(execution)} is ${status?.phase ?? 'Pending'}${progress === undefined ? '' : ` (${progress} actions)`}`,
    unreachable === undefined ? '' : describeUnreachable(unreachable),
    progressing?.status === 'False' && progressing.reason !== 'Unreachable'
      ? `${progressing.reason}: ${progressing.message}`
      : '',
    pendingApprovals(status?.stageStatuses ?? []).length > 0
      ? `it is waiting for approval: drover approve ${metadata.name}`
      : '',
    blocked?.message ?? '',
    // The parent reports a change only if this message differs.
    wait === undefined ? '' : `it has needed a user since ${wait.since}`,
  ];
  return {
    kind: 'waiting',
    ref: {
      ...nestedExecutionRef(execution),
      ...(wait && { waitingFor: wait.kind, waitingSince: wait.since }),
      ...findOpenApproval(execution),
      ...(blocked && { isBlocked: true }),
      // The action keeps this reference if it gives up the execution.
      ...(mayCommandRun(status?.stageStatuses, 'openRun') && { commandMayRun: true }),
    },
    message: parts.filter((part) => part !== '').join('; '),
    ...(unreachable !== undefined && { unreachable }),
  };
}

/**
 * Builds the action outcome for a finished Execute.
 *
 * @param goesOn the outer run is an Emergency run, which reads an undone recovery back at its own end (S14.10)
 */
export function nestedExecuteOutcome(
  execution: DRPlanExecution,
  { skippedCheck, hasFence }: Pick<NestedRef, 'skippedCheck' | 'hasFence'> = {},
  goesOn = false,
): NestedOutcome {
  const { status, metadata, spec } = execution;
  const unanswered = summarizeUnanswered(status?.stageStatuses, spec.runMode);
  const planExecutionRef = {
    ...nestedExecutionRef(execution),
    ...findOpenApproval(execution),
    ...(unanswered && { unanswered }),
    ...(isIncompleteDrill(status) && { incomplete: true }),
    ...(skippedCheck !== undefined && { skippedCheck }),
    ...(hasFence === true && { hasFence }),
    ...(mayHaveLeftCommand(status) && { commandMayRun: true }),
    ...(status?.drillCoverage && { coverage: status.drillCoverage }),
    ...(status?.phase === 'Succeeded' && !hasDoneWork(status.stageStatuses ?? []) && { ranNothing: true }),
  };
  const outputs = { planExecutionRef, ...(status?.unaccepted && { unaccepted: status.unaccepted }) };
  if (status?.phase === 'Succeeded') {
    return { phase: 'Succeeded', message: `${formatNestedExecution(execution)} succeeded`, outputs };
  }
  const isUndone = status?.reason === RECOVERY_UNDONE;
  if (isUndone && goesOn) {
    const message = `${formatNestedExecution(execution)} has run, but ${status.message ?? ''}`;
    return { phase: 'Succeeded', reason: RECOVERY_UNDONE, message, outputs };
  }
  const cancelled = status?.phase !== 'Failed';
  const why = [status?.reason, status?.message]
    .filter((part) => part !== undefined && part !== '')
    .join(': ');
  const by = status?.cancelRequest?.requestedBy;
  // An execution that never ran passes on its own reason, such as PlanBusy or PlanInvalid.
  const neverRan = status?.temporal === undefined;
  // The user can still continue the nested execution directly.
  const asks =
    status?.reason === DECISION_NEEDED ||
    isUndone ||
    (neverRan && execution.spec.continueExecutionRef !== undefined);
  const failure = neverRan ? (status?.reason ?? 'PlanFailed') : 'PlanFailed';
  return {
    phase: 'Failed',
    reason: cancelled ? 'PlanCancelled' : asks ? DECISION_NEEDED : failure,
    message: `${formatNestedExecution(execution)} ${cancelled ? `was cancelled${by === undefined ? '' : ` by ${by}`}` : 'failed'}: ${why}; ${describeCommandHint(metadata)}`,
    outputs,
    effect: hasEffects(status) || status?.continuedBy !== undefined ? 'Done' : 'None',
  };
}

/** Returns a hint with the command that describes an execution. */
export const describeCommandHint = ({ name, namespace }: { name: string; namespace?: string }): string =>
  `see: drover describe ${name} -n ${namespace ?? 'default'}`;

export const nestedFailedState = (
  { reason, message }: { reason: string; message: string },
  effect: Failed['effect'] = 'None',
  ref?: NestedRef,
): NestedState => ({
  kind: 'ended',
  outcome: {
    phase: 'Failed',
    reason,
    message,
    effect,
    ...(ref !== undefined && { outputs: { planExecutionRef: ref } }),
  },
});

export const formatNestedExecution = ({ metadata, spec }: DRPlanExecution): string =>
  `execution "${metadata.name}" of plan "${spec.planRef}"`;

export const skippedState = (reason: Reason, message: string): NestedState => ({
  kind: 'ended',
  outcome: { phase: 'Skipped', reason, message },
});
