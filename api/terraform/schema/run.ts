import { MAX_DECLARED_VARIABLES } from '../bounds.js';
import { z } from 'zod';
import { cel, conditionsSchema, time, waitsSchema } from '../../core/schema.js';
import type { KubernetesObject } from '../../core/schema.js';
import { RUN_STAGES } from '../run-stages.js';
import { configurationSchema, objectName, TASK_STAGES, variableSchema } from './common.js';
import { logLevelField } from './engine-options.js';
import { reviewStatusFields } from './review.js';
import { inDoubtSchema } from './workspace.js';
import { commitStatusSchema, revisionSchema, runVcsStatusSchema } from './vcs.js';
import { runKeptVariablesField } from './kept-variables.js';

/** Phases of a run (T4.1). */
export const RUN_PHASES = [
  'pending',
  'running',
  'apply_pending',
  'success',
  'planned_and_finished',
  'applied',
  'failed',
  'cancelled',
  'apply_unknown',
] as const;
/** One of {@link RUN_PHASES}. */
export type RunPhase = (typeof RUN_PHASES)[number];

/** The statuses of a task (T10.6). */
export const TASK_STATUSES = [
  'pending',
  'running',
  'passed',
  'failed',
  'error',
  'timeout',
  'skipped',
  'overridden',
  'unreachable',
  'cancelled',
] as const;

/** A run has 14 stages, and a plan that is retried repeats three of them. */
export const MAX_STAGE_HISTORY = 50;

/** The maximum size of the outputs in a status, including their names. */
export const MAX_OUTPUT_BYTES = 1024;

const addresses = (text: string) =>
  z
    .array(
      z
        .string()
        .regex(/^[^\s-]\S*( \S+)*$/, 'must be the address of a resource or module')
        .max(4096),
    )
    .max(100)
    .optional()
    .describe(text);

export const runSpecSchema = z
  .object({
    workspaceRef: z
      .object({ name: objectName('Name of the Workspace, in the same namespace.') })
      .describe('The workspace to run.'),
    type: z
      .enum(['plan_only', 'plan_and_apply', 'drift_check', 'plan'])
      .optional()
      .meta({ default: 'plan_and_apply' })
      .describe(
        'plan_and_apply (default); plan_only changes nothing; drift_check compares the real infrastructure with the state; plan is an alias for plan_only.',
      ),
    targets: addresses('Limits the run to these resources and their dependencies.'),
    replace: addresses('Resources to destroy and re-create.'),
    isDestroy: z.boolean().optional().describe('Whether to destroy all resources (default false).'),
    refreshOnly: z
      .boolean()
      .optional()
      .describe(
        'Whether to update only the state to match the real infrastructure, which accepts drift (default false).',
      ),
    logLevel: logLevelField(
      "Overrides the workspace's logLevel. Requires permission to update the workspace.",
    ),
    variables: z
      .array(variableSchema)
      .max(500)
      .optional()
      .describe('Variables for this run. They override workspace variables with the same key and type.'),
    configuration: configurationSchema
      .optional()
      .describe("A configuration to use instead of the workspace's. Only for plan-only runs."),
    reconcile: z
      .boolean()
      .optional()
      .describe(
        'Whether the run determines what an apply with an unknown outcome left behind (default false).',
      ),
    autoApply: z
      .boolean()
      .optional()
      .describe('Set to false to require approval for this run even if the workspace applies automatically.'),
    vcs: revisionSchema.optional(),
    description: z.string().max(1000).optional().describe('Purpose of the run.'),
    startDeadlineSeconds: z
      .int()
      .min(1)
      .max(604_800)
      .optional()
      .describe(
        "Seconds after creation within which the run's workflow must start (default 900); after that, it never starts. Time in the queue does not count.",
      ),
    requestedAt: z
      .string()
      .max(64)
      .optional()
      .describe(
        'When this run was requested, in RFC 3339 format. The run starts only within startDeadlineSeconds of this time. Required if a GitOps tool manages the run.',
      ),
  })
  .meta(
    cel(
      { rule: 'self == oldSelf', message: 'the spec of a run cannot be changed; create a new run' },
      {
        rule: '!has(self.vcs) || !has(self.configuration)',
        message: 'vcs and configuration are mutually exclusive',
      },
      {
        rule: "!has(self.vcs) || !has(self.vcs.pullRequest) || (has(self.type) && self.type in ['plan_only', 'plan'])",
        message: 'vcs.pullRequest is only for type plan_only: merge the pull request to apply it',
      },
      {
        rule: "!has(self.configuration) || (has(self.type) && self.type in ['plan_only', 'plan'])",
        message:
          "configuration is only for type plan_only: an apply always uses the workspace's configuration",
      },
      {
        rule: "!has(self.isDestroy) || !self.isDestroy || !has(self.type) || self.type != 'drift_check'",
        message: 'isDestroy cannot be used with type drift_check',
      },
      {
        rule: "!has(self.reconcile) || !self.reconcile || !has(self.type) || self.type == 'plan_and_apply'",
        message: 'reconcile requires type plan_and_apply',
      },
      {
        rule: "!has(self.refreshOnly) || !self.refreshOnly || !(has(self.replace) || (has(self.isDestroy) && self.isDestroy) || (has(self.reconcile) && self.reconcile) || (has(self.type) && self.type == 'drift_check'))",
        message: 'refreshOnly cannot be used with replace, isDestroy, reconcile or type drift_check',
      },
      {
        rule: '!has(self.autoApply) || !self.autoApply',
        message: 'autoApply can only be false here: only the workspace can enable automatic applies',
      },
    ),
  )
  .describe('One run of a workspace.');
