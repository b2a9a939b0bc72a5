import { z } from 'zod';
import { cel, conditionsSchema, duration, time, waitsSchema } from '../../core/schema.js';
import type { KubernetesObject } from '../../core/schema.js';
import { WORKDIR_PATTERN } from '../source/workdir.js';
import { vcsSchema, workspaceVcsStatusSchema } from './vcs.js';
import {
  configurationSchema,
  DEFAULT_EVENTS,
  ENFORCEMENT_LEVELS,
  EVENTS,
  objectName,
  TASK_STAGES,
  variableSchema,
} from './common.js';
import { inventorySpecSchema, inventoryStatusSchema } from './inventory.js';
import { engineOptionFields } from './engine-options.js';
import { jobPodFields } from '../../core/schemas/pod-fields.js';
import { identifier } from './generated.js';
import { workspaceKeptVariablesField } from './kept-variables.js';
import { MAX_DECLARED_VARIABLES } from '../bounds.js';

/** The states of a workspace, derived from its latest run (T3.6). */
export const WORKSPACE_STATES = [
  'created',
  'planning',
  'plan_done',
  'waiting_apply',
  'applying',
  'completed',
  'failed',
  'needs_reconcile',
] as const;

const timeOfDay = (text: string) =>
  z
    .string()
    .regex(/^([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9])?$/, 'must be a time of day such as 07:00 or 22:30:00')
    .describe(text);

const names = (text: string) => z.array(z.string().min(1).max(253)).max(100).optional().describe(text);

const approvalSchema = z
  .object({
    approvers: z
      .object({
        users: names('User names.'),
        groups: names('Group names.'),
      })
      .optional()
      .describe('Who may approve or reject. If omitted, anyone with the approve verb on the workspace.'),
    quorum: z.int().min(1).max(10).optional().describe('Number of approvals required (default 1).'),
    excludeRequester: z
      .boolean()
      .optional()
      .describe('Whether the user who requested the run is barred from approving it (default false).'),
    timeout: duration('How long a run waits for approval before it is cancelled (default 24h, at most 720h).')
      .meta(
        cel({
          rule: "duration(self) > duration('0s') && duration(self) <= duration('720h')",
          message: 'must be more than 0s and at most 720h',
        }),
      )
      .optional(),
  })
  .describe('Approval rules for applies.');

