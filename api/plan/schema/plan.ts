import { z } from 'zod';
import { attemptStatusFields } from './attempts.js';
import { conditionsSchema, objectReferenceSchema, time } from '../../core/schema.js';
import { parameterSchema, scalar } from './common.js';
import { notificationsSchema } from './notifications.js';
import { measuredRecordFields, objectivesSpecSchema } from './objectives.js';
import { readinessSpecSchema, readinessStatusSchema } from './readiness.js';
import { reportSettingsSchema } from './report.js';
import type { KubernetesObject } from '../../core/schema.js';
import { drillRecordFields, drillSchema } from './drill.js';
import { steeringSchema } from './steering.js';
import { effectsCheckSchema } from './read-back.js';

export const workflowReferenceSchema = z
  .object({
    workflowRef: z
      .object({
        name: z.string().min(1).max(253).describe('Name of the DRWorkflow.'),
        namespace: z
          .string()
          .max(253)
          .optional()
          .describe("Namespace of the DRWorkflow (default: the plan's)."),
      })
      .describe('The DRWorkflow to run.'),
    params: z
      .array(parameterSchema)
      .max(1000)
      .optional()
      .describe('Parameters for this use; they override globalParams.'),
    forEach: z
      .object({
        param: z.string().min(1).max(253).describe('Parameter that receives the item.'),
        items: z
          .array(scalar.describe('One item.'))
          .max(2000)
          .optional()
          .describe('The items; not with itemsFrom.'),
        itemsFrom: z
          .string()
          .min(1)
          .max(253)
          .optional()
          .describe('Parameter whose value is a JSON array or a comma-separated list of items.'),
      })
      .optional()
      .describe('Runs the workflow once for each item. An empty list skips it.'),
  })
  .describe('One use of a workflow. A stage may list the same workflow several times.');
/** A use of a workflow in a stage (bcs-drplan-controller: WorkflowReference). */
export type WorkflowReference = z.infer<typeof workflowReferenceSchema>;

export const stageSchema = z
  .object({
    name: z.string().min(1).max(253).describe('Name of the stage, unique in the plan.'),
    description: z.string().max(4096).optional().describe('What the stage does.'),
    dependsOn: z
      .array(z.string().min(1))
      .max(200)
      .optional()
      .describe('Stages that must finish first. If no stage sets it, stages run in list order.'),
    finally: z
      .boolean()
      .optional()
      .describe(
        'Whether the stage runs last, even after a failure, a rollback or a cancel. It can read runPhase, and a revert does not undo it (default false).',
      ),
    parallel: z
      .boolean()
      .optional()
      .describe('Whether the workflows run in parallel (default false: in order).'),
    maxConcurrency: z
      .int()
      .min(1)
      .optional()
      .describe('With parallel: maximum concurrent workflows (default all).'),
    when: z.string().max(4096).optional().describe('CEL condition; the stage is Skipped when it is false.'),
    workflows: z.array(workflowReferenceSchema).min(1).max(2000).describe('Workflows of the stage.'),
    failurePolicy: z
      .enum(['Stop', 'Continue', 'FailFast'])
      .optional()
      .describe(
        "Stop: start no more workflows, let running ones finish. FailFast: also cancel them. Continue: run all and continue the plan. Default: the plan's.",
      ),
  })
  .describe('A step of the plan: one or more workflows.');
/** A stage (bcs-drplan-controller: Stage). */
export type Stage = z.infer<typeof stageSchema>;

export const planSpecSchema = z
  .object({
    description: z.string().max(4096).optional().describe('What the plan is for.'),
    stages: z.array(stageSchema).min(1).max(200).describe('Stages of the plan.'),
    globalParams: z.array(parameterSchema).max(1000).optional().describe('Parameters for all workflows.'),
    failurePolicy: z
      .enum(['Stop', 'Continue'])
      .optional()
      // Defaults are set only outside lists, because GitOps tools report a defaulted field in a list item as drift.
      .meta({ default: 'Stop' })
      .describe('Stop (default): no further stage starts after a failed one. Continue: later stages run.'),
    onFailure: z
      .enum(['Stop', 'Pause', 'Rollback'])
      .optional()
      .describe('What to do when a failure stops the plan: Stop (default), Pause for a user, or Rollback.'),
    steering: steeringSchema.optional(),
    drill: drillSchema.optional(),
    maxConcurrentStages: z.int().min(1).optional().describe('Maximum concurrent stages (default 1).'),
    serviceAccountName: z
      .string()
      .max(253)
      .optional()
      .describe("ServiceAccount, in the plan's namespace, that the actions act as."),
    reversedBy: z
      .array(z.string().min(1).max(253))
      .max(20)
      .optional()
      .describe(
        'Plans in this namespace that are the way back. When one succeeds, the earlier runs of this plan end without an undo, and it is Ready again.',
      ),
    writesFollowTakeover: z
      .boolean()
      .optional()
      .describe(
        'Actions without a target are meant for whichever cluster Drover runs in, so they need no consent after a takeover (default false).',
      ),
    readiness: readinessSpecSchema.optional(),
    objectives: objectivesSpecSchema.optional(),
    notifications: notificationsSchema.optional(),
    report: reportSettingsSchema.optional(),
    historyLimit: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Number of finished executions to keep, and as many drills. Older ones are deleted unless still needed (default: the bridge's setting, which keeps all).",
      ),
    ttlSecondsAfterFinished: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Seconds until a finished execution is deleted, unless it is still needed. An execution can override this (default: the bridge's setting, which keeps all).",
      ),
  })
  .describe('A disaster-recovery plan.');