export type TerraformRunSpec = z.infer<typeof runSpecSchema>;

/** The length of `namespace/name`. */
const MAX_QUALIFIED_NAME = 63 + 1 + 253;

const qualifiedName = (kind: string) =>
  z.string().max(MAX_QUALIFIED_NAME).describe(`Name of the ${kind}, or its namespace/name.`);

const taskResultSchema = z.object({
  name: qualifiedName('RunTask'),
  stage: z.enum(TASK_STAGES).describe('Stage at which the task was called.'),
  enforcementLevel: z.enum(['advisory', 'mandatory']).describe('Whether a failure blocks the run.'),
  status: z.enum(TASK_STATUSES).describe('Status of the task.'),
  message: z.string().max(1000).optional().describe('Message that the task reported.'),
  url: z.string().max(2048).optional().describe('URL with more details.'),
  startedAt: time('When the task was called.'),
  completedAt: time('When the result was received.'),
  overrideBy: z.string().max(512).optional().describe('User who overrode the result.'),
  overrideAt: time('When the result was overridden.'),
});

const resourceSchema = z.object({
  resourceAddress: z.string().max(4096).describe('Address of the resource.'),
  resourceId: z
    .string()
    .max(256)
    .optional()
    .describe("The provider's ID of the resource, once the apply has ended."),
  action: z.enum(['create', 'update', 'delete', 'replace']).describe('Planned action.'),
  applyStatus: z
    .enum(['pending', 'applying', 'completed', 'failed', 'unknown'])
    .describe('Progress of the action.'),
});

const triggerSchema = z.object({
  name: qualifiedName('RunTrigger'),
  target: z.string().max(MAX_QUALIFIED_NAME).describe('Workspace in which a run is started.'),
  status: z
    .enum(['pending', 'held', 'triggered', 'skipped', 'failed'])
    .describe('Outcome of the trigger. It is held while a later action of a DR plan may apply its target.'),
  targetRun: z.string().max(253).optional().describe('Name of the triggered run.'),
  temporarilyDisabled: z.boolean().optional().describe('Whether a user disabled the trigger for this run.'),
  disabledBy: z.string().max(512).optional().describe('User who disabled the trigger.'),
  disabledAt: time('When the trigger was disabled.'),
  errorMessage: z.string().max(1000).optional().describe('Why the trigger is held, failed or was skipped.'),
});

const deliverySchema = z.object({
  name: qualifiedName('NotificationTarget'),
  event: z.string().max(64).describe('Event that was sent.'),
  status: z.enum(['pending', 'sending', 'success', 'failed']).describe('Status of the delivery.'),
  responseStatusCode: z.int().optional().describe('HTTP status code of the response.'),
  errorMessage: z.string().max(1000).optional().describe('Why the delivery failed.'),
  retryCount: z.int().min(0).optional().describe('Number of retries after the first attempt.'),
  completedAt: time('When the delivery ended.'),
});

const answerSchema = z.object({
  user: z.string().max(512).describe('User who approved or rejected the plan.'),
  at: time('When the decision was made.'),
  answer: z.enum(['approve', 'reject']).describe('The decision.'),
  comment: z.string().max(1000).optional().describe('Comment from the user.'),
});

