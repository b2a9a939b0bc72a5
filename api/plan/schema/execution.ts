import { z } from 'zod';
import { MODES } from '../order/hooks.js';
import { cel, conditionsSchema, objectReferenceSchema, time } from '../../core/schema.js';
import { parameterSchema } from './common.js';
import { riskListField } from './consent.js';
import { continuationStatusFields } from './continuation.js';
import { proposalSpecSchema, proposalStatusSchema } from './proposal.js';
import { objectivesStatusSchema } from './objectives.js';
import { assumeDownSchema, outageStatusFields } from './outage.js';
import { preflightReportSchema } from './preflight.js';
import type { KubernetesObject } from '../../core/schema.js';
import { drillStatusFields } from './drill.js';
import { steeringStatusFields } from './steering.js';
import { stageStatusSchema } from './stage-status.js';
import { revertPreviewSchema } from './read-back.js';

const actionListField = (description: string) =>
  z
    .array(z.string().min(1).max(253))
    .max(100)
    .optional()
    .describe(`${description}. Each is an action's name, if unambiguous, or its position such as 0/1/2.`);

export const executionSpecSchema = z
  .object({
    planRef: z.string().min(1).max(253).describe('Name of the DRPlan, in the same namespace.'),
    operationType: z
      .enum(['Execute', 'Revert'])
      .describe('Execute runs the plan; Revert undoes an earlier execution.'),
    revertExecutionRef: z.string().max(253).optional().describe('Revert: name of the execution to undo.'),
    continueExecutionRef: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe('Execute: name of the failed or cancelled execution to continue.'),
    params: z
      .array(parameterSchema)
      .max(1000)
      .optional()
      .describe('Parameters of this run; they override all others.'),
    mode: z
      .enum(MODES)
      .optional()
      .describe(
        'Install, Upgrade, Delete (removes what the plan writes) or Rollback. Selects which hooks run, and is available to conditions and placeholders as mode. If unset, comparisons on mode are true, but an action that is only for Delete or Rollback never runs. A Revert uses Rollback.',
      ),
    runMode: z
      .enum(['Planned', 'Emergency', 'Drill', 'Preview'])
      .optional()
      .describe(
        'Kind of run (default Planned). Available in conditions as runMode. A Preview checks every action by dry run and changes nothing.',
      ),
    approval: proposalSpecSchema.optional(),
    previewOf: z
      .enum(['Planned', 'Emergency'])
      .optional()
      .describe('Preview: the run mode to check (default Planned).'),
    requireFence: z.boolean().optional().describe('Has no effect: every drill needs spec.drill in its plan.'),
    assumeDown: assumeDownSchema
      .optional()
      .describe('Preview of an Emergency run: hosts, kubeconfig Secrets and sites to treat as down.'),
    preempt: z
      .boolean()
      .optional()
      .describe('Emergency: take the plan from the run that holds it. Needs reason, and the verb override.'),
    rerun: z
      .enum(['Allowed'])
      .optional()
      .describe('Allowed: an executed plan may be executed again without a revert in between.'),
    startDeadlineSeconds: z
      .int()
      .min(1)
      .optional()
      .describe(
        'The run must start within this many seconds of creation (default 900), or it never starts. Admission rejects a new execution with more than 604800 (7 days).',
      ),
    requestedAt: z
      .string()
      .max(64)
      .optional()
      .describe(
        'When the run was requested (RFC 3339). It starts only within startDeadlineSeconds of this time, and not if the time is over five minutes in the future. Required for executions managed by GitOps, so that a hub rebuilt from Git does not repeat an old failover.',
      ),
    ttlSecondsAfterFinished: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Seconds after finishing until this execution is deleted, unless it is still needed (default: the plan's).",
      ),
    force: z
      .boolean()
      .optional()
      .describe(
        'Revert: undo the execution even if it is not the newest unreverted one. Continuation: go on although the run may have rolled back, or has run a finally stage.',
      ),
    inThisCluster: z
      .boolean()
      .optional()
      .describe(
        'Continuation after a takeover or a restore: the remaining actions without a target may write to this cluster.',
      ),
    allAttempts: z
      .boolean()
      .optional()
      .describe(
        'Revert: also undo the earlier attempts that the run has repeated (default true). With false, they stay in effect.',
      ),
    undoUnknown: z
      .boolean()
      .optional()
      .describe('Revert: also undo the actions that a restored or lost run may have taken.'),
    skipActions: actionListField('Actions that a Revert does not undo, or that a continuation leaves out'),
    repeatActions: actionListField(
      'Continuation: actions that run although they may have taken effect, or * for the owed stops',
    ),
    overwriteActions: actionListField(
      'Revert: actions whose prior values are restored even if they have changed since',
    ),
    accept: riskListField('Risks that this run may take, such as DeletesData:shop/data-db-0.'),
    reason: z.string().max(1024).optional().describe('Why the execution was requested, for the record.'),
  })
  .meta(
    cel(
      { rule: 'self == oldSelf', message: 'spec of an execution cannot be changed; create a new execution' },
      {
        rule: "self.operationType != 'Revert' || (has(self.revertExecutionRef) && size(self.revertExecutionRef) > 0)",
        message:
          'spec.revertExecutionRef is required when operationType is Revert; name the execution to undo',
      },
    ),
  )
  .describe('One run of a plan, or the revert of one.');