/** Spec of a DRPlan. */
export type DRPlanSpec = z.infer<typeof planSpecSchema>;

export const executionRecordSchema = z
  .object({
    name: z.string().describe('Name of the execution.'),
    namespace: z.string().optional().describe('Namespace of the execution.'),
    uid: z.string().optional().describe('UID of the execution; one entry per UID.'),
    operationType: z.string().describe('Execute or Revert.'),
    mode: z.string().optional().describe('Execute: its mode, if set.'),
    phase: z.string().describe('Pending, Running, Succeeded, Failed or Cancelled.'),
    startTime: time('When it started.'),
    completionTime: time('When it ended.'),
    temporal: z
      .object({
        clusterId: z.string().optional().describe('ID of the Temporal cluster.'),
        namespaceId: z.string().optional().describe('ID of the Temporal namespace.'),
      })
      .optional()
      .describe('Where it was started in Temporal; outlives the execution.'),
    ...measuredRecordFields,
    revertOf: z.string().optional().describe('Revert: UID of the execution that it undoes.'),
    preemptedBy: z
      .object({ name: z.string().describe('Its name.'), uid: z.string().describe('Its UID.') })
      .optional()
      .describe('The execution that took the plan from this one.'),
  })
  .describe('One execution of the plan.');
/** An entry in a plan's history (bcs-drplan-controller: ExecutionRecord, plus `uid`, `mode` and `revertOf`). */
export type ExecutionRecord = z.infer<typeof executionRecordSchema>;

const drillRecordSchema = executionRecordSchema
  .extend(drillRecordFields)
  .describe('One fenced drill of the plan, or the revert of its leftovers.');
/** An entry in a plan's history of fenced drills. */
export type DrillRecord = z.infer<typeof drillRecordSchema>;

/** Maximum number of entries in a plan's history (S5.23). */
export const MAX_HISTORY = 10;

export const planStatusSchema = z
  .object({
    phase: z.string().optional().describe('Ready, Executed or Invalid.'),
    conditions: conditionsSchema.optional(),
    lastExecutionTime: time('End of the last successful operation.'),
    lastExecutionRef: z
      .string()
      .optional()
      .describe('Name of the execution of the last successful operation.'),
    executedBy: objectReferenceSchema
      .optional()
      .describe('The latest successful Execute. Reverting it makes the plan Ready again.'),
    reversalBegunBy: z
      .string()
      .optional()
      .describe(
        'A failback that has not succeeded, but may have had an effect. An Emergency run then needs no rerun.',
      ),
    currentExecution: objectReferenceSchema
      .optional()
      .describe('The running execution, which locks the plan.'),
    oppositeRuns: z
      .array(
        z
          .object({
            name: z.string().describe('Name of the execution.'),
            uid: z.string().describe('UID of the execution.'),
            plan: z.string().describe('The plan that it runs.'),
          })
          .describe('An execution of a plan for the other direction.'),
      )
      .max(1000)
      .optional()
      .describe(
        'Executions of plans that reversedBy links to this one. Each locks this plan too, until it ends.',
      ),
    lastProcessedTrigger: z.string().optional().describe('Deprecated, never written.'),
    executionHistory: z
      .array(executionRecordSchema)
      .max(MAX_HISTORY)
      .optional()
      .describe('Recent executions, newest first. Entries outlive the executions.'),
    ...attemptStatusFields,
    currentDrill: objectReferenceSchema
      .optional()
      .describe('The running fenced drill. Other executions do not wait for it; they cancel it.'),
    drillHistory: z
      .array(drillRecordSchema)
      .max(MAX_HISTORY)
      .optional()
      .describe('Recent fenced drills, newest first. Entries outlive the executions.'),
    observedGeneration: z.int().optional().describe('Generation of the spec that was checked.'),
    readiness: readinessStatusSchema.optional(),
    effectsCheck: effectsCheckSchema.optional(),
  })
  .describe('State of the plan.');
/** Status of a DRPlan. */
export type DRPlanStatus = z.infer<typeof planStatusSchema>;

/** A DRPlan object. */
export type DRPlan = KubernetesObject<DRPlanSpec, DRPlanStatus>;
