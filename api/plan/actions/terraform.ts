import { z } from 'zod';
import { error, show, warning } from '../../core/fields.js';
import { parseDuration } from '../../core/duration.js';
import type { Problem } from '../../core/problem.js';
import { objectReferenceSchema } from '../../core/schema.js';
import { variableSchema } from '../../terraform/schema/common.js';
import { MAX_OUTPUT_BYTES } from '../../terraform/schema/run.js';
import { variableProblems } from '../../terraform/validate/spec-problems.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { renderString } from '../template/render.js';
import { checkName } from '../validate/names.js';
import { isTemplated, textsOf, trySample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';
import type { StepInput } from './step-input.js';

const terraformActionSchema = z
  .object({
    workspaceRef: z
      .object({
        name: z.string().min(1).max(1024).describe('Name of the Workspace. May be a placeholder.'),
      })
      .describe("The workspace that a run is made of, in the plan's own namespace."),
    runType: z
      .enum(['plan_and_apply', 'plan_only'])
      .optional()
      .meta({ default: 'plan_and_apply' })
      .describe('plan_and_apply (default), or plan_only, which changes nothing. A Drill only plans.'),
    targets: z
      .array(z.string().min(1).max(4096))
      .max(100)
      .optional()
      .describe('Only these resources, and what they depend on.'),
    // What a definition says of a variable by rules is checked here: a workflow has too many actions for them.
    variables: z
      .array(z.object(variableSchema.shape).describe('A variable, with its value or where it is read.'))
      .max(100)
      .optional()
      .describe('Variables of the run; win over those of the workspace. Placeholders are filled in.'),
    isDestroy: z.boolean().optional().describe('Whether all resources are taken down (default false).'),
    undo: z
      .enum(['None', 'Destroy'])
      .optional()
      .describe(
        'What undoing the action does. None (default): nothing. Destroy: a run that takes down all that is in the state of the workspace, or what targets name.',
      ),
  })
  .describe('A run of a Terraform workspace, which this action waits for.');
/** Terraform action (added). */
export type TerraformAction = z.infer<typeof terraformActionSchema>;

const count = (text: string) => z.int().min(0).describe(text);

/** Terraform: a run of a workspace, which workflow code starts through the bridge and waits for (T14). */
export const terraform = {
  field: 'terraform',
  schema: terraformActionSchema,
  title: 'The run of a workspace (type Terraform).',
  preflight: 'look',
  traits: { isStep: true },
  outputs: {
    run: objectReferenceSchema
      .extend({
        workspace: z.string().describe('Name of the Workspace.'),
        phase: z.string().describe('Phase of the run when it was last looked at.'),
      })
      .optional()
      .describe('Terraform: the run.'),
    planDigest: z.string().optional().describe('Terraform: digest of the plan of the run.'),
    counts: z
      .object({
        add: count('Resources to create.'),
        change: count('Resources to change.'),
        destroy: count('Resources to destroy.'),
      })
      .optional()
      .describe('Terraform: what the plan changes.'),
    tf: z
      .record(z.string(), z.string())
      .optional()
      .describe('Terraform: outputs of the workspace that are not sensitive, as text; 1 KiB in all.'),
  },
  outputBytes: 1024 + MAX_OUTPUT_BYTES,
  check: checkTerraform,
  step: stepOf,
  changesNothing: ({ runType }) => runType === 'plan_only',
  carriesSecret: ({ variables = [] }) => variables.some(({ sensitive }) => sensitive === true),
  summary: ({ workspaceRef, runType, isDestroy }) =>
    `${runType === 'plan_only' ? 'plans' : 'plans and applies'} ${isDestroy === true ? 'taking down ' : ''}workspace ${workspaceRef.name}`,
} as const satisfies ActionDescriptor<TerraformAction>;

/** Checks a Terraform action by itself; whether there is such a workspace is found out when it runs. */
function checkTerraform(block: TerraformAction, step: StepFields, path: string): Problem[] {
  return [
    ...checkName(block.workspaceRef.name, `${path}.workspaceRef.name`, 'subdomain'),
    ...checkTargets(block, path),
    ...checkVariables(block, path),
    ...checkUndo(block, path),
    ...checkStep(step, path.replace(/\.terraform$/, '')),
  ];
}

/** As the definition of a run has it. */
const ADDRESS = /^[^\s-]\S*( \S+)*$/;

function checkTargets({ targets = [] }: TerraformAction, path: string): Problem[] {
  return targets.flatMap((target, index) =>
    isTemplated(target) || ADDRESS.test(target)
      ? []
      : [
          error(
            `${path}.targets[${index}]`,
            'InvalidField',
            `is ${show(target)}; must be the address of a resource or module, such as module.site`,
          ),
        ],
  );
}

function checkVariables({ variables = [] }: TerraformAction, path: string): Problem[] {
  // Two names that are filled in may still be one: then the run says so.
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
  }: NonNullable<TerraformAction['variables']>[number],
  path: string,
): Problem[] {
  const problems: Problem[] = [];
  if ((value === undefined) === (valueFrom === undefined)) {
    const found = value === undefined ? 'has neither value nor valueFrom' : 'has both value and valueFrom';
    problems.push(error(path, 'InvalidVariable', `${found}; allowed is one of them`));
  }
  const sources = valueFrom === undefined ? 1 : Object.values(valueFrom).filter(Boolean).length;
  if (sources !== 1) {
    const message = `names ${sources} sources; allowed is one of secretKeyRef and configMapKeyRef`;
    problems.push(error(`${path}.valueFrom`, 'InvalidVariable', message));
  }
  if (valueFormat === 'hcl' && variableType === 'environment') {
    const message = 'is "hcl"; allowed for a variable of the environment is string: it holds text';
    problems.push(error(`${path}.valueFormat`, 'InvalidVariable', message));
  }
  const where = `${path}.value`;
  const sample =
    value === undefined ? { value } : trySample(where, textsOf(value), (scope) => renderString(value, scope));
  return 'problems' in sample ? [...problems, ...sample.problems] : problems;
}

function checkUndo({ undo, isDestroy, runType }: TerraformAction, path: string): Problem[] {
  if (undo !== 'Destroy') return [];
  if (isDestroy === true) {
    const message =
      'is "Destroy", and the action takes everything down itself (isDestroy); allowed is None: what was taken down is built up again by another run';
    return [error(`${path}.undo`, 'InvalidField', message)];
  }
  return runType === 'plan_only'
    ? [warning(`${path}.undo`, 'IgnoredField', 'has no effect: a run of type plan_only changes nothing')]
    : [];
}

function checkStep(step: StepFields, path: string): Problem[] {
  const why = {
    totalTimeout: 'has no effect on a Terraform action; write timeout',
    retryPolicy:
      'has no effect on a Terraform action: a run that has failed is never repeated by itself, as a person has to look at it first',
  };
  return (['totalTimeout', 'retryPolicy'] as const).flatMap((field) =>
    step[field] === undefined ? [] : [warning(`${path}.${field}`, 'IgnoredField', why[field])],
  );
}

/** Without a timeout there is no limit, and 0s says the same. */
function stepOf(_: TerraformAction, { timeout = '' }: StepFields): StepInput {
  const timeoutMs = parseDuration(timeout) || undefined;
  return { kind: 'terraform', ...(timeoutMs !== undefined && { timeoutMs }) };
}