/** Spec of a DRPlanExecution. */
export type DRPlanExecutionSpec = z.infer<typeof executionSpecSchema>;

const counter = (text: string) => z.int().min(0).describe(text);

export const executionSummarySchema = z
  .object({
    totalStages: counter('Total stages.'),
    completedStages: counter('Stages that succeeded.'),
    runningStages: counter('Running stages.'),
    pendingStages: counter('Pending stages.'),
    failedStages: counter('Stages that failed.'),
    skippedStages: counter('Stages that were skipped.'),
    totalWorkflows: counter('Total workflows.'),
    completedWorkflows: counter('Workflows that succeeded.'),
    runningWorkflows: counter('Running workflows.'),
    pendingWorkflows: counter('Pending workflows.'),
    failedWorkflows: counter('Workflows that failed.'),
    skippedWorkflows: counter('Workflows that were skipped.'),
    progress: z.string().optional().describe('Finished and total actions, such as "3/7".'),
  })
  .describe('Counters. Total is the sum of the others.');
/** Counters of an execution (bcs-drplan-controller: ExecutionSummary, plus `skipped…` and `progress`). */
export type ExecutionSummary = z.infer<typeof executionSummarySchema>;

export const executionStatusSchema = z
  .object({
    phase: z.string().optional().describe('Pending, Running, Succeeded, Failed or Cancelled.'),
    startTime: time('When the run started.'),
    completionTime: time('When the run ended.'),
    duration: z.string().optional().describe('Time from start to end.'),
    stageStatuses: z.array(stageStatusSchema).max(200).optional().describe('State of each stage.'),
    summary: executionSummarySchema.optional(),
    objectives: objectivesStatusSchema.optional(),
    preflight: preflightReportSchema.optional(),
    unaccepted: riskListField('The entries that spec.accept lacks for what was refused or left out.'),
    reason: z.string().optional().describe('Stable CamelCase reason for the result.'),
    message: z.string().optional().describe('Human-readable details.'),
    conditions: conditionsSchema.optional(),
    observedGeneration: z.int().optional().describe('Generation of the spec that was read.'),
    sequence: z.int().optional().describe('Sequence number of the whole status; older updates are dropped.'),
    temporal: z
      .object({
        workflowId: z.string().describe('Temporal workflow ID.'),
        runId: z.string().optional().describe('Temporal run ID.'),
        sealKey: z.string().optional().describe('ID of the key that seals the run.'),
        revision: z.int().optional().describe('Revision of the release that started the run: 5 for 0.5.'),
        clusterId: z.string().optional().describe("ID of the run's Temporal cluster."),
        namespaceId: z.string().optional().describe("ID of the run's Temporal namespace."),
        namespace: z.string().optional().describe('Name of the Temporal namespace.'),
      })
      .optional()
      .describe('Location of the run in Temporal.'),
    snapshotRef: z
      .object({
        name: z.string().describe('Name of the ControllerRevision.'),
        digest: z.string().describe('SHA-256 of the snapshot.'),
      })
      .optional()
      .describe('Snapshot of the plan, workflows and parameters taken at the start.'),
    approval: proposalStatusSchema.optional(),
    omitted: z
      .string()
      .optional()
      .describe('What was omitted from stageStatuses to fit the size limit, and where to find it.'),
    revertedBy: objectReferenceSchema.optional().describe('The execution that reverted this one.'),
    undone: z
      .array(z.string())
      .max(2000)
      .optional()
      .describe('Actions that reverts have undone so far, as stage/workflow/action positions.'),
    undoneElsewhere: z
      .array(z.string())
      .max(2000)
      .optional()
      .describe('Those of them whose rollback has missed a pod that the action changed.'),
    unfinishedHooks: z
      .array(z.string())
      .max(2000)
      .optional()
      .describe('Rollback hooks that the next revert resumes, as positions.'),
    undoMayRun: z
      .boolean()
      .optional()
      .describe(
        'The rollback or the clean-up of a drill stopped at a command, or at a step that may still be running.',
      ),
    unreverted: z
      .array(z.string())
      .max(256)
      .optional()
      .describe('Revert: actions not undone, as stage/workflow/action.'),
    revertPreview: revertPreviewSchema.optional(),
    ...continuationStatusFields,
    ...steeringStatusFields,
    ...drillStatusFields,
    ...outageStatusFields,
    cancelRequest: z
      .object({
        requestedBy: z.string().optional().describe('Who requested it.'),
        verified: z.boolean().optional().describe('Whether admission authenticated that user.'),
        reason: z.string().optional().describe('The reason given.'),
        via: z
          .string()
          .optional()
          .describe('Annotation, Signal, CancelRequest, Delete, Preemption or DrillTimeout.'),
        time: time('Time of the request.'),
      })
      .optional()
      .describe('The request that cancelled the run.'),
  })
  .describe('State of the run, mirrored from Temporal. It may lag but is never wrong.');
/** Status of a DRPlanExecution. */
export type DRPlanExecutionStatus = z.infer<typeof executionStatusSchema>;

/** A DRPlanExecution object. */
export type DRPlanExecution = KubernetesObject<DRPlanExecutionSpec, DRPlanExecutionStatus>;
