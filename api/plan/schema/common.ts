import { z } from 'zod';
import { PRESERVE } from '../../core/schema.js';

/** Matches the start of a placeholder. The value of a string that contains one is unknown until the run. */
const PLACEHOLDER = String.raw`\{\{|\$\(`;

/**
 * Schema that makes the API server reject a string unless it is one of `values` or contains a placeholder. A plain
 * `enum` would reject placeholders. An empty string selects the default.
 */
export const oneOfOrPlaceholder = (values: readonly string[], options: { anyCase?: boolean } = {}) => ({
  anyOf: [
    { enum: [...values, ''] },
    {
      pattern:
        options.anyCase === true ? `^(${values.map(inAnyCase).join('|')})$|${PLACEHOLDER}` : PLACEHOLDER,
    },
  ],
});

/** Schema of an action's `operation`: one of `operations` or a placeholder. The first operation is the default. */
export const operationField = (operations: readonly string[]) => {
  const [first = '', ...others] = operations;
  const last = others.pop() ?? '';
  return z
    .string()
    .max(256)
    .optional()
    .meta(oneOfOrPlaceholder(operations))
    .describe(`${[`${first} (default)`, ...others].join(', ')} or ${last}. May be a placeholder.`);
};

/** A case-insensitive pattern for a word that needs no flags, so it works in every regular expression dialect. */
const inAnyCase = (word: string): string =>
  [...word].map((letter) => `[${letter.toUpperCase()}${letter.toLowerCase()}]`).join('');

/** A parameter value. bcs-drplan-controller allows only strings; numbers and booleans are also accepted here. */
export const scalar = z
  .union([z.string(), z.number(), z.boolean()], 'must be a string, a number or a boolean')
  .meta(PRESERVE);
export type Scalar = z.infer<typeof scalar>;

export const parameterSchema = z
  .object({
    name: z
      .string()
      .min(1)
      .max(253)
      .describe('Name of the parameter. Used in placeholders as {{ .params.NAME }} or $(params.NAME).'),
    type: z
      .enum(['string', 'number', 'boolean'])
      .optional()
      .describe(
        'Type of the value: string, number or boolean. Without it, the value is a string that conditions can also compare with the boolean or number that it spells.',
      ),
    required: z
      .boolean()
      .optional()
      .describe('Whether a non-empty value is required when the run starts (default false).'),
    default: scalar.optional().describe('Value used if no higher level sets one.'),
    value: scalar
      .optional()
      .describe('Value set at this level; overrides default. An entry with neither overrides nothing.'),
    valueFrom: z
      .object({
        manifestRef: z
          .object({
            apiVersion: z.string().min(1).max(253).describe('API version of the object.'),
            kind: z.string().min(1).max(253).describe('Kind of the object; never Secret.'),
            namespace: z
              .string()
              .max(1024)
              .optional()
              .describe("Namespace of the object (default: the plan's). May contain placeholders."),
            name: z
              .string()
              .max(1024)
              .optional()
              .describe('Name of the object; not with labelSelector. May contain placeholders.'),
            labelSelector: z
              .string()
              .max(4096)
              .optional()
              .describe('Label selector such as app=shop,tier=db. May contain placeholders.'),
            jsonPath: z
              .string()
              .min(1)
              .max(1024)
              .describe('kubectl JSONPath of the value, such as {.spec.replicas}.'),
            select: z
              .enum(['Last', 'First', 'Single', 'Any', 'All'])
              .optional()
              .describe(
                'Which match to use, by creation time: Last, First, Single (fails on several), Any, or All as a JSON array. If unset, all matches must have the same value.',
              ),
          })
          .optional()
          .describe('A field of an object.'),
        stageOutput: z
          .object({
            stage: z.string().min(1).max(253).describe('Name of a stage that ends before this one starts.'),
            action: z.string().min(1).max(253).describe('Name of an action that occurs once in that stage.'),
            name: z.string().min(1).max(63).describe('Name of its declared output or approval input.'),
          })
          .optional()
          .describe('An output of an earlier stage. Allowed only in the params of a stage reference.'),
      })
      .optional()
      .describe(
        "Reads the value from a cluster object, once before the run starts, as the actions' identity, or from an earlier stage. Allowed in a plan, a stage reference or an execution; not with value.",
      ),
    description: z.string().max(4096).optional().describe('What the parameter is for.'),
  })
  .describe(
    'A parameter: a declaration in a workflow, a value in a plan, a stage reference or an execution.',
  );
/** A parameter declaration or value (bcs-drplan-controller: Parameter; `value` is from its later releases). */
export type Parameter = z.infer<typeof parameterSchema>;
export type ParameterType = NonNullable<Parameter['type']>;
