/**
 * The contract between the bridge, client, worker, activities and workflows of Terraform runs
 * (docs/dev/contracts/terraform/1-resources.md). Only names, references, digests and small facts pass through Temporal: never a
 * variable, plan, state, token or log line (T17.2). Access to Temporal grants no trust. The authoritative data is in
 * the server's store, and only the bridge writes it (T2.6).
 *
 * Messages between components:
 *
 * | From          | To            | Message                                                                          |
 * | ------------- | ------------- | -------------------------------------------------------------------------------- |
 * | `tfRun`       | `tfWorkspace` | signals `enqueue`, `leave`, `released`, via the bridge (contract-bridge.ts)      |
 * | `tfWorkspace` | `tfRun`       | signals `granted`, `locked`                                                      |
 * | `tfOperation` | `tfRun`       | signal `operation`, and its result                                               |
 * | `tfTaskStage` | `tfRun`       | signal `tasks`, and its result                                                   |
 * | bridge        | `tfRun`       | signals `cancel`, `look` (refresh); update `request`                             |
 * | bridge        | `tfWorkspace` | the signals of all long-lived objects, and `runClosed`; update `request`         |
 */
import { formatQueueScope, RELEASE_REVISION } from '../../api/core/release.js';
import type { WaitRecord } from '../../api/core/wait.js';
import type { MirrorOptions, ObjectRef } from '../core/contract.js';
import type { InDoubt } from '../../api/terraform/operation/result.js';
import type { OperationId } from '../../api/terraform/operation/terms.js';
import { chooseWorkflowId, listWorkflowIdForms, type WorkflowIdForms } from '../core/contract-ids.js';

/** Workflow type names. */
export const TF_WORKFLOWS = {
  /** Manages one Workspace, and decides which run proceeds when (T3). */
  workspace: 'tfWorkspace',
  /** One TerraformRun (T4). */
  run: 'tfRun',
  /** One plan or apply of a run, executed by a runner (T7). */
  operation: 'tfOperation',
  /** The tasks of one stage of a run (T10). */
  taskStage: 'tfTaskStage',
  /** Sends one event to its targets (T11). */
  notify: 'tfNotify',
  /** Settles a run that was terminated, reset or lost while it held the slot (T16.3). */
  settle: 'tfSettle',
} as const;

/** The prefix of all workspace workflow IDs in a cluster. It is followed by `<namespace>/<name>/<uid8>/<epoch>`. */
export const workspaceIdPrefix = (cluster: string): string => `tfw/${cluster}/`;
/** The prefix of all run workflow IDs in a cluster. It is followed by `<namespace>/<name>/<uid8>`. */
export const runIdPrefix = (cluster: string): string => `tfr/${cluster}/`;
/** The IDs that a run's workflow can have: see {@link WorkflowIdForms}. */
export const runWorkflowIdForms = (cluster: string, { namespace, name, uid }: ObjectRef): WorkflowIdForms =>
  listWorkflowIdForms(`${runIdPrefix(cluster)}${namespace}/${name}/${uid.slice(0, 8)}`);
/** @param recorded the ID in the run's status, if it has started */
export const runWorkflowId = (cluster: string, run: ObjectRef, recorded?: string): string =>
  chooseWorkflowId(runWorkflowIdForms(cluster, run), recorded);
/** The full IDs of a run's child workflows, derived from the run's workflow ID. `fitChildId` shortens them. */
export const runChildWorkflowIds = {
  plan: (run: string, n: number): string => `${run}/plan-${n}`,
  apply: (run: string): string => `${run}/apply`,
  tasks: (run: string, stage: TaskStage): string => `${run}/tasks/${stage}`,
  notify: (run: string, event: RunEvent, about?: string): string =>
    `${run}/n/${event}${about === undefined ? '' : `/${about}`}`,
  settle: (run: string): string => `${run}/settle`,
} as const;

/** Task queues on which engines are started and watched (T2.5). */
export interface IacQueues {
  /** The installation's own hosts, for executionMode `local`. */
  local: string;
  /** Hosts of a pool, for executionMode `agent`. */
  pool: (pool: string) => string;
  /**
   * A single host, by the ID stored in its work directory. The name has no revision, because only that host can watch
   * what it has started, and a queue without a poller means that the host is lost.
   */
  host: (hostId: string) => string;
}

/** Returns the task queues of a cluster. `cluster` is the first eight characters of its ID. */
export function iacQueues(cluster: string, revision = RELEASE_REVISION): IacQueues {
  const local = `drover-iac-${formatQueueScope(cluster, revision)}`;
  return {
    local,
    pool: (pool) => `${local}/${pool}`,
    host: (hostId) => `drover-iac-${cluster}/host/${hostId}`,
  };
}

