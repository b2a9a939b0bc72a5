/** A configuration that is declared in the Workspace itself (T5.6). */
import { z } from 'zod';
import { cel } from '../../core/schema.js';

export const identifier = (text: string) =>
  z
    .string()
    .regex(/^[A-Za-z_][A-Za-z0-9_-]*$/, 'must be a Terraform identifier: letters, digits, _ and -')
    .max(253)
    .describe(text);

const config = z
  .looseObject({})
  .meta({ 'x-kubernetes-preserve-unknown-fields': true })
  .optional()
  .describe(
    "Arguments and nested blocks, in Terraform's JSON syntax. A string may contain ${…} expressions.",
  );
const source = z.string().min(1).max(2048);
const version = z.string().min(1).max(255).optional().describe('Version constraint.');

const list = <Shape extends z.ZodRawShape>(shape: Shape, text: string) =>
  z.array(z.object(shape)).min(1).max(500).optional().describe(text);
const typed = { type: identifier('Type of the block.'), name: identifier('Name of the block.'), config };

export const generatedSchema = z
  .object({
    providers: list(
      {
        name: identifier(
          'Local name of the provider. Repeat it with config.alias for a further configuration.',
        ),
        source: source.optional().describe('Source address, such as hashicorp/aws.'),
        version,
        config,
      },
      'Providers and their settings.',
    ),
    resources: list(typed, 'Resources.'),
    data: list(typed, 'Data sources.'),
    modules: list(
      {
        name: identifier('Name of the call.'),
        source: source.describe('Source of the module.'),
        version,
        config,
      },
      'Module calls.',
    ),
    outputs: list(
      {
        name: identifier('Name of the output.'),
        value: z.string().max(65_536).describe('A string template, such as ${aws_vpc.main.id}.'),
        description: z.string().max(1000).optional().describe('What the output means.'),
        sensitive: z.boolean().optional().describe('Whether the value is withheld (default false).'),
      },
      'Outputs.',
    ),
  })
  .meta(
    cel({
      rule: 'has(self.resources) || has(self.modules) || has(self.outputs)',
      message:
        'at least one of resources, modules and outputs must be set; to remove everything, use a run with isDestroy',
    }),
  )
  .describe(
    'Blocks from which Drover generates the configuration. It declares each terraform variable of the run.',
  );
export type GeneratedSpec = z.infer<typeof generatedSchema>;
