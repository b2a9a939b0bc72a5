import { ANNOTATIONS } from '../../core/group.js';
import { isTerminalExecution } from '../../core/phase.js';
import type { ViewField, ViewInput, ViewOperation } from '../../core/view/model.js';
import { optionalText, readPairsInput, readTextInput, toAnnotationWrites } from '../../core/view/parts.js';
import type { ViewerOptions } from '../../core/view/parts.js';
import { formatQuestion, pendingApprovals } from '../actions/approval-answers.js';
import type { ApprovalState, PendingApproval } from '../actions/approval-answers.js';
import { listWaitingWorkflows } from '../steering/targets.js';
import type { DRPlanExecution, DRPlanStatus } from '../types.js';
import { listCancelOperations } from './cancel-operations.js';
import { listContinueOperations } from './continue-operations.js';
import { listRevertOperations } from './revert-operations.js';
import {
  buildSteerOperation,
  listActionSkips,
  listFailureAnswers,
  listForcedSkips,
  listRequestPermissions,
  listWaitSkips,
} from './steering.js';
import type { RunWait } from './waits.js';
import { listConsentedRuns } from './consent-operations.js';

export interface RunViewOptions extends ViewerOptions {
  /** For a revert, the execution that it undoes, if that was read. */
  reverted?: DRPlanExecution | undefined;
  /** For a finished run, the status of its plan, if that was read. */
  planStatus?: DRPlanStatus | undefined;
}

/**
 * Lists what a user can do with a run. The answers to its waits come first, in the order of the waits. An ID that is also
 * the name of a CLI command stands for that command on this execution.
 */
export function listRunOperations(
  execution: DRPlanExecution,
  waits: readonly RunWait[],
  { user, reverted, planStatus }: RunViewOptions,
): ViewOperation[] {
  const { metadata, spec, status = {} } = execution;
  if (isTerminalExecution(status.phase))
    return [
      ...listConsentedRuns(execution),
      ...listContinueOperations(execution),
      ...listRevertOperations(execution, reverted, planStatus),
    ];
  // The deletion has cancelled the run, and admission accepts no further request.
  if (metadata.deletionTimestamp !== undefined) return [];
  const failures = new Map(listWaitingWorkflows(status.stageStatuses ?? []).map((one) => [one.at, one]));
  const questions = new Map(pendingApprovals(status.stageStatuses ?? []).map((one) => [one.at, one]));
  const answers = waits.flatMap(({ kind, step }) => {
    if (kind === 'Pause') return [buildSteerOperation(execution, 'resume')];
    if (kind === 'Hold') return [buildSteerOperation(execution, 'clean-up')];
    if (kind === 'Nested') return [];
    if (kind !== 'Failure')
      return (['approve', 'reject'] as const).map((id) => answer(execution, id, questions.get(step ?? '')));
    const failure = failures.get(step ?? '');
    return failure === undefined ? [] : listFailureAnswers(execution, failure);
  });
  const isSteerable =
    status.phase === 'Running' && spec.runMode !== 'Preview' && status.cancelRequest === undefined;
  const canPause = isSteerable && !waits.some(({ kind }) => kind === 'Pause' || kind === 'Hold');
  const canSkip = isSteerable && spec.operationType === 'Execute';
  return [
    ...answers,
    ...(canPause ? [buildSteerOperation(execution, 'pause')] : []),
    ...listCancelOperations(execution, user),
    ...listContinueOperations(execution),
    ...(canSkip ? listWaitSkips(execution) : []),
    ...listForcedSkips(execution),
    ...(canSkip ? listActionSkips(execution) : []),
  ];
}

const ANSWERS = {
  approve: {
    label: 'Approve',
    proposal: 'The run starts as soon as it has all approvals.',
    action: 'The run continues as soon as this action has all approvals.',
  },
  reject: {
    label: 'Reject',
    proposal: 'The run never starts. One rejection is final.',
    action: 'This action fails. One rejection is final.',
  },
} as const;

/** @param question absent for a proposal */
function answer(
  execution: DRPlanExecution,
  id: keyof typeof ANSWERS,
  question: PendingApproval | undefined,
): ViewOperation {
  const asked = id === 'approve' ? question?.state : undefined;
  // A quorum approves the same values.
  const agreed = asked?.answers[0]?.values;
  return {
    id,
    label: ANSWERS[id].label,
    description: ANSWERS[id][question === undefined ? 'proposal' : 'action'],
    step: question?.at,
    subject: question?.action.name,
    permissions: listRequestPermissions(execution, 'approve'),
    inputs: [...(asked === undefined ? [] : listValueInputs(asked)), optionalText('comment')],
    isDangerous: true,
    ...toAnnotationWrites(ANNOTATIONS[id], (inputs) => {
      // Even empty values keep a comment from being read as values.
      const values = asked?.inputs && { ...agreed, ...Object.fromEntries(readPairsInput(inputs, 'values')) };
      const prefix = question === undefined ? 'true' : formatQuestion(question, values);
      return `${prefix} ${readTextInput(inputs, 'comment') ?? ''}`.trim();
    }),
  };
}

function listValueInputs({ inputs, answers: [first] }: ApprovalState): ViewInput[] {
  const fields = (inputs ?? []).map(({ name, type = 'string', description, enum: allowed }): ViewField => {
    const field = { name, type, description, isRequired: true };
    const agreed = first?.values?.[name] as string | number | boolean | undefined;
    return agreed === undefined
      ? { ...field, choices: allowed?.map(String) }
      : { ...field, choices: [String(agreed)], default: String(agreed) };
  });
  return fields.length === 0 ? [] : [{ name: 'values', type: 'params', isRequired: false, fields }];
}
