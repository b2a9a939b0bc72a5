import { ANNOTATIONS } from '../core/group.js';
import { PLAN_VERBS } from './plan-verbs.js';
import type { Access, KindDescriptor, PrinterColumn } from '../core/kind-descriptor.js';
import { DR_KIND_NAMES, type DrKind } from './kind-names.js';
import { executionSpecSchema, executionStatusSchema } from './schema/execution.js';
import { planSpecSchema, planStatusSchema } from './schema/plan.js';
import { policySpecSchema } from './schema/policy.js';
import { workflowSpecSchema, workflowStatusSchema } from './schema/workflow.js';
import { REQUESTS_ANNOTATION, STEER_VERBS, steerAnnotation } from './steering/request.js';

const ready = (field: string): string => `.status.conditions[?(@.type=="Ready")].${field}`;
const AGE: PrinterColumn = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: 'Time since creation',
};

const REASON: PrinterColumn = {
  name: 'Reason',
  type: 'string',
  jsonPath: ready('reason'),
  description: 'Ready reason',
};
const MESSAGE: PrinterColumn = {
  name: 'Message',
  type: 'string',
  jsonPath: ready('message'),
  description: 'Ready message',
  priority: 1,
};

const READ = ['get', 'list', 'watch'] as const;
const READERS: readonly Access[] = (['bridge', 'view', 'operator', 'driller'] as const).map((role) => ({
  role,
  verbs: READ,
}));
const AUTHORS: Access = { role: 'edit', verbs: ['create', 'update', 'patch', 'delete', 'deletecollection'] };
const STATUS: Access = { role: 'bridge', part: 'status', verbs: ['patch'] };
const OWNER: Access = {
  role: 'bridge',
  verbs: ['create', 'patch', 'delete'],
  why: 'Writes the plans and workflows of DRApplications.',
};

