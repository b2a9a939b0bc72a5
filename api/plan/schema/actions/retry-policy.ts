import { z } from 'zod';
import { duration, PRESERVE } from '../../../core/schema.js';

/** The number of attempts must fit in a signed 32-bit integer. */
const MAX_RETRIES = 2 ** 31 - 2;

export const retryPolicySchema = z
  .object({
    limit: z
      .int()
      .min(0)
      .max(MAX_RETRIES)
      .optional()
      .describe('Retries after the first attempt (default 3). 0 means one attempt.'),
    interval: duration('Delay before the first retry (default 5s).').optional(),
    backoffMultiplier: z
      .union([z.number(), z.string()])
      .optional()
      .meta(PRESERVE)
      .describe('Backoff factor, as a number or a string (default 2.0). Delays are capped at 5m.'),
  })
  .describe('How an action is retried.');
/** Retry policy of an action (bcs-drplan-controller: RetryPolicy). */
export type RetryPolicy = z.infer<typeof retryPolicySchema>;
