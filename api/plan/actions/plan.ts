import { z } from 'zod';
import { objectReferenceSchema } from '../../core/schema.js';
import { scalar } from '../schema/common.js';
import { parseDuration } from '../../core/duration.js';
import type { Problem } from '../../core/problem.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { renderString } from '../template/render.js';
import { warning } from '../../core/schemas/fields.js';
import { checkName, checkUnique } from '../validate/names.js';
import { collectStrings, tryRenderSample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';
import type { StepInput } from './step-input.js';
import { drillCoverageSchema } from '../schema/drill.js';

const planActionSchema = z
  .object({
    name: z
      .string()
      .min(1)
      .max(1024)
      .describe("Name of the DRPlan to run, in this plan's namespace. May be a placeholder."),
    params: z
      .array(
        z
          .object({
            name: z.string().min(1).max(253).describe('Name of the parameter.'),
            value: scalar.describe('Value of the parameter. May contain placeholders.'),
          })
          .describe('A parameter of the nested run.'),
      )
      .max(200)
      .optional()
      .describe("Parameters of the nested run. Like any execution's, they override those of its plan."),
    runMode: z
      .enum(['Planned', 'Emergency', 'Drill'])
      .optional()
      .describe("Run mode of the nested run (default: the parent's)."),
    rerun: z
      .enum(['Allowed'])
      .optional()
      .describe(
        "Allowed: the nested plan may be executed again without a revert in between (default: the execution's setting).",
      ),
  })
  .describe('Runs another plan as a separate execution and waits for it.');
/** Plan action (not in bcs-drplan-controller). */
export type PlanAction = z.infer<typeof planActionSchema>;

/** Plan: runs another plan. Workflow code starts it through the bridge and waits for it. */
export const plan = {
  field: 'plan',
  schema: planActionSchema,
  title: 'The plan to run (type Plan).',
  preflight: 'nothing',
  traits: { isStep: true },
  // The nested plan itself runs in Delete mode.
  deletion: 'kept',
  outputs: {
    planExecutionRef: objectReferenceSchema
      .extend({
        plan: z.string().describe('Name of the DRPlan.'),
        phase: z.string().describe('Last observed phase of the execution.'),
        waitingFor: z.string().optional().describe('What the execution waits for, if it needs a user.'),
        waitingSince: z.string().optional().describe('When that wait began.'),
        isBlocked: z
          .boolean()
          .optional()
          .describe('One of its Terraform runs waits for a user or for another run.'),
        openApproval: z.string().optional().describe('An approval that it has not received.'),
        coverage: drillCoverageSchema.optional(),
        commandMayRun: z.boolean().optional().describe('One of its commands is not known to have ended.'),
        hasFence: z.boolean().optional().describe('One of its steps may fence a site.'),
        ranNothing: z.boolean().optional().describe('It succeeded, but its actions were left out.'),
        incomplete: z.boolean().optional().describe('The drill left out actions for a real run.'),
        skippedCheck: z.string().optional().describe('It succeeded, but a user skipped this health check.'),
        unanswered: z
          .enum(['Passed', 'Failed'])
          .optional()
          .describe('It went past, or failed at, a target that did not answer.'),
      })
      .optional()
      .describe('Plan: the nested execution.'),
  },
  names: { name: 'subdomain' },
  check: checkPlan,
  step: buildStepInput,
  summary: ({ name }) => `runs plan ${name}`,
} as const satisfies ActionDescriptor<PlanAction>;

/** Validates a Plan action in isolation. Missing plans and cycles are found when the plan that uses it is validated. */
function checkPlan(block: PlanAction, step: StepFields, path: string): Problem[] {
  const { name, params = [] } = block;
  const problems = [
    ...checkName(name, `${path}.name`, 'subdomain'),
    ...checkUnique(params, `${path}.params`, 'parameter'),
  ];
  for (const [index, { value }] of params.entries()) {
    if (typeof value !== 'string') continue;
    const where = `${path}.params[${index}].value`;
    const sample = tryRenderSample(where, collectStrings(value), (scope) => renderString(value, scope));
    if ('problems' in sample) problems.push(...sample.problems);
  }
  const outer = path.replace(/\.plan$/, '');
  for (const field of ['totalTimeout', 'retryPolicy'] as const) {
    if (step[field] === undefined) continue;
    const text =
      field === 'retryPolicy'
        ? 'has no effect on a Plan: a failed plan is never rerun automatically; its own actions are retried'
        : 'has no effect on a Plan; use timeout';
    problems.push(warning(`${outer}.${field}`, 'IgnoredField', text));
  }
  return problems;
}

/** An absent timeout and `0s` both mean no limit. */
function buildStepInput(_: PlanAction, { timeout = '' }: StepFields): StepInput {
  const timeoutMs = parseDuration(timeout) || undefined;
  return { kind: 'plan', ...(timeoutMs !== undefined && { timeoutMs }) };
}
