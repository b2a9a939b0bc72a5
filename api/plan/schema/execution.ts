import { z } from 'zod';
import type { ActionDescriptor } from '../actions/descriptor.js';
import { descriptorOf, filterActionTypes } from '../actions/table.js';
import type { ACTIONS, ActionType } from '../actions/table.js';
import { MODES } from '../order/hooks.js';
import { cel, conditionsSchema, objectReferenceSchema, PRESERVE, time } from '../../core/schema.js';
import { parameterSchema } from './common.js';
import { continuationStatusFields, MAX_EARLIER_PARTS } from './continuation.js';
import { proposalSpecSchema, proposalStatusSchema } from './proposal.js';
import { objectivesStatusSchema } from './objectives.js';
import { assumeDownSchema, MAX_UNCONFIRMED_STOPS, outageStatusFields, unreachableSchema } from './outage.js';
import { preflightReportSchema } from './preflight.js';
import type { KubernetesObject } from '../../core/schema.js';
import { drillStatusFields } from './drill.js';
import { paramOverrideSchema, steeringStatusFields } from './steering.js';
import { undoConflictSchema } from './undo-conflict.js';
import { approvalStateSchema } from '../actions/approval.js';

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
        'Install, Upgrade, Delete (removes what the plan writes) or Rollback. Selects which hooks run, and is available to conditions and placeholders as mode. If unset, comparisons on mode are true. A Revert uses Rollback.',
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
    requireFence: z
      .boolean()
      .optional()
      .describe('Drill: never start unless the plan has spec.drill, which fences it (default false).'),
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
    undoUnknown: z
      .boolean()
      .optional()
      .describe('Revert: also undo the actions that a restored or lost run may have taken.'),
    skipActions: actionListField('Actions that a Revert does not undo, or that a continuation leaves out'),
    repeatActions: actionListField('Continuation: actions that run although they may have taken effect'),
    overwriteActions: actionListField(
      'Revert: actions whose prior values are restored even if they have changed since',
    ),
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

const priorRefSchema = z
  .object({
    name: z.string().describe('Name of the Secret. Empty in a shrunk status, where it is derived.'),
    key: z.string().describe('Key in the Secret.'),
    digest: z.string().describe('SHA-256 of the content.'),
  })
  .describe('Where the state before the action is stored.');

/**
 * Collects the type-specific outputs. Callers keep the established CRD order: object references first, outputs of step
 * types last.
 */
const typeSpecificOutputs = (predicate: (descriptor: ActionDescriptor) => boolean): TypeSpecificOutputs =>
  Object.assign(
    {},
    ...filterActionTypes(predicate).map((type) => descriptorOf(type).outputs),
  ) as TypeSpecificOutputs;
type OutputsOf<D> = D extends { outputs: infer Outputs } ? Outputs : never;
type EachOutputs = OutputsOf<(typeof ACTIONS)[ActionType]>;
type NameIn<Outputs> = Outputs extends unknown ? keyof Outputs : never;
type TypeSpecificOutputs = {
  [Name in NameIn<EachOutputs>]: Extract<EachOutputs, Record<Name, unknown>>[Name];
};
const isStep = ({ traits }: ActionDescriptor): boolean => traits?.isStep === true;

export const actionOutputsSchema = z
  .object({
    ...typeSpecificOutputs(({ creates }) => creates === true),
    ...typeSpecificOutputs((descriptor) => descriptor.creates !== true && !isStep(descriptor)),
    created: z
      .array(objectReferenceSchema)
      .max(256)
      .optional()
      .describe('Objects that did not exist before; a revert deletes only these.'),
    stopUnconfirmed: z
      .array(z.string())
      .max(MAX_UNCONFIRMED_STOPS)
      .optional()
      .describe(
        'Member clusters (namespace/name) and pods (`pod namespace/name on node`) where deleted workloads may still be running.',
      ),
    ...typeSpecificOutputs(isStep),
    secretOutputsIn: z.string().optional().describe('Name of the Secret that has the secret outputs.'),
    priorRef: priorRefSchema.optional(),
    conflict: undoConflictSchema.optional(),
    values: z
      .looseObject({})
      .optional()
      .meta(PRESERVE)
      .describe('The outputs that the action declares, by name.'),
    keptValues: z
      .array(z.string())
      .max(20)
      .optional()
      .describe(
        'Names of the values that an undo or a later stage may read. They are never omitted to shrink the status.',
      ),
  })
  .describe('Outputs of an action.');
/**
 * Outputs of an action (bcs-drplan-controller: ActionOutputs, plus `resourceRefs`, `created`, `stopUnconfirmed` and
 * `priorRef`).
 */
export type ActionOutputs = z.infer<typeof actionOutputsSchema>;

const itemTimes = {
  startTime: time('When it started.'),
  completionTime: time('When it ended.'),
};

const attemptState = {
  phase: z.string().describe('Pending, Running, Succeeded, Failed or Skipped.'),
  ...itemTimes,
  retryCount: z.int().optional().describe('Retries so far.'),
  reason: z.string().optional().describe('Stable CamelCase reason of a failure or a skip.'),
  message: z.string().optional().describe('Human-readable details.'),
  round: z.int().optional().describe('Round of the idempotency key that the outcome belongs to.'),
};

