/** The fields for targets that do not answer, and for a run that takes its plan from another. */
import { z } from 'zod';

export const MAX_UNCONFIRMED_STOPS = 256;

export const MAX_UNREACHABLE = 20;
export const MAX_ABANDONED = 200;

export const unreachableSchema = z
  .object({
    kind: z.enum(['Cluster', 'Host', 'Site']).describe("A target cluster, a host, or a site's workers."),
    name: z.string().describe('Host and port, or the name of the site.'),
    secret: z.string().optional().describe('Cluster: name of its kubeconfig Secret.'),
    since: z.string().describe('When the first unanswered request was sent (RFC 3339).'),
    cause: z.string().describe('What happens to requests.'),
  })
  .describe('A target that does not answer.');
/** A target that does not answer. */
export type Unreachable = z.infer<typeof unreachableSchema>;

const abandonedActionSchema = z
  .object({
    execution: z.string().describe('The preempted execution, or one that is nested in it.'),
    at: z.string().describe('Position of the action, such as 0/1/2.'),
    action: z.string().describe('Name of the action.'),
    undo: z.boolean().optional().describe('The action was being undone.'),
  })
  .describe('An action that was under way, or whose effect is unknown.');
/** An action of a preempted run whose write may still arrive. */
export type AbandonedAction = z.infer<typeof abandonedActionSchema>;

const preemptionSchema = z.object({
  name: z.string().describe('Name of the other execution.'),
  uid: z.string().describe('UID of the other execution.'),
  abandoned: z
    .array(abandonedActionSchema)
    .max(MAX_ABANDONED)
    .optional()
    .describe('Actions of the preempted run whose writes may still arrive.'),
  incomplete: z.boolean().optional().describe('There were more than 200. The action statuses show all.'),
});
/** One side's record of a preemption. */
export type Preemption = z.infer<typeof preemptionSchema>;

export const outageStatusFields = {
  stopUnconfirmed: z
    .array(
      z.object({
        location: z.string().describe('A cluster, pod or Job.'),
        by: z.string().describe('What removed the workload.'),
      }),
    )
    .max(MAX_UNCONFIRMED_STOPS)
    .optional()
    .describe(
      `Where a workload that the run removed may still be running. Lists the first ${MAX_UNCONFIRMED_STOPS}; each action lists its own.`,
    ),
  unreachable: z
    .array(unreachableSchema)
    .max(MAX_UNREACHABLE)
    .optional()
    .describe('The 20 targets for which running actions have waited longest.'),
  preempted: preemptionSchema.optional().describe('The execution from which this one took the plan.'),
  preemptedBy: preemptionSchema.optional().describe('The execution that took the plan from this one.'),
};

export const MAX_FORECAST_STEPS = 100;

export const assumeDownSchema = z.array(z.string().min(1).max(300)).min(1).max(50);

const forecastStepSchema = z
  .object({
    at: z.string().describe('Position of the action, such as 0/1/2, or 0/1/2>0/0/0 in a nested plan.'),
    action: z.string().describe('Name of the action.'),
    result: z
      .enum(['Fails', 'Hangs', 'Tolerated', 'Skipped', 'Delayed', 'Unknown'])
      .describe('What becomes of it.'),
    time: z.string().optional().describe('The longest that it takes.'),
    message: z.string().describe('What it needs.'),
  })
  .describe('A step that the outage affects.');
export type ForecastStep = z.infer<typeof forecastStepSchema>;

export const outageForecastSchema = z
  .object({
    assumeDown: assumeDownSchema.describe('What is assumed to be down.'),
    verdict: z
      .enum(['Recovers', 'TooSlow', 'Fails', 'Unknown', 'Invalid'])
      .describe('Invalid: no step uses one of the names, or the run would not start.'),
    message: z.string().describe('Human-readable details.'),
    timeLost: z.string().optional().describe('The longest that the outage delays the recovery.'),
    rto: z.string().optional().describe("The plan's recovery time objective."),
    steps: z
      .array(forecastStepSchema)
      .max(MAX_FORECAST_STEPS)
      .optional()
      .describe('Up to 100 affected steps.'),
    omitted: z.int().min(0).optional().describe('Number of further steps that are not listed.'),
  })
  .describe('What an Emergency run would do during an outage.');
export type OutageForecast = z.infer<typeof outageForecastSchema>;
