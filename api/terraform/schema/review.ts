/** The fields of a run's status that summarize more than created, changed and destroyed resources (T30.4, T30.7). */
import { z } from 'zod';
import { MAX_STATE_CHANGES, STATE_CHANGE_ACTIONS } from '../plans/facts.js';

export const MAX_WITHHELD_OUTPUTS = 200;

const count = (text: string) => z.int().min(0).optional().describe(`${text} Absent if there are none.`);

export const reviewStatusFields = {
  changesImport: count('Resources to import.'),
  changesMove: count('Resources that get a new address.'),
  changesForget: count('Resources to remove from the state without destroying them.'),
  changesOutput: count('Outputs that change.'),
  stateChanges: z
    .array(
      z.object({
        address: z.string().max(4096).describe('Address of the resource.'),
        action: z.enum(STATE_CHANGE_ACTIONS).describe('What happens to its entry in the state.'),
        from: z.string().max(4096).optional().describe('Previous address of a moved resource.'),
      }),
    )
    .max(MAX_STATE_CHANGES)
    .optional()
    .describe(`Resources that the plan forgets, imports or moves, at most ${MAX_STATE_CHANGES}.`),
  withheldOutputs: z
    .array(
      z.object({
        name: z.string().max(1024).describe('Name of the output.'),
        reason: z
          .enum(['Sensitive', 'ContainsSecret', 'TooLarge'])
          .describe('Why the value is not shown. "drover tf output" prints a value that is TooLarge.'),
      }),
    )
    .max(MAX_WITHHELD_OUTPUTS)
    .optional()
    .describe(`Outputs that are missing from outputs, at most ${MAX_WITHHELD_OUTPUTS}.`),
} as const;
