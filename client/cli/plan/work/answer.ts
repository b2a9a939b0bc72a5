import { isTerminalExecution } from '../../../../api/core/phase.js';
import { printable } from '../../../../api/core/text.js';
import { findPendingApproval, formatApprovers } from '../../../../api/plan/actions/approval-answers.js';
import type { PendingApproval } from '../../../../api/plan/actions/approval-answers.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { selectApprovals } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { answerAll } from '../answer-all.js';
import {
  describeAction,
  describeProposal,
  readInputs,
  sendAnswer,
  UNVERIFIED_ANSWER,
} from '../answer-subject.js';
import type { AnswerOptions, Fact } from '../answer-subject.js';
import { parseExecutionArgument } from '../name-argument.js';
import { getObject } from '../resources.js';

/** Approves or rejects a pending Approval action or a proposal. */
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
  const isProposal = spec.approval !== undefined && status?.temporal === undefined;
  if (!isProposal && selectApprovals(execution, options).length === 0) {
    const code = await answerAll(context, cluster, { answer, runs: [execution] }, options);
    if (code !== undefined) return code;
  }
  const subject = isProposal
    ? describeProposal(execution, options)
    : describeAction(chooseApproval(execution, name, options));
  const { state } = subject;
  const values = answer === 'approve' ? readInputs(state, options) : undefined;
  const facts: Fact[] = [
    ['context', `${cluster.context} (${kube.server})`],
    ['namespace', namespace],
    ['plan', spec.planRef],
    ...subject.facts,
    ['message', state.message],
    ...Object.entries(values ?? {}).map(([input, value]): Fact => [`input ${input}`, String(value)]),
    ['approvers', formatApprovers(state.approvers)],
    ['approved so far', `${state.answers.length} of ${state.quorum}`],
  ];
  await confirmAction(
    context.terminal,
    {
      question: `${answer === 'approve' ? 'Approve' : 'Reject'} ${subject.title} of execution ${name}?`,
      facts: facts.map(([label, value]) => [label, printable(value)]),
    },
    options.yes === true,
  );
  const { verified } = await sendAnswer(kube, execution, {
    answer,
    asked: subject,
    values,
    reason: options.reason,
  });
  if (!verified) context.terminal.note(context.terminal.noteStyle.warn(UNVERIFIED_ANSWER));
  context.terminal.note(`sent ${answer} for ${subject.name} to ${namespace}/${name}`);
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
