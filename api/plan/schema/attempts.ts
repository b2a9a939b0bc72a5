/** The failed runs that a plan's status names. */
import { z } from 'zod';
import { time } from '../../core/schema.js';

export const MAX_ATTEMPTS = 20;

const attemptSchema = z
  .object({
    name: z.string().describe('Name of the execution.'),
    uid: z.string().optional().describe('Its UID.'),
    startTime: time('When it started.'),
    repeatedBy: z.string().optional().describe('The successful execution that came after it.'),
  })
  .describe('A failed, cancelled or repeated run.');
export type UnrevertedAttempt = z.infer<typeof attemptSchema>;

export const attemptStatusFields = {
  unrevertedAttempts: z
    .array(attemptSchema)
    .max(MAX_ATTEMPTS)
    .optional()
    .describe(
      `The newest ${MAX_ATTEMPTS} failed, cancelled or repeated runs that are still in effect, before and after the last successful run. Newest first.`,
    ),
};