/** Signals in addition to those that all Drover workflows handle. */
export const TF_SIGNALS = {
  /**
   * To a workspace, with a {@link QueuedRun}: the run is waiting for its turn. Repeated every ten minutes until it is
   * granted.
   */
  enqueue: 'enqueue',
  /** To a workspace, with `{run}`: the run leaves the queue. */
  leave: 'leave',
  /** To a workspace, with `{run}`: the run has released its turn. */
  released: 'released',
  /**
   * To a workspace, with a {@link ClosedRun}: the bridge found that the run's workflow closed without reporting, or no
   * longer exists.
   */
  runClosed: 'runClosed',
  /** To a run, with a {@link TurnGrant}. It may be delivered more than once. */
  granted: 'granted',
  /** To a run, with a {@link WaitingReason}: why the run is still queued. */
  locked: 'locked',
  /** To a run that waits for its turn or an unlock: ask the bridge again. */
  recheck: 'recheck',
  /** To a run from its operation, with an {@link OperationReport}. It is only displayed, and never drives a decision. */
  operation: 'operation',
  /**
   * To a run from a task stage, with a list of {@link TaskResult}. It is only displayed, and never drives a decision.
   */
  tasks: 'tasks',
} as const;

/**
 * The update for manual requests on a run or workspace. It takes a {@link RequestNotice} and returns a
 * {@link RequestOutcome} (T1.8).
 */
export const REQUEST_UPDATE = 'request';
/** A run query without arguments. It returns the complete `TfRunUpdate`. */
export const PROGRESS_QUERY = 'progress';
/** A workspace query without arguments. It returns a {@link QueueView}. */
export const QUEUE_QUERY = 'queue';

/**
 * Input of {@link TF_WORKFLOWS.run}. It holds only references, because everything that drives decisions is pinned
 * (T5.1).
 */
export interface TfRunInput {
  /** The first eight characters of the kube-system namespace's UID. */
  cluster: string;
  object: ObjectRef;
  workspace: { name: string; uid: string };
  type: RunType;
  isReconcile: boolean;
  /** creationTimestamp of the object. */
  createdAt: string;
  mirror: MirrorOptions;
  times?: Partial<TfTimes>;
  /** The run continues as new after this many requests for its turn. Default: 500. */
  maxAsks?: number;
}

/** Intervals and timeouts in milliseconds. They are inputs so that tests can shorten them. */
export interface TfTimes {
  /** The interval between `enqueue` signals of a waiting run (T3.5). */
  enqueue: number;
  /** The time from a runner's last heartbeat to `HostSilent` (T7.5). */
  hostSilent: number;
  /** The interval between reminder Events for a problem that needs a user's attention. */
  remind: number;
  /** The retry delay after a host reports that it is full (T2.5). */
  hostFull: number;
  /** How long a host's task queue may go unpolled before the record is watched from the main queue (T16.1). */
  hostQueue: number;
  /** The time from interrupting an apply to `Stuck` (T7.7). */
  stuck: number;
  /**
   * The time from interrupting a plan to killing it, and the minimum time before an apply may be killed (T15.2, T15.3).
   */
  kill: number;
  /** How long an overridable task that did not pass can be overridden (T10.6). */
  override: number;
  /** The initial and maximum intervals between polls of task results. */
  taskPoll: number;
  maxTaskPoll: number;
}

/** The defaults. */
export const TF_TIMES: TfTimes = {
  enqueue: 600_000,
  hostSilent: 60_000,
  remind: 600_000,
  hostFull: 2000,
  hostQueue: 120_000,
  stuck: 600_000,
  kill: 60_000,
  override: 3_600_000,
  taskPoll: 5000,
  maxTaskPoll: 60_000,
};

/** The spec value `plan` is normalized to `plan_only`. */
export type RunType = 'plan_only' | 'plan_and_apply' | 'drift_check';
/** The stages at which tasks are called. */
export type TaskStage = 'pre_plan' | 'post_plan' | 'pre_apply' | 'post_apply';
/** The events that are sent to notification targets (T11.1). */
export type RunEvent =
  | 'task_created'
  | 'task_planning'
  | 'task_planned'
  | 'approval_required'
  | 'approval_timeout'
  | 'task_applying'
  | 'task_completed'
  | 'task_failed'
  | 'task_cancelled'
  | 'drift_detected'
  | 'attention_required';

/**
 * The part of a Workspace's spec that its workflow receives. It excludes the configuration, which is pinned for each
 * run.
 */
export interface WorkspaceDesired {
  locked?: { reason: string };
  maxConcurrentPlans: number;
  drift?: { intervalMs: number; startTime: string; endTime: string; timeZone: string };
  /** Whether the workspace may be deleted while its state has resources. Default: Refuse. */
  deletionPolicy?: 'Refuse' | 'Orphan';
  /** The workflow continues as new after this many grants. Default: 500. */
  maxGrants?: number;
  /** Timings for the workflows that the workspace's workflow starts. */
  times?: Partial<TfTimes>;
}

