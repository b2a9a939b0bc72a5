import { findPendingApproval, MAX_COMMENT } from '../../../../api/plan/actions/approval-answers.js';
import type { PendingApproval } from '../../../../api/plan/actions/approval-answers.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { selectApprovals, sendApprovalAnswer } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { getObject } from '../resources.js';
import { parseExecutionArgument } from '../name-argument.js';

/** Options of `drover approve` and `drover reject`. */
export interface AnswerOptions {
  stage?: string;
  action?: string;
  comment?: string;
  yes?: boolean;
}

/** Approves or rejects a pending Approval action. */
export async function submitApprovalAnswer(
  context: CommandContext,
  answer: 'approve' | 'reject',
  text: string,
  options: AnswerOptions,
): Promise<number> {
  const name = parseExecutionArgument(text);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const execution = await getObject(kube, 'DRPlanExecution', namespace, name, context.formatCommand);
  const { spec, status } = execution;
  if (isTerminalExecution(status?.phase)) {
    throw new CliError(
      `execution "${name}" has already finished (${status?.phase}), so it has no pending approval`,
    );
  }
  const pending = chooseApproval(execution, name, options);
  const { state } = pending;
  const { users = [], groups = [] } = state.approvers;
  await confirmAction(
    context.terminal,
    {
      question: `${answer === 'approve' ? 'Approve' : 'Reject'} "${pending.action.name}" of execution ${name}?`,
      facts: [
        ['context', `${cluster.context} (${kube.server})`],
        ['namespace', namespace],
        ['plan', spec.planRef],
        ['stage', pending.stage],
        ['message', state.message],
        ['approvers', [...users, ...groups.map((group) => `group ${group}`)].join(', ')],
        ['approved so far', `${state.answers.length} of ${state.quorum}`],
      ],
    },
    options.yes === true,
  );
  const comment = options.comment?.slice(0, MAX_COMMENT) ?? '';
  const { verified } = await sendApprovalAnswer(
    kube,
    { namespace, name },
    { answer, at: pending.at, comment },
  );
  if (!verified) {
    context.terminal.note(
      context.terminal.noteStyle.warn(
        'this cluster has no admission webhook to verify the approver: the answer counts only if the bridge runs with --unverified-approvals',
      ),
    );
  }
  context.terminal.note(`sent ${answer} for ${pending.action.name} to ${namespace}/${name}`);
  context.terminal.note(`next: ${context.formatCommand(`watch ${name}`)}`);
  return EXIT.ok;
}

function chooseApproval(execution: DRPlanExecution, name: string, options: AnswerOptions): PendingApproval {
  const matches = selectApprovals(execution, options);
  const [only, ...others] = matches;
  if (only !== undefined && others.length === 0) return only;
  if (only === undefined) {
    const all = findPendingApproval(execution.status?.stageStatuses ?? [], undefined);
    const hint =
      'problem' in all ? all.problem : `waiting: ${all.at} (${all.action.name} in stage ${all.stage})`;
    throw new CliError(`no pending approval of execution "${name}" matches`, { hints: [hint] });
  }
  throw new CliError(`execution "${name}" has more than one pending approval`, {
    hints: [`choose with --action: ${matches.map((one) => `${one.at} (${one.action.name})`).join(', ')}`],
  });
}
