/** Descriptors of the Terraform CRDs (T1.1). */
import type { Access, KindDescriptor, PrinterColumn } from '../core/kind-descriptor.js';
import { IAC_ANNOTATIONS, RUN_REQUEST_VERBS, WORKSPACE_REQUEST_VERBS } from './annotations.js';
import { WORKSPACE_VERBS } from './workspace-verbs.js';
import { TERRAFORM_GROUP, TERRAFORM_KIND_NAMES } from './kind-names.js';
import { notificationTargetSpecSchema } from './schema/notification-target.js';
import { runSpecSchema, runStatusSchema } from './schema/run.js';
import { readyStatusSchema, runTaskSpecSchema } from './schema/run-task.js';
import { runTriggerSpecSchema } from './schema/run-trigger.js';
import { workspaceSpecSchema, workspaceStatusSchema } from './schema/workspace.js';

const condition = (type: string, field: string): string =>
  `.status.conditions[?(@.type=="${type}")].${field}`;
const column = (
  name: string,
  jsonPath: string,
  description: string,
  type: PrinterColumn['type'] = 'string',
): PrinterColumn => ({ name, type, jsonPath, description });
const AGE = column('Age', '.metadata.creationTimestamp', 'Time since creation', 'date');
const READY = [
  column('Ready', condition('Ready', 'status'), 'Whether the object is ready for use'),
  column('Reason', condition('Ready', 'reason'), 'Reason of the Ready condition'),
];
const MESSAGE: PrinterColumn = {
  ...column('Message', condition('Ready', 'message'), 'Message of the Ready condition'),
  priority: 1,
};

const READ = ['get', 'list', 'watch'] as const;
const ACCESS: readonly Access[] = [
  ...(['bridge', 'view', 'operator', 'planner', 'approver'] as const).map((role) => ({ role, verbs: READ })),
  { role: 'edit', verbs: ['create', 'update', 'patch', 'delete', 'deletecollection'] },
  { role: 'bridge', part: 'status', verbs: ['patch'] },
];
/** The permissions that the bridge needs, besides status, on objects that carry its finalizer. */
const FINALIZER_ACCESS: readonly Access[] = [
  { role: 'bridge', verbs: ['patch'], why: 'Adds and removes the finalizer.' },
  { role: 'bridge', part: 'finalizers', verbs: ['update'] },
];
const requestAnnotations = (verbs: readonly string[]): string[] =>
  verbs.map((verb) => `${TERRAFORM_GROUP}/${verb}`);

