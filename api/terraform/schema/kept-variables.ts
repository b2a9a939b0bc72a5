/** The status fields for the variables that a workspace keeps from recoveries (T14.5). */
import { z } from 'zod';
import { time } from '../../core/schema.js';

export const MAX_KEPT_VARIABLES = 200;

const name = (text: string) => z.string().max(253).describe(text);

const keptVariableSchema = z.object({
  key: name('Name of the variable.'),
  variableType: z.enum(['terraform', 'environment']).optional().describe('Type of the variable.'),
  execution: name('The DRPlanExecution that applied the value.'),
  plan: name('The DRPlan of that execution.'),
  run: name('The run whose spec has the value.'),
  since: time('When the value was applied.'),
  disputedBy: name(
    'A run whose other value some resources have, after a failed or targeted apply.',
  ).optional(),
});

const keptVariableUseSchema = keptVariableSchema.extend({
  use: z
    .enum(['Used', 'Omitted', 'Replaced', 'Undone'])
    .describe('Whether the run uses the value, omits it for a pull request, sets its own, or undoes it.'),
  appliedBy: name('The last run outside that plan which has applied the value without targets.').optional(),
});
export type KeptVariableUse = z.infer<typeof keptVariableUseSchema>;

export const workspaceKeptVariablesField = z
  .array(keptVariableSchema)
  .max(MAX_KEPT_VARIABLES)
  .optional()
  .describe(
    `Variables that DR plans have applied and that later runs use. At most ${MAX_KEPT_VARIABLES} are listed.`,
  );

export const runKeptVariablesField = z
  .array(keptVariableUseSchema)
  .max(MAX_KEPT_VARIABLES)
  .optional()
  .describe(
    `The workspace's kept variables when the run left the queue. At most ${MAX_KEPT_VARIABLES} are listed.`,
  );
