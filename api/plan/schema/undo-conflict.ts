import { z } from 'zod';

export const MAX_CONFLICT_FIELDS = 5;

export const undoConflictSchema = z
  .object({
    object: z.string().describe('Kind, namespace and name of the object.'),
    canOverwrite: z.boolean().describe('Whether spec.overwriteActions gets a revert past it.'),
    fields: z
      .array(
        z
          .object({
            field: z.string().describe('Path of the field.'),
            prior: z.string().describe('Its value before the action.'),
            written: z.string().describe('Its value after the action.'),
            found: z.string().describe('Its value when the undo read it.'),
          })
          .describe("A changed field. Values are shortened JSON, and a Secret's are hidden."),
      )
      .max(MAX_CONFLICT_FIELDS)
      .optional()
      .describe('The first fields that another client has changed.'),
    omitted: z.int().optional().describe('Number of further fields.'),
  })
  .describe('Revert: the conflict at which the undo stopped.');
export type UndoConflict = z.infer<typeof undoConflictSchema>;
