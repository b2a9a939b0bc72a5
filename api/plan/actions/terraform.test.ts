import { describe, expect, it } from 'vitest';
import type { StepFields } from '../schema/actions/step-fields.js';
import { terraform } from './terraform.js';
import type { TerraformAction } from './terraform.js';

const PATH = 'spec.actions[0].terraform';
const problemsFor = (block: Partial<TerraformAction>, step: StepFields = {}): string[] =>
  terraform
    .check({ workspaceRef: { name: 'site' }, ...block }, step, PATH)
    .map(({ severity, path, message }) => `${severity} ${path.replace(PATH, 'tf')}: ${message}`);
const variable = (
  one: Partial<NonNullable<TerraformAction['variables']>[number]>,
): NonNullable<TerraformAction['variables']> => [{ key: 'site', ...one }];

describe('a Terraform action', () => {
  it('accepts the example, with placeholders in its string fields [T14.1]', () => {
    const block: Partial<TerraformAction> = {
      workspaceRef: { name: '{{ .params.which }}' },
      targets: ['module.site["a b"]', '{{ .params.target }}'],
      variables: [
        { key: 'site', value: '{{ .params.site }}' },
        { key: '{{ .params.key }}', value: 'x' },
        { key: '{{ .params.other }}', value: 'y' },
        { key: 'TOKEN', variableType: 'environment', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } },
      ],
      undo: 'Destroy',
    };
    expect(problemsFor(block, { timeout: '2h' })).toEqual([]);
  });

  it.each<[string, Partial<TerraformAction>, string]>([
    ['an invalid name', { workspaceRef: { name: 'Site_1' } }, 'error tf.workspaceRef.name: '],
    [
      'a target that is a command-line option',
      { targets: ['-destroy'] },
      'error tf.targets[0]: is "-destroy"; must be the address',
    ],
    ['no value', { variables: variable({}) }, 'error tf.variables[0]: has neither value nor valueFrom'],
    [
      'two values',
      { variables: variable({ value: 'a', valueFrom: { configMapKeyRef: { name: 'c', key: 'k' } } }) },
      'error tf.variables[0]: has both value and valueFrom; set exactly one',
    ],
    [
      'no source',
      { variables: variable({ valueFrom: {} }) },
      'error tf.variables[0].valueFrom: has 0 sources; set exactly one of secretKeyRef and configMapKeyRef',
    ],
    [
      'an HCL expression in an environment variable',
      { variables: variable({ value: '1', variableType: 'environment', valueFormat: 'hcl' }) },
      'error tf.variables[0].valueFormat: is "hcl"; must be string',
    ],
    [
      'a reserved engine variable',
      { variables: variable({ key: 'TF_LOG', value: '1', variableType: 'environment' }) },
      'error tf.variables[0].key: is "TF_LOG"',
    ],
    [
      'a duplicate variable',
      { variables: [...variable({ value: 'a' }), ...variable({ value: 'b' })] },
      'error tf.variables[1].key: is "site", which duplicates',
    ],
    [
      'undo on a destroy',
      { isDestroy: true, undo: 'Destroy' },
      'error tf.undo: is "Destroy", but the action itself destroys (isDestroy); must be None',
    ],
    [
      'undo on a plan-only run',
      { runType: 'plan_only', undo: 'Destroy' },
      'warning tf.undo: has no effect: a run of type plan_only changes nothing',
    ],
  ])('reports %s with the path, the value and the allowed values [T14.1]', (_, block, message) => {
    const problems = problemsFor(block);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toContain(message);
  });

  it('is never retried, and has no timeout unless one is set [T14.1]', () => {
    const step = { totalTimeout: '1h', retryPolicy: { limit: 3 } };
    expect(problemsFor({}, step).map((text) => text.split(': ', 1)[0])).toEqual([
      'warning spec.actions[0].totalTimeout',
      'warning spec.actions[0].retryPolicy',
    ]);
    const block = { workspaceRef: { name: 'site' } };
    expect(terraform.step(block, {})).toEqual({ kind: 'terraform' });
    expect(terraform.step(block, { timeout: '2h' })).toEqual({ kind: 'terraform', timeoutMs: 7_200_000 });
  });

  it('has nothing to undo if it only plans, and keeps sensitive values out of histories [T14.1] [T14.3]', () => {
    const block = { workspaceRef: { name: 'site' } };
    expect(terraform.changesNothing({ ...block, runType: 'plan_only' })).toBe(true);
    expect(terraform.changesNothing(block)).toBe(false);
    const variables = variable({ value: 'x', sensitive: true });
    expect(terraform.carriesSecret({ ...block, variables })).toBe(true);
    expect(terraform.carriesSecret({ ...block, variables: variable({ value: 'x' }) })).toBe(false);
  });
});
