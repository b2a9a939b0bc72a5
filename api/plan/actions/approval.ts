import { z } from 'zod';
import { duration, time, PRESERVE } from '../../core/schema.js';
import { parseDuration } from '../../core/duration.js';
import type { Problem } from '../../core/problem.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { renderString } from '../template/render.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { tryRenderSample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';
import { scalar } from '../schema/common.js';
import { checkUnique } from '../validate/names.js';
import { SECRET_NAME } from '../template/secret-names.js';
import { resolveApprovalInputs } from './approval-inputs.js';

/** 30 days, the same limit as for an action's timeout. */
const MAX_WAIT_MS = 30 * 24 * 3_600_000;

const inputsSchema = z
  .array(
    z
      .object({
        name: z
          .string()
          .max(63)
          .regex(
            /^[A-Za-z][A-Za-z0-9_-]*$/,
            'must start with a letter, and have only letters, digits, "_" and "-"',
          )
          .describe('Name of the output that receives the value.'),
        type: z
          .enum(['string', 'number', 'boolean'])
          .optional()
          .describe('string (default), number or boolean.'),
        description: z.string().max(256).optional().describe('What the approver should enter.'),
        enum: z
          .array(scalar.describe('An allowed value.'))
          .min(1)
          .max(50)
          .optional()
          .describe('The allowed values (default: any of the type).'),
      })
      .describe('A value that the approvers enter.'),
  )
  .min(1)
  .max(10)
  .optional()
  .describe('Values that every approver must give, and agree on. They become outputs.');

const approvalActionSchema = z
  .object({
    message: z
      .string()
      .min(1)
      .max(4096)
      .describe('Message shown to the approvers. May contain placeholders.'),
    approvers: z
      .object({
        users: z.array(z.string().min(1).max(256)).max(100).optional().describe('User names.'),
        groups: z.array(z.string().min(1).max(256)).max(100).optional().describe('Group names.'),
      })
      .describe('Kubernetes users and groups that may answer. At least one is required.'),
    inputs: inputsSchema,
    quorum: z.int().min(1).max(100).optional().describe('Number of approvals required (default 1).'),
    excludeRequester: z
      .boolean()
      .optional()
      .describe('Whether the requester is barred from approving (default true).'),
    timeout: duration('How long to wait (default no limit).').optional(),
    defaultOutcome: z
      .enum(['Reject', 'Approve'])
      .optional()
      .describe('Outcome when the timeout expires (default Reject).'),
    readOnly: z
      .boolean()
      .optional()
      .describe(
        'false: the approvers do work by hand, such as moving data, so an undo stops here (default true).',
      ),
  })
  .describe('Waits for users to approve or reject. Changes nothing.');
/** Approval action (not in bcs-drplan-controller). */
export type ApprovalAction = z.infer<typeof approvalActionSchema>;

export const approvalStateSchema = z.object({
  message: z.string().describe('Message for approvers.'),
  approvers: z
    .object({
      users: z.array(z.string()).max(100).optional().describe('User names.'),
      groups: z.array(z.string()).max(100).optional().describe('Group names.'),
    })
    .describe('Who may answer.'),
  inputs: inputsSchema,
  quorum: z.int().describe('Number of approvals required.'),
  excludeRequester: z.boolean().describe('Whether the requester is barred from approving.'),
  expires: time('When the default outcome applies.'),
  answers: z
    .array(
      z
        .object({
          user: z.string().describe('Who answered.'),
          decision: z.enum(['Approve', 'Reject']).describe('Approve or Reject.'),
          comment: z.string().optional().describe("The user's comment."),
          values: z.looseObject({}).optional().meta(PRESERVE).describe('The inputs that the user gave.'),
          time: time('When the user answered.'),
          verified: z.boolean().describe('Whether the API server authenticated the user.'),
        })
        .describe('An accepted answer.'),
    )
    .max(100)
    .describe('Answers so far.'),
});

/** Approval: workflow code waits for the approvers' answers; no activity is involved. */
export const approval = {
  field: 'approval',
  schema: approvalActionSchema,
  title: 'Required approvals (type Approval).',
  preflight: 'nothing',
  traits: { isStep: true },
  asksUser: true,
  deletion: 'first',
  outputs: {
    approval: approvalStateSchema.optional().describe('Approval: the request and the answers so far.'),
  },
  check: checkApproval,
  changesNothing: () => true,
  step: () => ({ kind: 'approval' }),
  summary: summarizeApprovers,
} as const satisfies ActionDescriptor<ApprovalAction>;

/** Checks that there are enough approvers to reach the quorum. */
export function checkApprovers(
  {
    approvers,
    quorum = 1,
    excludeRequester,
  }: Pick<ApprovalAction, 'approvers' | 'quorum' | 'excludeRequester'>,
  path: string,
): Problem[] {
  const { users = [], groups = [] } = approvers;
  if (groups.length > 0) return [];
  const count = new Set(users).size;
  if (count === 0)
    return [error(`${path}.approvers`, 'InvalidField', 'is empty; specify at least one user or group')];
  if (count < quorum) {
    const text = `is ${quorum}, but only ${count} can approve; add more users or a group`;
    return [error(`${path}.quorum`, 'InvalidField', text)];
  }
  if (count > quorum || excludeRequester === false) return [];
  const text = `is ${quorum}, so every approver must approve, which is impossible if one of them requests the execution; add more approvers`;
  return [warning(`${path}.quorum`, 'SuspectField.quorum', text)];
}

function checkApproval(block: ApprovalAction, step: StepFields, path: string): Problem[] {
  const { message, timeout, defaultOutcome } = block;
  const sample = tryRenderSample(`${path}.message`, [message], (scope) => renderString(message, scope));
  const problems = 'problems' in sample ? [...sample.problems] : [];
  problems.push(...checkApprovers(block, path), ...checkInputs(block, path));
  const ms = timeout === undefined ? undefined : parseDuration(timeout);
  if (timeout !== undefined && (ms === undefined || ms <= 0 || ms > MAX_WAIT_MS)) {
    const text = `is ${formatFieldValue(timeout)}; must be a duration above 0 and at most 720h, such as 30m or 24h`;
    problems.push(error(`${path}.timeout`, 'InvalidField', text));
  }
  if (defaultOutcome !== undefined && timeout === undefined) {
    problems.push(warning(`${path}.defaultOutcome`, 'IgnoredField', 'has no effect without a timeout'));
  } else if (defaultOutcome === 'Approve') {
    const text = 'is Approve: the plan continues if the approval times out';
    problems.push(warning(`${path}.defaultOutcome`, 'SuspectField.approveOnTimeout', text));
  }
  const outer = path.replace(/\.approval$/, '');
  for (const field of ['timeout', 'totalTimeout', 'retryPolicy', 'interruptible'] as const) {
    if (step[field] === undefined) continue;
    const text = `has no effect on an Approval${field === 'timeout' ? '; use approval.timeout' : ''}`;
    problems.push(warning(`${outer}.${field}`, 'IgnoredField', text));
  }
  return problems;
}

function checkInputs({ inputs = [], defaultOutcome }: ApprovalAction, path: string): Problem[] {
  const problems = checkUnique(inputs, `${path}.inputs`, 'input');
  if (inputs.length > 0 && defaultOutcome === 'Approve')
    problems.push(
      error(
        `${path}.defaultOutcome`,
        'InvalidField',
        'is Approve, but a timeout gives the inputs no values; use Reject',
      ),
    );
  for (const [index, { name, type, enum: allowed = [] }] of inputs.entries()) {
    const where = `${path}.inputs[${index}]`;
    if (SECRET_NAME.test(name))
      problems.push(
        error(
          `${where}.name`,
          'SecretRefused',
          `is "${name}", which suggests a secret, and anyone who can view a run can read its inputs; use a Secret, or another name`,
        ),
      );
    for (const [at, value] of allowed.entries()) {
      const found = resolveApprovalInputs({ inputs: [{ name, type }], answers: [] }, { [name]: value });
      if ('problem' in found) problems.push(error(`${where}.enum[${at}]`, 'InvalidField', found.problem));
    }
  }
  return problems;
}

function summarizeApprovers({ approvers, quorum = 1, inputs }: ApprovalAction): string {
  const { users = [], groups = [] } = approvers;
  const asks = inputs === undefined ? '' : `; asks for ${inputs.map(({ name }) => name).join(', ')}`;
  return `${quorum} of ${[...users, ...groups.map((group) => `group ${group}`)].join(', ')}${asks}`;
}
