/** Forms of what requests about tasks bring. */
import { z } from 'zod';
import type { TaskOverride, TaskSent } from '../../../../api/terraform/run-task.js';

const text = z.string().max(4096);

/** Body of `POST sent`. */
export const sentBody: z.ZodType<TaskSent> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('acknowledged') }),
  z.object({ kind: z.literal('again'), message: text }),
  z.object({ kind: z.literal('error'), message: text }),
]);

/** Body of `POST override`. */
export const overrideBody: z.ZodType<TaskOverride> = z.object({
  by: z.string().min(1).max(512),
  comment: text,
});
