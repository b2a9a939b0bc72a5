/** The fields that the kit adds to every status (F5). */
import { z } from 'zod';
import { conditionsSchema, time } from '../core/schema.js';

const text = (description: string) => z.string().describe(description);

const contextSchema = z
  .object({
    name: text('Name of the flow.'),
    tasks: z.array(z.string()).describe('Its tasks, in order.'),
    task: text('The current task; empty before the first.'),
    idx: z.int().describe('How many tasks have begun.'),
    taskStatus: text('pending, running, successful or failed.'),
    taskId: text('Changes with each series of attempts.'),
    targetStatus: text('The status after the flow.'),
    failureRule: z
      .object({
        failureStrategy: text('"retry over", "retry from current" or "Pause".'),
        failureStatus: text('The status after a failure.'),
        retryCount: z.int().describe('Retries of this run of the flow.'),
        maxRetry: z.int().describe('Retries after which the flow is archived.'),
      })
      .partial()
      .describe('What follows a failure.'),
    flowRun: z.int().describe('Counts the flows of the workflow.'),
    plan: text('What the flow has decided, as JSON of at most 4 KiB.'),
    items: z
      .array(
        z.object({
          name: text('The item.'),
          task: text('Its current task.'),
          taskStatus: text('How far it is.'),
        }),
      )
      .describe('The items of a fan-out.'),
    since: time('When the task began.'),
    deadline: time('When the task fails unless it is done. Absent while the deadline stands still.'),
    message: text('What is waited for, or the last error.'),
  })
  .partial()
  .describe('The flow under way. Absent when there is none.');

export const flowStatusSchema = z
  .object({
    status: text('What the object is doing, or has come to.'),
    operationContext: contextSchema,
    observedGeneration: z.int().describe('The last generation for which nothing was left to do.'),
    conditions: conditionsSchema,
  })
  .partial();

/** What the kit shows of an object. */
export type FlowStatus<Status extends string = string> = Omit<z.infer<typeof flowStatusSchema>, 'status'> & {
  status?: Status | 'Failed';
};
