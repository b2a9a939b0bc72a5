/** What an answer is given to, and how it is sent. */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { printable } from '../../../api/core/text.js';
import { findOpenProposal, formatQuestion, MAX_COMMENT } from '../../../api/plan/actions/approval-answers.js';
import type { ApprovalState, PendingApproval } from '../../../api/plan/actions/approval-answers.js';
import { describeAllowedInput, resolveApprovalInputs } from '../../../api/plan/actions/approval-inputs.js';
import type { DRPlanExecution, Parameter, Scalar } from '../../../api/plan/types.js';
import { showValue } from '../../../api/plan/view/secret-text.js';
import type { KubeClient } from '../../../kube/client.js';
import { sendApprovalAnswer } from '../../shared/executions.js';
import { CliError } from '../core/cli-error.js';
import { parseParams } from './params.js';

/** Options of `drover approve` and `drover reject`. */
export interface AnswerOptions {
  stage?: string;
  action?: string;
  reason?: string;
  input?: string[];
  yes?: boolean;
}

export type Fact = readonly [string, string];

/** An Approval action or a proposal that is waiting for an answer. */
export interface AnswerSubject {
  name: string;
  /** Its name in the confirmation prompt. */
  title: string;
  /** Absent for a proposal, like `question`. */
  stage?: string;
  question?: Pick<PendingApproval, 'at' | 'round'>;
  state: ApprovalState;
  facts: Fact[];
}

export function readInputs(
  state: ApprovalState,
  { input = [] }: AnswerOptions,
): Record<string, Scalar> | undefined {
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

export const describeAction = ({ at, round, stage, action, state }: PendingApproval): AnswerSubject => ({
  name: action.name,
  title: `"${action.name}"`,
  stage,
  question: { at, round },
  state,
  facts: [['stage', stage]],
});

/** Shows what the requester chose, because the approver has seen nothing of this run yet. */
export function describeProposal(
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

export const UNVERIFIED_ANSWER =
  'this cluster has no admission webhook to verify the approver: the answer counts only if the bridge runs with --unverified-approvals';

interface Answer {
  answer: 'approve' | 'reject';
  asked: AnswerSubject;
  values: Record<string, Scalar> | undefined;
  reason: string | undefined;
}

export function sendAnswer(
  kube: KubeClient,
  { metadata: { namespace = 'default', name } }: DRPlanExecution,
  { answer, asked: { question }, values, reason }: Answer,
): Promise<{ verified: boolean }> {
  // The word `true` keeps a comment that begins like a position from being read as one.
  const at = question === undefined ? 'true' : formatQuestion(question, values);
  return sendApprovalAnswer(
    kube,
    { namespace, name },
    { answer, at, comment: reason?.slice(0, MAX_COMMENT) ?? '' },
  );
}
