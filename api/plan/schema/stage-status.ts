/** The status of a stage, and of the workflows and actions in it. */
import { z } from 'zod';
import type { ActionDescriptor } from '../actions/descriptor.js';
import { descriptorOf, filterActionTypes } from '../actions/table.js';
import type { ACTIONS, ActionType } from '../actions/table.js';
import { objectReferenceSchema, PRESERVE, time } from '../../core/schema.js';
import { riskListField } from './consent.js';
import { MAX_EARLIER_PARTS } from './continuation.js';
import { MAX_UNCONFIRMED_STOPS, unreachableSchema } from './outage.js';
import { paramOverrideSchema } from './steering.js';
import { undoConflictSchema } from './undo-conflict.js';
import { approvalStateSchema } from '../actions/approval.js';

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
    secretOutputsIn: z
      .string()
      .optional()
      .describe('Name of the Secret that has the secret outputs, and what later steps read of a response.'),
    priorRef: priorRefSchema.optional(),
    conflict: undoConflictSchema.optional(),
    unaccepted: riskListField('The entries of accept for what the step has refused, kept or left out.'),
    values: z
      .looseObject({})
      .optional()
      .meta(PRESERVE)
      .describe(
        'The outputs that the action declares, by name. Those of an HTTP action need sensitive: false.',
      ),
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
    succeeded: z.boolean().optional().describe('It succeeded, and a user repeated it.'),
  })
  .describe('An attempt that failed or was repeated.');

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
    unanswered: z.boolean().optional().describe('Its tolerated failure was a timeout or a silent target.'),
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
