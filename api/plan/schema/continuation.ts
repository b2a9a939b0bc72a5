/** The status fields that link the executions of one recovery (S9). */
import { z } from 'zod';

/** Every activity's input lists the parts of its chain. */
export const MAX_EARLIER_PARTS = 20;

const executionLink = {
  name: z.string().describe('Name of the execution.'),
  uid: z.string().describe('Its UID.'),
};

const partSchema = z
  .object({
    ...executionLink,
    runMode: z.string().describe('Planned or Emergency.'),
    phase: z.string().describe('Failed or Cancelled, or Succeeded before a catch-up.'),
    reason: z.string().optional().describe('Why it ended.'),
    requestedBy: z.string().optional().describe('The user who requested it.'),
  })
  .describe('An earlier execution.');

const chainSchema = z
  .object({
    revision: z
      .int()
      .optional()
      .describe('Revision of the release that started the first of them; absent up to 0.4.0.'),
    parts: z.array(partSchema).max(MAX_EARLIER_PARTS).describe('The earlier executions, oldest first.'),
    approvedBy: z
      .array(z.string())
      .max(100)
      .optional()
      .describe('The approvers, if the first of them was a proposal.'),
    origin: z.string().describe('The UID in idempotency keys and labels. A restore does not change it.'),
    startTime: z.string().describe('When the recovery began.'),
    cluster: z.string().optional().describe('The ID of the cluster in which it began.'),
    restored: z.boolean().optional().describe('Whether a part was restored from a backup.'),
  })
  .describe('The executions that this one continues.');

export type ChainStatus = z.infer<typeof chainSchema>;

export const continuationStatusFields = {
  journal: z
    .object({
      mode: z.enum(['BestEffort', 'Required']).describe('Whether the run waits for the bucket.'),
      claim: z.string().describe('The claim under which its records are stored.'),
    })
    .optional()
    .describe('Set if the run was started with continuous backup.'),
  continues: chainSchema.optional(),
  continuedBy: z.object(executionLink).optional().describe('The execution that continues this one.'),
  reversedBy: z
    .object(executionLink)
    .optional()
    .describe("The run of a plan in spec.reversedBy that has ended this one's effects."),
};
