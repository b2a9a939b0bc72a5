/** The fields that the kit adds to every status (F5). */
import { z } from 'zod';
import { conditionsSchema, time, waitsSchema } from '../core/schema.js';

const text = (description: string) => z.string().describe(description);

const contextSchema = z
  .object({
    name: text('Name of the flow.'),
    tasks: z.array(z.string()).describe("The flow's tasks, in order."),
    task: text('The current task; empty before the first task starts.'),
    idx: z.int().describe('Number of tasks that have started.'),
    taskStatus: text('pending, running, successful or failed.'),
    taskId: text('Changes with each series of attempts.'),
    targetStatus: text('The status after the flow succeeds.'),
    failureRule: z
      .object({
        failureStrategy: text('"retry over", "retry from current" or "Pause".'),
        failureStatus: text('The status after a failure.'),
        retryCount: z.int().describe('Number of retries in this run of the flow.'),
        maxRetry: z.int().describe('Number of retries after which the flow is archived.'),
      })
      .partial()
      .describe('What happens after a failure.'),
    flowRun: z.int().describe('Sequence number of this flow run within the workflow.'),
    plan: text("The flow's plan, as JSON of at most 4 KiB."),
    items: z
      .array(
        z.object({
          name: text('Name of the item.'),
          task: text("The item's current task."),
          taskStatus: text('Progress of the item.'),
        }),
      )
      .describe('The items of a fan-out.'),
    since: time('When the task started.'),
    taskStartTimes: z
      .array(z.string())
      .describe(
        'When each task up to the current one started. Empty for a task that ended between two status updates.',
      ),
    deadline: time('When the task fails if it has not finished. Absent while the deadline clock is stopped.'),
    message: text('What the task is waiting for, or the last error.'),
    waits: waitsSchema,
  })
  .partial()
  .describe('The flow in progress. Absent when there is none.');

const digests = (description: string) => z.record(z.string(), z.string()).describe(description);

const editsSchema = z
  .object({
    inEffect: digests('Digests of the values that the running object has, by path.'),
    found: digests('Digests of the values that are older than this record, by path.'),
    ignored: z.array(z.string()).describe('The edits that have no effect, and what to do about them.'),
  })
  .partial()
  .describe('The record of the fields that no flow changes.');

export const flowStatusSchema = z
  .object({
    status: text("The object's current activity or state."),
    operationContext: contextSchema,
    observedGeneration: z.int().describe('The last generation that was fully reconciled.'),
    conditions: conditionsSchema,
    edits: editsSchema,
  })
  .partial();

/** The status fields that the kit writes. */
export type FlowStatus<Status extends string = string> = Omit<z.infer<typeof flowStatusSchema>, 'status'> & {
  status?: Status | 'Failed';
};
