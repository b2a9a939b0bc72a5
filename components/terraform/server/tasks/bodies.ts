/** Schemas for the request bodies of run tasks. */
import { z } from 'zod';
import type { TaskOverride, TaskSent } from '../../../../api/terraform/run-task.js';

const text = z.string().max(4096);

export const sentBody: z.ZodType<TaskSent> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('acknowledged') }),
  z.object({ kind: z.literal('again'), message: text }),
  z.object({ kind: z.literal('error'), message: text }),
]);

export const overrideBody: z.ZodType<TaskOverride> = z.object({
  by: z.string().min(1).max(512),
  comment: text,
});
