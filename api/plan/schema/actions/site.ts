import { z } from 'zod';
import { duration } from '../../../core/schema.js';

/** Name of a site. It becomes part of the names of task queues. */
export const SITE_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

export const siteSchema = z
  .object({
    name: z
      .string()
      .regex(SITE_NAME, 'must be at most 63 small letters, digits and dashes, such as eu-west')
      .describe('As in --site of its workers.'),
    fallbackAfter: duration(
      'When no worker of the site has taken a task for this long, an ordinary worker does (default: never).',
    ).optional(),
  })
  .describe(
    'The site whose workers carry the action out, and undo it. A rollback without a site has the one of its action.',
  );