const remoteDataSchema = z.object({
  dataName: identifier(
    'Name of the terraform_remote_state data source. If the root module has such a block, its backend is replaced.',
  ),
  sourceWorkspace: z
    .string()
    .regex(
      /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?(\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$/,
      'must be the name of a workspace, or namespace/name',
    )
    .max(317)
    .describe('The workspace whose outputs are read: name or namespace/name.'),
});

const runtimeFields = {
  engine: z
    .enum(['terraform', 'opentofu'])
    .optional()
    .meta({ default: 'terraform' })
    .describe('The engine to run (default terraform).'),
  terraformVersion: z
    .string()
    .regex(
      /^(latest|[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?)$/,
      'must be latest or a version such as 1.11.4',
    )
    .max(64)
    .optional()
    .describe(
      'Exact version of the engine, or latest (default) for the newest version that required_version and the version file allow.',
    ),
  configuration: configurationSchema,
  vcs: vcsSchema.optional(),
  workdir: z
    .string()
    .regex(WORKDIR_PATTERN, 'must be a relative path without ..')
    .max(255)
    .optional()
    .describe('Directory within the configuration in which the engine runs (default: the root).'),
  variables: z
    .array(variableSchema)
    .max(500)
    .optional()
    .describe('Variables, unique by key and type. The variables of a run override them.'),
  serviceAccountName: objectName(
    'Service account that reads the configuration, variables and remote outputs. In k8s mode, it also runs the engine.',
  ).optional(),
} as const;

const modeFields = {
  executionMode: z
    .enum(['local', 'agent', 'k8s'])
    .optional()
    .describe(
      "Where the engine runs: local (default, on the worker's host), agent (on a host of an agent pool) or k8s (in a Job).",
    ),
  agentPool: objectName('Name of the agent pool. Required for executionMode agent.').optional(),
  job: z
    .object({
      image: z.string().min(1).max(1024).describe('Container image that contains the engine and the runner.'),
      resources: z
        .object({
          requests: z.record(z.string(), z.string()).optional().describe('Resource requests.'),
          limits: z.record(z.string(), z.string()).optional().describe('Resource limits.'),
        })
        .optional()
        .describe('Compute resources of the container.'),
      terminationGracePeriodSeconds: z
        .int()
        .min(60)
        .max(86_400)
        .optional()
        .describe('Seconds that an interrupted engine has to save its state (default 3600).'),
      ...jobPodFields,
    })
    .optional()
    .describe('Job settings. Required for executionMode k8s.'),
  autoApply: z
    .boolean()
    .optional()
    .describe('Whether plans are applied without an approval (default false).'),
  maxAutoDestroy: z
    .int()
    .min(0)
    .optional()
    .describe(
      'A plan that destroys or replaces more resources waits for the acknowledgment DestroyLimit (default: no limit). Within it, a DR plan needs no other consent.',
    ),
  planOnly: z
    .boolean()
    .optional()
    .describe('Whether applies are forbidden in this workspace (default false).'),
  approval: approvalSchema.optional(),
  maxConcurrentPlans: z
    .int()
    .min(1)
    .max(50)
    .optional()
    .describe('Maximum number of concurrent plan-only runs (default 5).'),
  planTimeout: duration('How long a plan may take before it is interrupted (default 1h).').optional(),
  applyTimeout: duration('How long an apply may take before it is interrupted (default 24h).').optional(),
  lockTimeout: duration(
    "How long a run waits for a state lock that a user's engine holds (default 10m).",
  ).optional(),
  locked: z
    .boolean()
    .optional()
    .describe('Whether the workspace is locked, so that no runs start, including plans (default false).'),
  lockReason: z.string().max(1000).optional().describe('Why the workspace is locked. Shown on waiting runs.'),
} as const;

const integrationFields = {
  outputsSharing: z
    .enum(['none', 'all', 'specific'])
    .optional()
    .describe(
      'Which workspaces may read the outputs: none (default), all in the cluster, or specific (those in outputsAllowed).',
    ),
  outputsAllowed: z
    .array(z.string().min(1).max(317))
    .max(100)
    .optional()
    .describe('Workspaces that may read the outputs: name or namespace/name.'),
  remoteData: z
    .array(remoteDataSchema)
    .max(50)
    .optional()
    .describe('Outputs of other workspaces, as data sources.'),
  runTasks: z
    .array(
      z.object({
        name: objectName('Name of the RunTask.'),
        stages: z.array(z.enum(TASK_STAGES)).min(1).max(4).describe('Stages at which the task is called.'),
        enforcementLevel: z
          .enum(ENFORCEMENT_LEVELS)
          .optional()
          .describe(
            'advisory (default) only reports the result; mandatory fails the run if the task does not pass.',
          ),
        enabled: z.boolean().optional().describe('Whether the task is called (default true).'),
      }),
    )
    .max(50)
    .optional()
    .describe('Run tasks to call. An entry replaces a global task with the same name.'),
  notifications: z
    .array(
      z.object({
        name: objectName('Name of the NotificationTarget.'),
        events: z
          .array(z.enum(EVENTS))
          .max(EVENTS.length)
          .optional()
          .describe(`Events to send (default ${DEFAULT_EVENTS.join(', ')}).`),
        enabled: z.boolean().optional().describe('Whether notifications are sent (default true).'),
      }),
    )
    .max(50)
    .optional()
    .describe('Targets that receive notifications about runs.'),
  inventory: inventorySpecSchema.optional(),
  driftCheckEnabled: z
    .boolean()
    .optional()
    .describe('Whether the real infrastructure is periodically compared with the state (default true).'),
  driftIgnore: z
    .array(
      z.object({
        resource: z.string().min(1).max(1024).describe('Address of a resource, an instance or a module.'),
        attributes: z
          .array(z.string().min(1).max(255))
          .min(1)
          .max(50)
          .optional()
          .describe(
            'Paths as in ignore_changes, such as tags["team"] or metadata[0].annotations (default: all).',
          ),
      }),
    )
    .max(100)
    .optional()
    .describe('Changes that do not count as drift. A deletion always counts.'),
  driftCheckStartTime: timeOfDay('Start of the daily window for drift checks (default 07:00:00).').optional(),
  driftCheckEndTime: timeOfDay(
    'End of the window (default 22:00:00). If it is earlier than the start, the window ends on the next day.',
  ).optional(),
  driftCheckInterval: z
    .int()
    .min(15)
    .max(525_600)
    .optional()
    .describe('Minutes between drift checks (default 1440).'),
  driftCheckTimeZone: z
    .string()
    .min(1)
    .max(64)
    .optional()
    .describe('Time zone of the window, such as Europe/Berlin (default UTC).'),
  deletionPolicy: z
    .enum(['Refuse', 'Orphan'])
    .optional()
    .describe(
      'What happens when a workspace whose state has resources is deleted. Refuse (default) blocks the deletion. Orphan leaves the resources in place and keeps the state for a workspace that adopts it.',
    ),
  historyLimit: z.int().min(1).max(1000).optional().describe('Number of finished runs to keep (default 50).'),
} as const;

export const workspaceSpecSchema = z
  .object({ ...runtimeFields, ...engineOptionFields, ...modeFields, ...integrationFields })
  .meta(
    cel(
      {
        rule: "has(self.agentPool) == (has(self.executionMode) && self.executionMode == 'agent')",
        message: 'agentPool is required for executionMode agent, and not allowed otherwise',
      },
      {
        rule: "has(self.job) == (has(self.executionMode) && self.executionMode == 'k8s')",
        message: 'job is required for executionMode k8s, and not allowed otherwise',
      },
      {
        rule: '!has(self.vcs) || has(self.configuration.git)',
        message: 'vcs requires configuration.git',
      },
      {
        rule: "!has(self.outputsAllowed) || (has(self.outputsSharing) && self.outputsSharing == 'specific')",
        message: 'outputsAllowed requires outputsSharing specific',
      },
      {
        rule: '!(has(self.autoApply) && self.autoApply && has(self.planOnly) && self.planOnly)',
        message: 'planOnly and autoApply are mutually exclusive: a plan-only workspace never applies',
      },
      {
        rule: '!has(self.driftCheckStartTime) || !has(self.driftCheckEndTime) || self.driftCheckStartTime != self.driftCheckEndTime',
        message: 'driftCheckStartTime and driftCheckEndTime must differ, or the window is empty',
      },
    ),
  )
  .describe('A configuration, its state and its run settings.');
export type WorkspaceSpec = z.infer<typeof workspaceSpecSchema>;

export const inDoubtSchema = z.object({
  address: z.string().max(4096).describe('Address of the resource.'),
  action: z.string().max(32).describe('The action that was attempted.'),
  id: z.string().max(1024).optional().describe('ID of the resource, if known.'),
});

export const workspaceStatusSchema = z
  .object({
    state: z.enum(WORKSPACE_STATES).optional().describe('State after the latest run.'),
    lock: z
      .object({
        kind: z.enum(['user', 'run', 'recovery']).describe('Type of the lock holder.'),
        holder: z.string().max(512).describe('The run or user that holds the lock.'),
        since: time('When the lock was acquired.'),
        reason: z.string().max(1000).optional().describe('Reason for the lock, if one was given.'),
      })
      .optional()
      .describe('The current holder of the state lock. Absent if the state is not locked.'),
    stateVersion: z
      .object({
        serial: z.int().min(0).describe('Serial of the latest state.'),
        lineage: z.string().max(253).describe('Lineage of the state.'),
        turn: z.int().min(0).describe('Turn in which the state was written.'),
        resourceCount: z.int().min(0).optional().describe('Number of resources in the state.'),
      })
      .optional()
      .describe('The latest state version.'),
    currentRun: z
      .string()
      .max(253)
      .optional()
      .describe('The run that currently holds the workspace and may change its state.'),
    vcs: workspaceVcsStatusSchema.optional(),
    waitingRuns: z.int().min(0).optional().describe('Number of queued runs.'),
    inventory: inventoryStatusSchema.optional(),
    keptVariables: workspaceKeptVariablesField,
    defaultServiceAccount: z
      .string()
      .max(253)
      .optional()
      .describe("The installation's service account, if the spec names none."),
    lastFetch: z
      .object({
        run: z.string().max(253).describe('The run that fetched it.'),
        source: z.string().max(64).describe('Digest of spec.configuration and spec.workdir at that time.'),
        failure: z.enum(['InitFailed', 'PlanFailed']).optional().describe('Why that run could not plan it.'),
        variables: z
          .array(z.string().max(253))
          .max(MAX_DECLARED_VARIABLES)
          .describe('Input variables that the root module declares.'),
      })
      .optional()
      .describe('The configuration from git or an archive, as a run last fetched it.'),
    drift: z
      .object({
        hasDrift: z.boolean().describe('Whether drift was detected.'),
        driftCount: z.int().min(0).optional().describe('Number of drifted resources.'),
        totalResources: z.int().min(0).optional().describe('Total number of resources.'),
        checkStatus: z
          .enum(['pending', 'running', 'success', 'failed', 'skipped'])
          .describe('Status of the last check.'),
        errorMessage: z.string().max(4096).optional().describe('Why the check failed or was skipped.'),
        lastCheckAt: time('Time of the last check.'),
        digest: z
          .string()
          .max(64)
          .optional()
          .describe('Digest of the drift, used to distinguish new drift from known drift.'),
        resources: z
          .array(z.string().max(4096))
          .max(50)
          .optional()
          .describe('Addresses of the drifted resources, at most 50.'),
      })
      .optional()
      .describe('Result of the last drift check.'),
    inDoubt: z
      .array(inDoubtSchema)
      .max(200)
      .optional()
      .describe('Resources that may or may not exist after an apply with an unknown outcome.'),
    mirrored: z
      .object({
        epoch: z.int().min(1).describe('Epoch of the workflow that sent the update.'),
        sequence: z.int().describe('Sequence number of its latest update.'),
      })
      .optional()
      .describe('The latest workflow update that this status reflects.'),
    observedGeneration: z.int().optional().describe('Generation of the spec that this status reflects.'),
    waits: waitsSchema,
    conditions: conditionsSchema.optional(),
    temporal: z
      .object({
        epoch: z.int().min(1).describe('Counts the workflows that this object has had, starting at 1.'),
        workflowId: z.string().max(1000).describe('Temporal workflow ID.'),
        firstRunId: z.string().max(64).describe('Temporal run ID of the first execution.'),
        namespaceId: z.string().max(64).optional().describe('ID of the Temporal namespace.'),
        clusterId: z.string().max(64).optional().describe('ID of the Temporal cluster.'),
      })
      .optional()
      .describe('The Temporal workflow that manages the workspace.'),
  })
  .describe('Observed state of the workspace.');
export type WorkspaceStatus = z.infer<typeof workspaceStatusSchema>;

export type Workspace = KubernetesObject<WorkspaceSpec, WorkspaceStatus>;
