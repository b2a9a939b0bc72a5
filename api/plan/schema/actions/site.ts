import { z } from 'zod';
import { duration } from '../../../core/schema.js';

/** Valid site names. The name becomes part of task queue names. */
export const SITE_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

export const siteSchema = z
  .object({
    name: z
      .string()
      .regex(SITE_NAME, 'must be at most 63 lowercase letters, digits and dashes, such as eu-west')
      .describe('The --site value of its workers.'),
    fallbackAfter: duration(
      'Falls back to a regular worker if no site worker picks up a task within this time (default never).',
    ).optional(),
  })
  .describe('The site whose workers run and undo the action. A rollback defaults to the site of its action.');