export const DR_KINDS = [
  {
    ...DR_KIND_NAMES.DRWorkflow,
    description: 'A reusable list of disaster-recovery actions.',
    spec: workflowSpecSchema,
    status: workflowStatusSchema,
    columns: [
      { name: 'Phase', type: 'string', jsonPath: '.status.phase', description: 'Ready or Invalid' },
      REASON,
      AGE,
      MESSAGE,
    ],
    reviewed: true,
    access: [...READERS, AUTHORS, STATUS, OWNER],
    selectable: ['.status.phase'],
  },
  {
    ...DR_KIND_NAMES.DRPlan,
    description: 'A disaster-recovery plan: stages of workflows, with their order and parameters.',
    spec: planSpecSchema,
    status: planStatusSchema,
    columns: [
      { name: 'Phase', type: 'string', jsonPath: '.status.phase', description: 'Ready, Executed or Invalid' },
      REASON,
      {
        name: 'Running',
        type: 'string',
        jsonPath: '.status.currentExecution.name',
        description: 'Running execution',
      },
      {
        name: 'Last',
        type: 'string',
        jsonPath: '.status.lastExecutionRef',
        description: 'Last successful execution',
      },
      {
        name: 'Last-Time',
        type: 'date',
        jsonPath: '.status.lastExecutionTime',
        description: 'End of the last successful execution',
      },
      AGE,
      {
        name: 'Account',
        type: 'string',
        jsonPath: '.spec.serviceAccountName',
        description: 'ServiceAccount of the actions',
        priority: 1,
      },
      MESSAGE,
      {
        name: 'Recovery-Ready',
        type: 'string',
        jsonPath: '.status.conditions[?(@.type=="RecoveryReady")].status',
        description: 'Result of the readiness checks',
        priority: 1,
      },
      {
        name: 'Emergency-Ready',
        type: 'string',
        jsonPath: '.status.readiness.checks[?(@.name=="EmergencyReady")].status',
        description: 'Whether an Emergency run would work',
        priority: 1,
      },
      {
        name: 'Readiness',
        type: 'string',
        jsonPath: '.status.conditions[?(@.type=="RecoveryReady")].message',
        description: 'What the readiness checks have found',
        priority: 1,
      },
      {
        name: 'Newest-Operation',
        type: 'string',
        jsonPath: '.status.executionHistory[0].operationType',
        description: 'Operation of the newest execution',
        priority: 1,
      },
      {
        name: 'Newest-Phase',
        type: 'string',
        jsonPath: '.status.executionHistory[0].phase',
        description: 'Phase of the newest execution',
        priority: 1,
      },
      {
        name: 'Effects-Hold',
        type: 'string',
        jsonPath: '.status.conditions[?(@.type=="EffectsHold")].status',
        description: 'Whether the run in effect still holds',
        priority: 1,
      },
      {
        name: 'Effects',
        type: 'string',
        jsonPath: '.status.conditions[?(@.type=="EffectsHold")].message',
        description: 'What holds, and what is undone or owed',
        priority: 1,
      },
    ],
    reviewed: true,
    keptAnnotation: ANNOTATIONS.writtenFor,
    access: [
      ...READERS,
      AUTHORS,
      STATUS,
      OWNER,
      {
        role: 'bridge',
        verbs: ['patch'],
        why: 'Sets labels and annotations on plans and executions, and the finalizer on executions.',
      },
      ...(['edit', 'operator'] as const).map((role) => ({ role, verbs: PLAN_VERBS })),
      { role: 'driller', verbs: ['drill', 'cancel'] },
    ],
    selectable: ['.status.phase'],
  },
  {
    ...DR_KIND_NAMES.DRPlanExecution,
    description: 'One run of a DRPlan, or the revert of one.',
    spec: executionSpecSchema,
    status: executionStatusSchema,
    columns: [
      { name: 'Plan', type: 'string', jsonPath: '.spec.planRef', description: 'The plan' },
      {
        name: 'Operation',
        type: 'string',
        jsonPath: '.spec.operationType',
        description: 'Execute or Revert',
      },
      {
        name: 'Phase',
        type: 'string',
        jsonPath: '.status.phase',
        description: 'Pending, Running, Succeeded, Failed or Cancelled',
      },
      {
        name: 'Progress',
        type: 'string',
        jsonPath: '.status.summary.progress',
        description: 'Finished/total actions',
      },
      { name: 'Reason', type: 'string', jsonPath: '.status.reason', description: 'Reason for the result' },
      { name: 'Started', type: 'date', jsonPath: '.status.startTime', description: 'Start of the run' },
      { name: 'Duration', type: 'string', jsonPath: '.status.duration', description: 'Elapsed time' },
      AGE,
      {
        name: 'Target',
        type: 'string',
        jsonPath: '.spec.revertExecutionRef',
        description: 'Execution being undone',
        priority: 1,
      },
      {
        name: 'Reverted-By',
        type: 'string',
        jsonPath: '.status.revertedBy.name',
        description: 'Execution that undid this one',
        priority: 1,
      },
      {
        name: 'Workflow-ID',
        type: 'string',
        jsonPath: '.status.temporal.workflowId',
        description: 'Temporal workflow ID',
        priority: 1,
      },
      {
        name: 'Message',
        type: 'string',
        jsonPath: '.status.message',
        description: 'Status message',
        priority: 1,
      },
      {
        name: 'Run-Mode',
        type: 'string',
        jsonPath: '.spec.runMode',
        description: 'Planned, Emergency, Drill or Preview',
        priority: 1,
      },
      {
        name: 'Waiting',
        type: 'string',
        jsonPath: '.status.waitingFor',
        description: 'What the run waits for',
        priority: 1,
      },
      {
        name: 'Fully-Reverted',
        type: 'string',
        jsonPath: '.status.conditions[?(@.type=="FullyReverted")].status',
        description: 'Whether a revert undid everything',
        priority: 1,
      },
    ],
    reviewed: true,
    access: [
      ...READERS,
      AUTHORS,
      STATUS,
      {
        role: 'bridge',
        verbs: ['patch'],
        why: 'Sets labels and annotations on plans and executions, and the finalizer on executions.',
      },
      {
        role: 'bridge',
        verbs: ['create'],
        why: 'Creates executions for nested plans, owned by the parent execution.',
      },
      {
        role: 'bridge',
        verbs: ['delete'],
        why: 'Deletes finished executions according to historyLimit and ttlSecondsAfterFinished.',
      },
      { role: 'bridge', part: 'finalizers', verbs: ['update'] },
      ...(['operator', 'driller'] as const).map((role) => ({
        role,
        verbs: ['create', 'patch'],
        why: 'patch: sets the annotations that cancel or steer a run, or answer an approval.',
      })),
    ],
    stamps: {
      // An answer to an approval counts only after the webhook has stamped it, so approvals also fail closed.
      guarded: [
        ANNOTATIONS.requestedBy,
        ANNOTATIONS.requester,
        ANNOTATIONS.authorizedAs,
        ANNOTATIONS.cancelRequestedBy,
        ANNOTATIONS.cancelStamp,
        ANNOTATIONS.nestedIn,
        ANNOTATIONS.key,
        ANNOTATIONS.admission,
        ANNOTATIONS.stamp,
        ANNOTATIONS.approvals,
        ANNOTATIONS.approve,
        ANNOTATIONS.reject,
        REQUESTS_ANNOTATION,
        ...STEER_VERBS.map(steerAnnotation),
      ],
      cancel: ANNOTATIONS.cancel,
    },
    selectable: ['.spec.planRef', '.status.phase'],
  },
  {
    ...DR_KIND_NAMES.DRPolicy,
    description: 'Restricts what plans in given namespaces may do. Cluster-scoped.',
    spec: policySpecSchema,
    columns: [
      {
        name: 'Namespaces',
        type: 'string',
        jsonPath: '.spec.namespaces',
        description: 'Namespaces of plans',
      },
      { name: 'Allow', type: 'string', jsonPath: '.spec.allow', description: 'Allowed escalations' },
      AGE,
    ],
    reviewed: true,
    access: [
      { role: 'bridge', verbs: READ, why: 'Checks plans against policies.' },
      { role: 'worker', verbs: ['list'], why: 'Rechecks policies before each action.' },
      {
        role: 'view',
        verbs: READ,
        why: 'Useful only with cluster-wide view access. Only administrators may write policies.',
      },
    ],
    selectable: [],
  },
] as const satisfies readonly KindDescriptor[];

/** Returns the descriptor of a DR plan kind. */
export function getDrKindDescriptor(kind: DrKind): KindDescriptor {
  const found = DR_KINDS.find((one) => one.kind === kind);
  if (found === undefined) throw new Error(`no kind ${kind}`);
  return found;
}