/** A run in a workspace's queue. */
export interface QueuedRun {
  /** The run's UID. */
  run: string;
  name: string;
  workflowId: string;
  type: RunType;
  isReconcile: boolean;
  /** It goes before the other waiting runs (T14.7). */
  isEmergency?: true;
  createdAt: string;
}

/** Why progress is blocked, with a machine-readable reason and a human-readable message. */
export interface WaitingReason extends Pick<WaitRecord, 'reason' | 'until' | 'subjects' | 'cause'> {
  message: string;
}

/** A run whose workflow has closed or no longer exists. */
export interface ClosedRun {
  run: string;
  name: string;
  workflowId: string;
  how: 'terminated' | 'failed' | 'timedOut' | 'lost';
}

/** A deleted workspace whose name has been reused. */
export interface FormerWorkspace {
  uid: string;
  /** The turn in which the run holds that workspace's slot, if it does. */
  turn?: number;
}

/** The contents of a workspace's queue. */
export interface QueueView {
  locked?: { reason: string };
  /** The run whose turn it is to change the state. */
  current?: QueuedRun;
  planning: QueuedRun[];
  waiting: QueuedRun[];
}

/** Refers to a manual request that the admission webhook has recorded on the object (T1.8). */
export interface RequestNotice {
  id: string;
}

/** The outcome of a request. T6.5 lists the rejection reasons, which are shown to the user. */
export type RequestOutcome =
  | { kind: 'done'; message: string }
  | { kind: 'refused'; reason: string; message: string };

/** Input of {@link TF_WORKFLOWS.operation}. */
export interface TfOperationInput {
  cluster: string;
  /** The workflow ID of the run, which receives progress signals. */
  parent: string;
  /** The workflow ID of the run, if `parent` is the workflow that settles it. */
  settledRun?: string;
  operation: OperationId;
  run: string;
  place: ExecutionPlace;
  times: TfTimes;
  /** State carried over continue-as-new. */
  carried?: { hostId: string; revision: number };
  /** When the operation first tried to start. Set if it continued as new before any host had capacity. */
  waitingSince?: number;
}

/** Where an operation runs. */
export type ExecutionPlace = { mode: 'local' } | { mode: 'agent'; pool: string } | { mode: 'k8s' };

/** Input of {@link TF_WORKFLOWS.taskStage}. */
export interface TfTaskStageInput {
  cluster: string;
  parent: string;
  run: string;
  stage: TaskStage;
  /** The stage's tasks, with their pinned names. Tasks from the global namespace are named `namespace/name`. */
  tasks: { name: string; isMandatory: boolean; timeoutMs: number; maxRunMs: number }[];
  times: TfTimes;
}

/** Input of {@link TF_WORKFLOWS.notify}. */
export interface TfNotifyInput {
  cluster: string;
  parent: string;
  run: string;
  event: RunEvent;
  /** For `attention_required`, the problem that needs attention. */
  about?: string;
  /** For `task_failed`, the reason of the run's final phase. */
  reason?: string;
  targets: string[];
}

/** Input of {@link TF_WORKFLOWS.settle}. */
export interface TfSettleInput {
  cluster: string;
  workspace: ObjectRef;
  closed: ClosedRun;
  /** Where the run's operations execute. If absent, only their records are watched. */
  place?: ExecutionPlace;
  /** The turn in which the run holds the slot, if it does. */
  turn?: number;
  /** The workspace that the run worked on, if it is a different one. The state stays with that workspace. */
  former?: { uid: string };
  times: TfTimes;
}

/** The final status of a run that no longer had a workflow. */
export interface TfSettleResult {
  phase: 'failed' | 'apply_unknown';
  reason: string;
  message: string;
  /** For `apply_unknown`, the resources that may or may not exist (T8.9). */
  inDoubt?: Pick<InDoubt, 'address' | 'action' | 'id'>[];
}

/** Result of {@link TF_WORKFLOWS.run}. */
export interface TfRunResult {
  phase: string;
  reason: string;
  message: string;
}

/** Result of a task (T10.6). */
export interface TaskResult {
  name: string;
  stage: TaskStage;
  enforcementLevel: 'advisory' | 'mandatory';
  status:
    | 'pending'
    | 'running'
    | 'passed'
    | 'failed'
    | 'error'
    | 'timeout'
    | 'skipped'
    | 'overridden'
    | 'unreachable'
    | 'cancelled';
  message?: string;
  url?: string;
  startedAt?: string;
  completedAt?: string;
  overrideBy?: string;
  overrideAt?: string;
}

/** The problems that `attention_required` can report. */
export const ATTENTION_REASONS = ['HostSilent', 'PodNotStarted', 'Stuck', 'Saving'] as const;
