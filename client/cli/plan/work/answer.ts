import {
  findOpenProposal,
  findPendingApproval,
  formatApprovers,
  formatQuestion,
  MAX_COMMENT,
} from '../../../../api/plan/actions/approval-answers.js';
import type { ApprovalState, PendingApproval } from '../../../../api/plan/actions/approval-answers.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { printable } from '../../../../api/core/text.js';
import { showValue } from '../../../../api/plan/view/secret-text.js';
import type { DRPlanExecution, Parameter, Scalar } from '../../../../api/plan/types.js';
import { selectApprovals, sendApprovalAnswer } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { getObject } from '../resources.js';
import { parseExecutionArgument } from '../name-argument.js';
import { describeAllowedInput, resolveApprovalInputs } from '../../../../api/plan/actions/approval-inputs.js';
import { parseParams } from '../params.js';

/** Options of `drover approve` and `drover reject`. */
export interface AnswerOptions {
  stage?: string;
  action?: string;
  reason?: string;
  input?: string[];
  yes?: boolean;
}

type Fact = readonly [string, string];

/** An Approval action or a proposal that is waiting for an answer. */
interface AnswerSubject {
  name: string;
  /** Its name in the confirmation prompt. */
  title: string;
  /** Absent for a proposal. */
  question?: Pick<PendingApproval, 'at' | 'round'>;
  state: ApprovalState;
  facts: Fact[];
}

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
  const subject =
    spec.approval !== undefined && status?.temporal === undefined
      ? describeProposal(execution, options)
      : describeAction(chooseApproval(execution, name, options));
  const { state, question } = subject;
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
  const comment = options.reason?.slice(0, MAX_COMMENT) ?? '';
  // The word `true` keeps a comment that begins like a position from being read as one.
  const at = question === undefined ? 'true' : formatQuestion(question, values);
  const { verified } = await sendApprovalAnswer(kube, { namespace, name }, { answer, at, comment });
  if (!verified) {
    context.terminal.note(
      context.terminal.noteStyle.warn(
        'this cluster has no admission webhook to verify the approver: the answer counts only if the bridge runs with --unverified-approvals',
      ),
    );
  }
  context.terminal.note(`sent ${answer} for ${subject.name} to ${namespace}/${name}`);
  context.terminal.note(`next: ${context.formatCommand(`watch ${name}`)}`);
  return EXIT.ok;
}

function readInputs(state: ApprovalState, { input = [] }: AnswerOptions): Record<string, Scalar> | undefined {
  const given = parseParams(input, { noun: 'input', flag: '--input' });
  const found = resolveApprovalInputs(
    state,
    Object.fromEntries(given.map(({ name, value }) => [name, value])),
  );
  if (!('problem' in found)) return found.values;
  const hints = (state.inputs ?? []).map((one) =>
    printable(`${one.name}: ${describeAllowedInput(one)}${one.description ? ` (${one.description})` : ''}`),
  );
  throw new CliError(printable(found.problem), { hints });
}

const describeAction = ({ at, round, stage, action, state }: PendingApproval): AnswerSubject => ({
  name: action.name,
  title: `"${action.name}"`,
  question: { at, round },
  state,
  facts: [['stage', stage]],
});

/** Shows what the requester chose, because the approver has seen nothing of this run yet. */
function describeProposal(
  { metadata, spec, status }: DRPlanExecution,
  options: AnswerOptions,
): AnswerSubject {
  const subject = `execution "${metadata.name}"`;
  if (options.stage !== undefined || options.action !== undefined) {
    throw new CliError(`${subject} is a proposal that has not started, so none of its actions is waiting`, {
      hints: ['omit --stage and --action to answer the proposal'],
    });
  }
  const state = findOpenProposal(status);
  if (state === undefined) {
    throw status?.approval === undefined
      ? new CliError(`${subject} is a proposal that the bridge has not opened yet`, {
          hints: [status?.message ?? 'try again in a moment'],
        })
      : new CliError(`${subject} is a proposal that has already been decided`);
  }
  const facts = {
    operation: [spec.operationType, spec.revertExecutionRef, spec.mode, spec.runMode]
      .filter(Boolean)
      .join(', '),
    parameters: spec.params?.map(formatParameter).join(' '),
    'requested by': metadata.annotations?.[ANNOTATIONS.requestedBy],
    reason: spec.reason,
    expires: state.expires,
  };
  return {
    name: 'the proposal',
    title: 'the start',
    state,
    facts: Object.entries(facts).filter((fact): fact is [string, string] => Boolean(fact[1])),
  };
}

function formatParameter({ name, value, default: fallback, valueFrom }: Parameter): string {
  const source = valueFrom?.manifestRef;
  if (source !== undefined) return `${name}=(read from a ${source.kind} at the start)`;
  return `${name}=${showValue(name, value ?? fallback ?? '')}`;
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