export const TERRAFORM_KINDS = [
  {
    ...TERRAFORM_KIND_NAMES.Workspace,
    description: 'A Terraform or OpenTofu configuration, its state and its run settings.',
    spec: workspaceSpecSchema,
    status: workspaceStatusSchema,
    columns: [
      column('Engine', '.spec.engine', 'terraform or opentofu'),
      column('State', '.status.state', 'State after the latest run'),
      column('Lock', '.status.lock.kind', 'Holder of the state lock: user, run or recovery'),
      column('Run', '.status.currentRun', 'Run that holds the workspace'),
      column('Drift', '.status.drift.hasDrift', 'Whether the real infrastructure differs from the state'),
      column('Resources', '.status.stateVersion.resourceCount', 'Resources in the state', 'integer'),
      AGE,
      MESSAGE,
    ],
    reviewed: true,
    stamps: {
      guarded: [IAC_ANNOTATIONS.requests],
      requests: requestAnnotations(WORKSPACE_REQUEST_VERBS),
    },
    access: [
      ...ACCESS,
      ...FINALIZER_ACCESS,
      ...(['edit', 'operator'] as const).map((role) => ({ role, verbs: WORKSPACE_VERBS })),
      { role: 'planner', verbs: ['plan', 'cancel'] },
      { role: 'approver', verbs: ['approve', 'override'] },
      {
        role: 'edit',
        part: 'state',
        verbs: ['get', 'update'],
        why: 'State contains secrets, like the Secrets in the namespace.',
      },
      ...(['edit', 'operator', 'planner', 'approver'] as const).flatMap((role) =>
        (['outputs', 'inventory'] as const).map((part) => ({ role, part, verbs: ['get'] })),
      ),
    ],
    selectable: ['.status.state'],
  },
  {
    ...TERRAFORM_KIND_NAMES.TerraformRun,
    description: 'One run of a Workspace: a plan and, optionally, its apply.',
    spec: runSpecSchema,
    status: runStatusSchema,
    columns: [
      column('Workspace', '.spec.workspaceRef.name', 'Name of the workspace'),
      column('Type', '.spec.type', 'plan_and_apply, plan_only or drift_check'),
      column('Phase', '.status.phase', 'Phase of the run'),
      column('Stage', '.status.stage', 'Current stage of the run'),
      column('Add', '.status.changesAdd', 'Resources to create', 'integer'),
      column('Change', '.status.changesChange', 'Resources to change', 'integer'),
      column('Destroy', '.status.changesDestroy', 'Resources to destroy', 'integer'),
      AGE,
      { ...column('Message', '.status.message', 'Status message'), priority: 1 },
    ],
    reviewed: true,
    stamps: {
      guarded: [
        IAC_ANNOTATIONS.requests,
        IAC_ANNOTATIONS.requestedBy,
        IAC_ANNOTATIONS.requester,
        IAC_ANNOTATIONS.admission,
        IAC_ANNOTATIONS.origin,
      ],
      requests: requestAnnotations(RUN_REQUEST_VERBS),
    },
    access: [
      ...ACCESS,
      ...FINALIZER_ACCESS,
      {
        role: 'bridge',
        verbs: ['create', 'delete'],
        why: 'Creates triggered, drift check and reconcile runs, and deletes finished runs beyond historyLimit.',
      },
      ...(['operator', 'planner'] as const).map((role) => ({
        role,
        verbs: ['create', 'patch'],
        why: 'patch: sets the annotations that carry manual requests for a run.',
      })),
      {
        role: 'approver',
        verbs: ['patch'],
        why: 'patch: sets the annotations that approve or reject a run.',
      },
      ...(['edit', 'operator', 'planner', 'approver'] as const).map((role) => ({
        role,
        part: 'log' as const,
        verbs: ['get'],
      })),
    ],
    selectable: ['.spec.workspaceRef.name', '.status.phase'],
  },
  {
    ...TERRAFORM_KIND_NAMES.RunTask,
    description: 'An external service that checks runs and can block them.',
    spec: runTaskSpecSchema,
    status: readyStatusSchema,
    columns: [column('Endpoint', '.spec.endpointUrl', 'URL of the service'), ...READY, AGE, MESSAGE],
    reviewed: true,
    access: [
      ...ACCESS,
      { role: 'worker', verbs: ['get'], why: 'Reads the endpoint and the key reference for a ping.' },
    ],
    selectable: [],
  },
  {
    ...TERRAFORM_KIND_NAMES.RunTrigger,
    description: 'Starts a run of one Workspace after a run of another.',
    spec: runTriggerSpecSchema,
    status: readyStatusSchema,
    columns: [
      column('Source', '.spec.source.name', 'Workspace whose runs fire the trigger'),
      column('Target', '.spec.target.name', 'Workspace in which a run is started'),
      ...READY,
      AGE,
      MESSAGE,
    ],
    reviewed: true,
    stamps: { guarded: [IAC_ANNOTATIONS.requestedBy, IAC_ANNOTATIONS.requester] },
    access: ACCESS,
    selectable: ['.spec.target.name'],
  },
  {
    ...TERRAFORM_KIND_NAMES.NotificationTarget,
    description: 'A webhook or bot that receives notifications about runs.',
    spec: notificationTargetSpecSchema,
    status: readyStatusSchema,
    columns: [column('Type', '.spec.notificationType', 'Notification type'), ...READY, AGE, MESSAGE],
    reviewed: true,
    access: ACCESS,
    selectable: [],
  },
] as const satisfies readonly KindDescriptor[];