export const runStatusSchema = z
  .object({
    phase: z.enum(RUN_PHASES).optional().describe('Phase of the run.'),
    stage: z.enum(RUN_STAGES).optional().describe('Current stage of the run.'),
    stageHistory: z
      .array(
        z.object({
          stage: z.enum(RUN_STAGES).describe('The stage that the run entered.'),
          startTime: z.iso.datetime({ offset: true }).describe('When the status first showed it.'),
        }),
      )
      .max(MAX_STAGE_HISTORY)
      .optional()
      .describe(
        `The last ${MAX_STAGE_HISTORY} changes of stage, oldest first. A stage that ends between two status updates is missing.`,
      ),
    reason: z.string().max(128).optional().describe('Machine-readable reason for the final phase.'),
    message: z.string().max(4096).optional().describe('Human-readable status message.'),
    partial: z
      .boolean()
      .optional()
      .describe('Whether a failed apply made some changes. Its state was saved.'),
    changesAdd: z.int().min(0).optional().describe('Resources to create.'),
    changesChange: z.int().min(0).optional().describe('Resources to change.'),
    changesDestroy: z.int().min(0).optional().describe('Resources to destroy.'),
    ...reviewStatusFields,
    planDigest: z
      .string()
      .max(64)
      .optional()
      .describe('Digest of the plan and all of its inputs. An approval must specify it.'),
    answers: z
      .array(answerSchema)
      .max(50)
      .optional()
      .describe('Approvals and rejections that were accepted.'),
    acknowledge: z
      .array(
        z.object({
          word: z.string().max(64).describe('Keyword to acknowledge, such as WorkspaceChanged.'),
          why: z.string().max(1000).describe('The warning that the keyword acknowledges.'),
        }),
      )
      .max(10)
      .optional()
      .describe('Warnings that an approval of the plan must acknowledge.'),
    approveBy: time('When the run is cancelled unless it is approved or rejected.'),
    resources: z
      .array(resourceSchema)
      .max(200)
      .optional()
      .describe('Resources that the plan changes, at most 200, with destroys and replacements first.'),
    resourcesLeftOut: z
      .int()
      .min(0)
      .optional()
      .describe('Number of changes that are not listed in resources.'),
    unacceptedDestroys: z
      .array(z.string().max(4096))
      .max(200)
      .optional()
      .describe('For the run of a DR plan: resources that it has no consent to destroy, at most 200.'),
    taskResults: z.array(taskResultSchema).max(50).optional().describe('Results of run tasks, at most 50.'),
    triggers: z
      .array(triggerSchema)
      .max(100)
      .optional()
      .describe('Triggers that start follow-up runs, at most 100.'),
    notifications: z
      .array(deliverySchema)
      .max(10)
      .optional()
      .describe('The last ten notification deliveries.'),
    outputs: z
      .record(z.string(), z.string())
      .optional()
      .describe('Non-sensitive outputs, as JSON. At most 1 KiB in total.'),
    inDoubt: z
      .array(inDoubtSchema)
      .max(200)
      .optional()
      .describe('Resources that may or may not exist after apply_unknown.'),
    keptVariables: runKeptVariablesField,
    warnings: z
      .array(
        z.object({
          reason: z
            .enum(['UndeclaredVariable', 'LastAppliedConfiguration', 'DestroysResource'])
            .describe('Kind of the warning.'),
          message: z.string().max(1000).describe('What happened, and what to do.'),
          variables: z
            .array(z.string().max(253))
            .max(MAX_DECLARED_VARIABLES)
            .optional()
            .describe('The undeclared variables that may stand for a declared one.'),
        }),
      )
      .max(10)
      .optional()
      .describe("Warnings about the run's inputs and its plan."),
    lastKill: z
      .object({
        request: z.string().max(253).describe('ID of the request.'),
        refusal: z.string().max(1000).optional().describe('Why it was refused. Absent if it was accepted.'),
      })
      .optional()
      .describe('Result of the last request to kill the engine.'),
    host: z.string().max(253).optional().describe('Host or Job that runs or ran the engine.'),
    engineVersion: z.string().max(64).optional().describe('Version of the engine that created the plan.'),
    vcs: runVcsStatusSchema.optional(),
    commitStatus: commitStatusSchema.optional(),
    requester: z.string().max(512).optional().describe('User who requested the run.'),
    startTime: time('When the run started.'),
    completionTime: time('When the run ended.'),
    mirrored: z
      .object({
        runId: z.string().max(64).describe('Temporal run ID of the workflow.'),
        sequence: z.int().describe('Sequence number of its latest update.'),
      })
      .optional()
      .describe('The latest workflow update that this status reflects.'),
    observedGeneration: z.int().optional().describe('Generation of the spec that this status reflects.'),
    waits: waitsSchema,
    conditions: conditionsSchema.optional(),
    temporal: z
      .object({
        workflowId: z.string().max(1000).describe('Temporal workflow ID.'),
        runId: z.string().max(64).describe('Temporal run ID of the first execution.'),
        namespaceId: z.string().max(64).optional().describe('ID of the Temporal namespace.'),
        clusterId: z.string().max(64).optional().describe('ID of the Temporal cluster.'),
      })
      .optional()
      .describe("The run's Temporal workflow."),
  })
  .describe('Observed state of the run.');
export type TerraformRunStatus = z.infer<typeof runStatusSchema>;

export type TerraformRun = KubernetesObject<TerraformRunSpec, TerraformRunStatus>;
