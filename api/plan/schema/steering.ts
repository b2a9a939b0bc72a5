/** The fields with which users steer a run, and the audit trail of their requests. */
import { z } from 'zod';
import { PRESERVE, time, waitsSchema } from '../../core/schema.js';

/** The newest entries that `status.interventions` keeps (O1.9). */
export const MAX_INTERVENTIONS = 250;

export const steeringSchema = z
  .object({
    changeableParams: z
      .array(z.string().min(1).max(253))
      .max(50)
      .optional()
      .describe('Parameters that a user may change when retrying a failed action or continuing a run.'),
    requireAuthorization: z
      .boolean()
      .optional()
      .describe(
        'false: any Temporal client may send the signals retry, skip and abort. true: a retry or skip needs a verified user even with --unverified-approvals.',
      ),
  })
  .describe('What users may change while the plan runs.');

const paramValues = (text: string) => z.looseObject({}).meta(PRESERVE).describe(text);

export const interventionSchema = z
  .object({
    id: z.string().describe('ID of the request.'),
    verb: z
      .string()
      .describe(
        'pause, resume, retry, skip, abort, clean-up, force-cancel, preempt, continue, accept, repeat, or a late approve or reject.',
      ),
    at: z.string().optional().describe('Position of the workflow or action, such as 1/0/2.'),
    user: z.string().describe('Who requested it.'),
    verified: z.boolean().describe('Whether admission authenticated the user.'),
    time: z.string().describe('When it was requested.'),
    reason: z.string().optional().describe('The reason that the user gave.'),
    params: paramValues('retry: the parameters to change.').optional(),
    repeat: z.array(z.string()).max(20).optional().describe('retry: the successful actions to run again.'),
    result: z.enum(['Applied', 'Refused']).describe('Whether the run applied the request.'),
    refusal: z.string().optional().describe('Stable CamelCase reason of a refusal.'),
    message: z.string().optional().describe('Human-readable details.'),
    waitingSince: time('Start of the wait that the request ended.'),
  })
  .describe('A request to steer the run, and its result.');
/** An entry of the audit trail. */
export type Intervention = z.infer<typeof interventionSchema>;

export const paramOverrideSchema = z
  .object({
    params: paramValues('The new values by name.'),
    seal: z.string().describe('Authenticates the change to workers.'),
  })
  .describe('Parameters that a retry changed.');
/** The parameters that one retry changed. */
export type ParamOverride = z.infer<typeof paramOverrideSchema>;

export const steeringStatusFields = {
  waitingFor: z
    .string()
    .optional()
    .describe('What the run waits for: Proposal, Failure, Approval, Pause, Hold or Nested.'),
  waits: waitsSchema,
  changeableParams: steeringSchema.shape.changeableParams,
  interventions: z
    .array(interventionSchema)
    .max(MAX_INTERVENTIONS)
    .optional()
    .describe('Requests to steer the run and their results, oldest first.'),
};
