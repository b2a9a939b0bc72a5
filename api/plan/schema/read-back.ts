import { z } from 'zod';
import { time } from '../../core/schema.js';
import { riskListField } from './consent.js';

export const MAX_READINGS = 200;

const revertStepSchema = z
  .object({
    execution: z.string().optional().describe('The nested execution or earlier attempt that has the action.'),
    at: z.string().describe('Position of the action, such as 0/1/2.'),
    action: z.string().describe('Name of the action.'),
    object: z.string().optional().describe('Kind, namespace and name of the object.'),
    undo: z.string().describe('Conflict, Delete, Leave, NotChecked, Recreate, Restore, Rollback or Nothing.'),
    message: z.string().optional().describe('The fields, or the cause. It never has their values.'),
    canOverwrite: z.boolean().optional().describe('Conflict: overwriteActions resolves it.'),
    unaccepted: riskListField('The entries of accept without which the revert keeps the object.'),
  })
  .describe('What a revert would do with one object or action.');
export type RevertStep = z.infer<typeof revertStepSchema>;

export const revertPreviewSchema = z
  .object({
    request: z.string().describe('The check-revert annotation that this result answers.'),
    checkedAt: time('When the targets were read.'),
    steps: z.array(revertStepSchema).max(MAX_READINGS).describe('Conflicts, then deletions, then the rest.'),
    omitted: z.int().optional().describe('Number of further steps.'),
  })
  .describe('What a revert would do, as "drover revert --dry-run" requested it.');
export type RevertPreview = z.infer<typeof revertPreviewSchema>;

export const effectsCheckSchema = z
  .object({
    checkedAt: time('When the targets were read.'),
    inputs: z.string().describe('Identifies the runs that this result is for.'),
    request: z.string().optional().describe('The check-readiness annotation that this result answers.'),
  })
  .describe('The latest check of an Executed plan. The condition EffectsHold has its result.');
