import { z } from 'zod';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { parseDuration } from '../../core/duration.js';
import type { Problem } from '../../core/problem.js';
import { objectReferenceSchema } from '../../core/schema.js';
import { variableSchema } from '../../terraform/schema/common.js';
import { MAX_OUTPUT_BYTES } from '../../terraform/schema/run.js';
import { variableProblems } from '../../terraform/validate/spec-problems.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { renderString } from '../template/render.js';
import { checkName } from '../validate/names.js';
import { isTemplated, collectStrings, tryRenderSample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';
import type { StepInput } from './step-input.js';

const terraformActionSchema = z
  .object({
    workspaceRef: z
      .object({
        name: z.string().min(1).max(1024).describe('Name of the Workspace. May be a placeholder.'),
      })
      .describe("The Workspace to run, in the plan's namespace."),
    runType: z
      .enum(['plan_and_apply', 'plan_only'])
      .optional()
      .meta({ default: 'plan_and_apply' })
      .describe('plan_and_apply (default), or plan_only, which changes nothing. A Drill only plans.'),
    targets: z
      .array(z.string().min(1).max(4096))
      .max(100)
      .optional()
      .describe('Limits the run to these resources and their dependencies.'),
    // The variable schema's CEL rules are omitted and checked in code instead, because a workflow can have too many
    // actions for the CRD's rule cost budget.
    variables: z
      .array(z.object(variableSchema.shape).describe('A variable with a value or a value source.'))
      .max(100)
      .optional()
      .describe("Run variables, which override the workspace's. May contain placeholders."),
    keepVariables: z
      .boolean()
      .optional()
      .describe(
        'Whether later runs of the workspace use these variables until the action is undone (default true).',
      ),
    isDestroy: z.boolean().optional().describe('Whether to destroy all resources (default false).'),
    undo: z
      .enum(['None', 'Destroy'])
      .optional()
      .describe(
        'How the action is undone. Destroy: destroy the resources that the action created. None: it needs no undo. If omitted, an undo stops here.',
      ),
  })
  .describe('Starts a run of a Terraform workspace and waits for it.');
/** Terraform action (not in bcs-drplan-controller). */
export type TerraformAction = z.infer<typeof terraformActionSchema>;

const count = (text: string) => z.int().min(0).describe(text);

/** Terraform: runs a workspace. Workflow code starts the run through the bridge and waits for it (T14). */
export const terraform = {
  field: 'terraform',
  schema: terraformActionSchema,
  title: 'The workspace run (type Terraform).',
  preflight: 'inspect',
  traits: { isStep: true },
  outputs: {
    run: objectReferenceSchema
      .extend({
        workspace: z.string().describe('Name of the Workspace.'),
        phase: z.string().describe('Last observed phase of the run.'),
        isBlocked: z.boolean().optional().describe('Whether it waits for a user or for another run.'),
      })
      .optional()
      .describe('Terraform: the run.'),
    planDigest: z.string().optional().describe("Terraform: digest of the run's plan."),
    counts: z
      .object({
        add: count('Resources to create.'),
        change: count('Resources to change.'),
        destroy: count('Resources to destroy.'),
      })
      .optional()
      .describe('Terraform: planned changes.'),
    tf: z
      .record(z.string(), z.string())
      .optional()
      .describe("Terraform: the workspace's non-sensitive outputs, as strings; 1 KiB in total."),
  },
  outputBytes: 1024 + MAX_OUTPUT_BYTES,
  check: checkTerraform,
  step: buildStepInput,
  changesNothing: ({ runType }) => runType === 'plan_only',
  carriesSecret: ({ variables = [] }) => variables.some(({ sensitive }) => sensitive === true),
  summary: ({ workspaceRef, runType, isDestroy }) =>
    `${runType === 'plan_only' ? 'plans' : 'plans and applies'} ${isDestroy === true ? 'a destroy of ' : ''}workspace ${workspaceRef.name}`,
} as const satisfies ActionDescriptor<TerraformAction>;

/** Validates a Terraform action in isolation. The workspace's existence is checked at run time. */
function checkTerraform(block: TerraformAction, step: StepFields, path: string): Problem[] {
  return [
    ...checkName(block.workspaceRef.name, `${path}.workspaceRef.name`, 'subdomain'),
    ...checkTargets(block, path),
    ...checkVariables(block, path),
    ...checkUndo(block, path),
    ...checkStep(step, path.replace(/\.terraform$/, '')),
  ];
}

/** The same pattern as in the Run CRD. */
const ADDRESS = /^[^\s-]\S*( \S+)*$/;

function checkTargets({ targets = [] }: TerraformAction, path: string): Problem[] {
  return targets.flatMap((target, index) =>
    isTemplated(target) || ADDRESS.test(target)
      ? []
      : [
          error(
            `${path}.targets[${index}]`,
            'InvalidField',
            `is ${formatFieldValue(target)}; must be the address of a resource or module, such as module.site`,
          ),
        ],
  );
}

function checkVariables({ variables = [] }: TerraformAction, path: string): Problem[] {
  // Templated names may still collide after rendering. The run reports that.
  const named = variables.map((one, index) => (isTemplated(one.key) ? { ...one, key: `v${index}` } : one));
  return [
    ...variableProblems(named, `${path}.variables`),
    ...variables.flatMap((variable, index) => checkVariable(variable, `${path}.variables[${index}]`)),
  ];
}

function checkVariable(
  {
    value,
    valueFrom,
    variableType = 'terraform',
    valueFormat,
    sensitive,
  }: NonNullable<TerraformAction['variables']>[number],
  path: string,
): Problem[] {
  const problems: Problem[] = [];
  if ((value === undefined) === (valueFrom === undefined)) {
    const found = value === undefined ? 'has neither value nor valueFrom' : 'has both value and valueFrom';
    problems.push(error(path, 'InvalidVariable', `${found}; set exactly one`));
  }
  const sources = valueFrom === undefined ? 1 : Object.values(valueFrom).filter(Boolean).length;
  if (sources !== 1) {
    const message = `has ${sources} sources; set exactly one of secretKeyRef and configMapKeyRef`;
    problems.push(error(`${path}.valueFrom`, 'InvalidVariable', message));
  }
  if (valueFormat === 'hcl' && variableType === 'environment') {
    const message = 'is "hcl"; must be string for an environment variable';
    problems.push(error(`${path}.valueFormat`, 'InvalidVariable', message));
  }
  if (
    valueFormat === 'auto' &&
    (variableType === 'environment' || value === undefined || sensitive === true)
  ) {
    const message = 'is "auto", which is only for a terraform variable with a value that is not sensitive';
    problems.push(error(`${path}.valueFormat`, 'InvalidVariable', `${message}; use hcl or string`));
  }
  const where = `${path}.value`;
  const sample =
    value === undefined
      ? { value }
      : tryRenderSample(where, collectStrings(value), (scope) => renderString(value, scope));
  return 'problems' in sample ? [...problems, ...sample.problems] : problems;
}

function checkUndo({ undo, isDestroy, runType }: TerraformAction, path: string): Problem[] {
  if (undo !== 'Destroy') return [];
  if (isDestroy === true) {
    const message =
      'is "Destroy", but the action itself destroys (isDestroy); must be None: use another run to recreate destroyed resources';
    return [error(`${path}.undo`, 'InvalidField', message)];
  }
  return runType === 'plan_only'
    ? [warning(`${path}.undo`, 'IgnoredField', 'has no effect: a run of type plan_only changes nothing')]
    : [];
}

function checkStep(step: StepFields, path: string): Problem[] {
  const why = {
    totalTimeout: 'has no effect on a Terraform action; use timeout',
    retryPolicy:
      'has no effect on a Terraform action: a failed run is never retried automatically, because it needs manual review first',
  };
  return (['totalTimeout', 'retryPolicy'] as const).flatMap((field) =>
    step[field] === undefined ? [] : [warning(`${path}.${field}`, 'IgnoredField', why[field])],
  );
}

/** An absent timeout and `0s` both mean no limit. */
function buildStepInput(_: TerraformAction, { timeout = '' }: StepFields): StepInput {
  const timeoutMs = parseDuration(timeout) || undefined;
  return { kind: 'terraform', ...(timeoutMs !== undefined && { timeoutMs }) };
}