export const clusterActionStatusSchema = z
  .object({
    cluster: z.string().describe('Namespace and name of the ManagedCluster.'),
    clusterID: z.string().describe("The ManagedCluster's spec.clusterId."),
    ...attemptState,
    effect: z.enum(['Done', 'None', 'Unknown']).optional().describe('Whether there was an effect.'),
    subscription: z.string().optional().describe('Name of the Subscription that was written.'),
    priorRef: priorRefSchema.optional(),
  })
  .describe('State of an action in one cluster.');
/**
 * State of an action in one cluster (bcs-drplan-controller: ClusterActionStatus, which has only the first six fields).
 */
export type ClusterActionStatus = z.infer<typeof clusterActionStatusSchema>;

const earlierAttemptSchema = z
  .object({
    number: z.int().describe('Counts from 1.'),
    ...itemTimes,
    reason: attemptState.reason,
    message: attemptState.message,
    effect: clusterActionStatusSchema.shape.effect,
    answers: approvalStateSchema.shape.answers.optional().describe('Approval: the answers.'),
    continued: z.boolean().optional().describe('Plan: the retry continued the nested execution.'),
  })
  .describe('A failed attempt.');

export const actionStatusSchema = z
  .object({
    name: z.string().describe('Name of the action.'),
    type: z.string().optional().describe('Type of the action.'),
    hookType: z.string().optional().describe('Hook type of the action.'),
    ...attemptState,
    effect: z
      .enum(['Done', 'None', 'Unknown'])
      .optional()
      .describe('Whether the action took effect. A revert undoes Unknown, never None.'),
    order: z.int().optional().describe('Completion order of the action within its stage.'),
    overrides: z
      .int()
      .optional()
      .describe("How many of the workflow's paramOverrides applied to the action."),
    passed: z
      .looseObject({})
      .optional()
      .meta(PRESERVE)
      .describe('The outputs of earlier stages that it ran with, if their sources may have others now.'),
    carriedOver: z.string().optional().describe('The earlier execution of the chain that has this result.'),
    ranIn: z
      .string()
      .optional()
      .describe('The ID of the cluster that has its objects, if Drover has moved from there.'),
    leftIn: z
      .array(z.string())
      .max(MAX_EARLIER_PARTS)
      .optional()
      .describe('The clusters that still have its objects from before it was repeated in another.'),
    unobserved: z.boolean().optional().describe('It may have run after the last known status.'),
    earlierAttempts: z
      .array(earlierAttemptSchema)
      .max(250)
      .optional()
      .describe("The attempts before users' retries."),
    unreachable: unreachableSchema.optional(),
    outputs: actionOutputsSchema.optional(),
    clusterStatuses: z
      .array(clusterActionStatusSchema)
      .max(256)
      .optional()
      .describe('PerCluster: state of the action in each cluster.'),
  })
  .describe('State of an action.');
/** State of an action (bcs-drplan-controller: ActionStatus). */
export type ActionStatus = z.infer<typeof actionStatusSchema>;

export const workflowExecutionStatusSchema = z
  .object({
    workflowRef: z
      .object({
        name: z.string().describe('Name of the DRWorkflow.'),
        namespace: z.string().optional().describe('Namespace of the DRWorkflow.'),
      })
      .describe('The workflow that runs.'),
    item: z.string().optional().describe('With forEach: the item of this copy.'),
    phase: z.string().describe('Pending, Running, Succeeded, Failed or Skipped.'),
    ...itemTimes,
    duration: z.string().optional().describe('Time from start to end.'),
    progress: z.string().optional().describe('Progress, such as "2/5 actions completed".'),
    currentAction: z.string().optional().describe('The running action.'),
    reason: z.string().optional().describe('Stable CamelCase reason of a failure or a skip.'),
    message: z.string().optional().describe('Human-readable details.'),
    actionStatuses: z.array(actionStatusSchema).max(2000).optional().describe('State of each action.'),
    paramOverrides: z
      .array(paramOverrideSchema)
      .max(250)
      .optional()
      .describe('The parameters that retries changed, oldest first.'),
  })
  .describe('State of one use of a workflow.');
/** State of a workflow (bcs-drplan-controller: WorkflowExecutionStatus). */
export type WorkflowExecutionStatus = z.infer<typeof workflowExecutionStatusSchema>;

export const stageStatusSchema = z
  .object({
    name: z.string().describe('Name of the stage.'),
    phase: z.string().describe('Pending, Running, Succeeded, Failed or Skipped.'),
    parallel: z.boolean().optional().describe('Whether the workflows run in parallel.'),
    dependsOn: z.array(z.string()).max(200).optional().describe('Stages that must finish first.'),
    finally: z.boolean().optional().describe('Whether the stage runs last, however the others end.'),
    runPhase: z.string().optional().describe('With finally: how the other stages ended.'),
    ...itemTimes,
    duration: z.string().optional().describe('Time from start to end.'),
    reason: z.string().optional().describe('Stable CamelCase reason of a failure or a skip.'),
    message: z.string().optional().describe('Human-readable details.'),
    order: z.int().optional().describe('Completion order of the stage. A revert undoes the highest first.'),
    sequence: z.int().optional().describe('Sequence number; older updates are dropped.'),
    workflowExecutions: z
      .array(workflowExecutionStatusSchema)
      .max(2000)
      .optional()
      .describe('State of each workflow.'),
  })
  .describe('State of a stage.');
/** State of a stage (bcs-drplan-controller: StageStatus). */
export type StageStatus = z.infer<typeof stageStatusSchema>;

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
