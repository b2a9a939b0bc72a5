/** Writes the blocks that a Workspace declares as files in Terraform's JSON syntax (T5.6). */
import type { VariableSpec } from '../schema/common.js';
import type { GeneratedSpec } from '../schema/generated.js';

/**
 * Blocks are written as lists, so that the engine reports a duplicate and none replaces another.
 *
 * @param variables later ones override earlier ones
 * @returns the text of each file, by its name
 */
export function generateConfigFiles(
  { providers = [], resources = [], data = [], modules = [], outputs = [] }: GeneratedSpec,
  variables: readonly VariableSpec[],
): Record<string, string> {
  const toTyped = ({ type, name, config = {} }: (typeof resources)[number]): object => ({
    [type]: { [name]: config },
  });
  const required = providers.filter(({ source, version }) => (source ?? version) !== undefined);
  const requirements = Object.fromEntries(
    required.map(({ name, source, version }) => [name, { source, version }]),
  );
  return {
    'main.tf.json': toJson({
      resource: resources.map(toTyped),
      data: data.map(toTyped),
      module: modules.map(({ name, config, ...from }) => ({ [name]: { ...config, ...from } })),
    }),
    'provider.tf.json': toJson({
      terraform: required.length === 0 ? [] : [{ required_providers: requirements }],
      provider: providers.flatMap(({ name, config }) => (config === undefined ? [] : { [name]: config })),
    }),
    'variables.tf.json': toJson({ variable: declareVariables(variables) }),
    'outputs.tf.json': toJson({ output: outputs.map(({ name, ...body }) => ({ [name]: body })) }),
  };
}

/** The files declare every variable that a run has, so one of the run alone counts only if a block refers to it (T14.9). */
export const isReadByGenerated = (
  name: string,
  generated: GeneratedSpec,
  { variables = [] }: { variables?: readonly VariableSpec[] | undefined },
): boolean =>
  variables.some(({ key }) => key === name) ||
  [...JSON.stringify(generated).matchAll(/\bvar(?:\.|\[\\")([\p{ID_Continue}-]+)/gu)].some(
    ([, read]) => read === name,
  );

function declareVariables(variables: readonly VariableSpec[]): object[] {
  const inputs = variables.filter(({ variableType }) => variableType !== 'environment');
  return [...new Map(inputs.map((variable) => [variable.key, variable])).values()].map(
    ({ key, sensitive, valueFrom }) => ({
      [key]: {
        type: isExpression(inputs.filter((other) => other.key === key)) ? 'any' : 'string',
        sensitive: sensitive === true || valueFrom?.secretKeyRef !== undefined,
      },
    }),
  );
}

/** The format `auto` leaves it to the declaration, and as an expression a date would be a subtraction. */
function isExpression(levels: readonly VariableSpec[]): boolean {
  const explicit = levels.findLast(({ valueFormat }) => valueFormat !== 'auto');
  return explicit === undefined
    ? /^\s*[[{]/.test(levels.at(-1)?.value ?? '')
    : explicit.valueFormat === 'hcl';
}

/** The engines reject an empty list of blocks. */
const toJson = (blocks: Record<string, object[]>): string =>
  JSON.stringify(Object.fromEntries(Object.entries(blocks).filter(([, list]) => list.length > 0)), null, 2);
