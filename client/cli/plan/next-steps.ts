/** Turns the operations of a run's view model into the commands that the current user can run (O9.2). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { ViewModel, ViewOperation } from '../../../api/core/view/model.js';
import {
  findOpenProposal,
  pendingApprovals,
  validateApprovalAnswer,
} from '../../../api/plan/actions/approval-answers.js';
import { checkContinuable } from '../../../api/plan/continuation.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { isHeldAfterOutage } from '../../../api/plan/view/outage.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { findCurrentUser, type CurrentUser } from '../core/current-user.js';
import type { NextSteps } from '../core/kind-support.js';
import { formatInputFlags } from '../../../api/plan/actions/approval-inputs.js';
import { adviseOnConsent } from './consent.js';

/** Matches the number of waits that an explanation shows. */
const MAX_WAITS = 5;

/** The operations that end a wait. Each is also the name of a command. */
const ANSWERS = new Set(['approve', 'reject', 'retry', 'skip', 'abort', 'resume', 'clean-up']);

export async function suggestForExecution(
  kube: KubeClient,
  execution: DRPlanExecution,
  view: ViewModel,
): Promise<NextSteps> {
  const needsAnswer = view.operations.some(({ id }) => id === 'approve');
  return listNextSteps(execution, view, needsAnswer ? await findCurrentUser(kube) : undefined);
}

/** A run that needs nothing gets no suggestion, although it could be paused, cancelled or reverted. */
export function listNextSteps(
  execution: DRPlanExecution,
  view: ViewModel,
  user: CurrentUser | undefined,
): NextSteps {
  const { name, annotations = {} } = execution.metadata;
  const shownSteps = new Set(view.waits.slice(0, MAX_WAITS).map(({ step }) => step));
  const isSuggested = ({ id, step }: ViewOperation): boolean =>
    id === 'revert'
      ? view.phase !== 'Succeeded'
      : ANSWERS.has(id) && (step === undefined || shownSteps.has(step));
  const consent = suggestConsent(execution, view);
  const canContinue = consent.commands.length === 0 && checkContinuable(execution) === undefined;
  const commands = canContinue ? [`continue ${name}`] : consent.commands;
  const notes = new Set<string>();
  for (const operation of view.operations.filter(isSuggested)) {
    const needsReason = operation.inputs.some(({ type, isRequired }) => type === 'text' && isRequired);
    const command = `${operation.id} ${name}${selectAction(view, operation.step)}${suggestInputs(execution, operation)}${needsReason ? ' --reason TEXT' : ''}`;
    const refusal = user && findRefusal(execution, operation, user);
    if (refusal === undefined) commands.push(command);
    else if (operation.id === 'approve') notes.add(`An approver must answer: ${refusal}.`);
  }
  if (isHeldAfterOutage(execution.status) && !isTerminalExecution(execution.status?.phase))
    commands.push('takeover --release-runs');
  else
    for (const { step } of view.operations.filter(({ id }) => id === 'force-skip').slice(0, MAX_WAITS))
      commands.push(`skip ${name}${selectAction(view, step)} --force --reason TEXT`);
  if (notes.size > 0) {
    commands.unshift(`watch ${name}`);
    if (annotations[ANNOTATIONS.requestedBy] === user?.user) commands.push(`cancel ${name}`);
  }
  return { commands, notes: [...(consent.notes ?? []), ...notes] };
}

/** The command that accepts what an execution lacks. A revert has no operation once a later one has finished its work. */
export function suggestConsent(execution: DRPlanExecution, { operations }: ViewModel): NextSteps {
  const isSettled = execution.spec.operationType === 'Revert' && operations.length === 0;
  const { command, notes = [] } = (isSettled ? undefined : adviseOnConsent(execution)) ?? {};
  return { commands: command === undefined ? [] : [command], notes };
}

function suggestInputs({ status }: DRPlanExecution, { id, step }: ViewOperation): string {
  const inputs = pendingApprovals(status?.stageStatuses ?? []).find(({ at }) => at === step)?.state.inputs;
  return id === 'approve' && inputs !== undefined ? ` ${formatInputFlags(inputs)}` : '';
}

/** Applies the rules of the admission webhook, so that no suggested answer is one that it rejects. */
function findRefusal(
  { metadata, status }: DRPlanExecution,
  { id, step }: ViewOperation,
  user: CurrentUser,
): string | undefined {
  if (id !== 'approve' && id !== 'reject') return undefined;
  const state =
    step === undefined
      ? findOpenProposal(status)
      : pendingApprovals(status?.stageStatuses ?? []).find(({ at }) => at === step)?.state;
  const answer = { ...user, decision: id === 'approve' ? 'Approve' : 'Reject', verified: true } as const;
  const requester = metadata.annotations?.[ANNOTATIONS.requestedBy];
  // Without a recorded requester there is no webhook, and the bridge's settings decide.
  return state === undefined || requester === undefined
    ? undefined
    : validateApprovalAnswer(state, answer, requester);
}

/** Names an action by its name if that is unambiguous and safe to paste into a shell, and otherwise by its position. */
function selectAction({ steps }: ViewModel, step: string | undefined): string {
  if (step === undefined) return '';
  const actions = steps.filter(({ level }) => level === 'action');
  const action = actions.find(
    ({ id, parent, phase }) => id === step || (parent === step && phase === 'Failed'),
  );
  if (action === undefined) return '';
  const isUsable =
    /^[a-z][\w.-]{0,62}$/i.test(action.name) &&
    actions.filter(({ name }) => name === action.name).length === 1;
  return ` --action ${isUsable ? action.name : action.id}`;
}
