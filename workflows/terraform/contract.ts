/**
 * What bridge, client, worker, activities and workflows of Terraform runs agree on (docs/dev/contracts/terraform.md). What passes
 * Temporal is names, references, digests and small facts: never a variable, a plan, a state, a token, or a line of a log
 * (T17.2). Nobody is believed because he can reach Temporal: what counts stands in the server's store, and only the bridge
 * puts it there (T2.6).
 *
 * Who speaks to whom:
 *
 * | From          | To            | By                                                                             |
 * | ------------- | ------------- | ------------------------------------------------------------------------------ |
 * | `tfRun`       | `tfWorkspace` | signals `enqueue`, `leave`, `released`, sent by the bridge: {@link TfBridge}    |
 * | `tfWorkspace` | `tfRun`       | signal `granted`, `locked`                                                     |
 * | `tfOperation` | `tfRun`       | signal `operation`, and its result                                             |
 * | `tfTaskStage` | `tfRun`       | signal `tasks`, and its result                                                 |
 * | bridge        | `tfRun`       | signals `cancel`, `look`; update `request`                                     |
 * | bridge        | `tfWorkspace` | those of every entity, signal `runClosed`; update `request`                    |
 */
import type { MirrorOptions, ObjectRef } from '../core/contract.js';
import type { InDoubt } from '../../api/terraform/operation-result.js';
import type { OperationId } from '../../api/terraform/operation-terms.js';

/** Types of workflows. */
export const TF_WORKFLOWS = {
  /** Looks after one Workspace: who may go on, and when (T3). */
  workspace: 'tfWorkspace',
  /** One TerraformRun (T4). */
  run: 'tfRun',
  /** One plan or apply of a run, by a runner (T7). */
  operation: 'tfOperation',
  /** The tasks of one stage of a run (T10). */
  taskStage: 'tfTaskStage',
  /** Tells the targets of one event (T11). */
  notify: 'tfNotify',
  /** Ends a run that was terminated, reset or lost while it had the slot (T16.3). */
  settle: 'tfSettle',
} as const;

/** What the ids of all workflows of workspaces in a cluster begin with; then `<namespace>/<name>/<uid8>/<epoch>`. */
export const workspaceIdPrefix = (cluster: string): string => `tfw/${cluster}/`;
/** What the ids of all workflows of runs in a cluster begin with; then `<namespace>/<name>/<uid8>`. */
export const runIdPrefix = (cluster: string): string => `tfr/${cluster}/`;
/** Id of the workflow of a run. */
export const runWorkflowId = (cluster: string, { namespace, name, uid }: ObjectRef): string =>
  `${runIdPrefix(cluster)}${namespace}/${name}/${uid.slice(0, 8)}`;
/** Ids of the workflows that a run starts, by its own. */
export const childIds = {
  plan: (run: string, n: number): string => `${run}/plan-${n}`,
  apply: (run: string): string => `${run}/apply`,
  tasks: (run: string, stage: TaskStage): string => `${run}/tasks/${stage}`,
  notify: (run: string, event: RunEvent, about?: string): string =>
    `${run}/n/${event}${about === undefined ? '' : `/${about}`}`,
  settle: (run: string): string => `${run}/settle`,
} as const;

/** Task queues on which engines are started and watched (T2.5). */
export interface IacQueues {
  /** Hosts of the installation itself, for executionMode `local`. */
  local: string;
  /** Hosts of a pool, for executionMode `agent`. */
  pool: (pool: string) => string;
  /** One host, by the id that it keeps in its work folder. */
  host: (hostId: string) => string;
}

/** The queues of a cluster, by the first eight characters of its id. */
export function iacQueues(cluster: string): IacQueues {
  const local = `drover-iac-${cluster}`;
  return { local, pool: (pool) => `${local}/${pool}`, host: (hostId) => `${local}/host/${hostId}` };
}

/** Signals beyond those that workflows of every kind have. */
export const TF_SIGNALS = {
  /** To a workspace, a {@link QueuedRun}: it waits for its turn. Sent again every ten minutes until it is granted. */
  enqueue: 'enqueue',
  /** To a workspace, `{run}`: it waits no longer. */
  leave: 'leave',
  /** To a workspace, `{run}`: it has given back what it had. */
  released: 'released',
  /** To a workspace, a {@link ClosedRun}: the bridge has found its workflow ended without a word, or gone. */
  runClosed: 'runClosed',
  /** To a run, a {@link Granted}. May come again. */
  granted: 'granted',
  /** To a run, a {@link Waiting}: why it is not its turn. */
  locked: 'locked',
  /** To a run, from its operation: an {@link OperationTold}. It is shown, and decides nothing. */
  operation: 'operation',
  /** To a run, from a stage of tasks: a list of {@link TaskResult}. It is shown, and decides nothing. */
  tasks: 'tasks',
} as const;

/** Update of a run or a workspace, with {@link RequestNotice}; answers with {@link RequestOutcome} (T1.8). */
export const REQUEST_UPDATE = 'request';
/** Query of a run, without an argument: a `TfRunUpdate`, all of it. */
export const PROGRESS_QUERY = 'progress';
/** Query of a workspace, without an argument: {@link QueueView}. */
export const QUEUE_QUERY = 'queue';

/** Input of {@link TF_WORKFLOWS.run}. Only where to find things: all that decides is pinned (T5.1). */
export interface TfRunInput {
  /** First eight characters of the kube-system namespace's uid. */
  cluster: string;
  object: ObjectRef;
  workspace: { name: string; uid: string };
  type: RunType;
  isReconcile: boolean;
  /** creationTimestamp of the object. */
  createdAt: string;
  mirror: MirrorOptions;
  times?: Partial<TfTimes>;
  /** After it has asked so often for its turn it continues as new. Absent: 500. */
  maxAsks?: number;
}

/** Times in milliseconds. Inputs, so that no test waits for them. */
export interface TfTimes {
  /** Between two `enqueue` of a run that waits (T3.5). */
  enqueue: number;
  /** From the last sign of life of a runner to `HostSilent` (T7.5). */
  hostSilent: number;
  /** Between two Events about something that waits for a person. */
  remind: number;
  /** After a host said that it is full (T2.5). */
  hostFull: number;
  /** How long a host's own queue may be silent before its record is watched from the main one (T16.1). */
  hostQueue: number;
  /** From the interrupt of an apply to `Stuck` (T7.7). */
  stuck: number;
  /** From the interrupt of a plan to its kill, and of an apply to the earliest kill (T15.2, T15.3). */
  kill: number;
  /** How long a task that was not passed may be overridden, where it says so (T10.6). */
  override: number;
  /** First and longest time between two looks at task results. */
  taskPoll: number;
  maxTaskPoll: number;
}

/** Times of a usual run. */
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

/** `plan` is read as `plan_only`. */
export type RunType = 'plan_only' | 'plan_and_apply' | 'drift_check';
/** When tasks are called. */
export type TaskStage = 'pre_plan' | 'post_plan' | 'pre_apply' | 'post_apply';
/** What targets are told of (T11.1). */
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

/** What the workflow of a workspace is told of its object. Nothing of its content: that is pinned for each run. */
export interface WorkspaceDesired {
  locked?: { reason: string };
  maxConcurrentPlans: number;
  drift?: { intervalMs: number; startTime: string; endTime: string; timeZone: string };
  /** Whether it may go while its state has resources. Absent: Refuse. */
  deletionPolicy?: 'Refuse' | 'Orphan';
  /** After so many grants the workflow continues as new. Absent: 500. */
  maxGrants?: number;
  /** Times of what the workflow of a workspace starts. */
  times?: Partial<TfTimes>;
}

/** A run that waits for its turn. */
export interface QueuedRun {
  /** Uid. */
  run: string;
  name: string;
  workflowId: string;
  type: RunType;
  isReconcile: boolean;
  createdAt: string;
}

/** The turn of a run: for the slot, or only to plan beside others. It takes the slot itself, by `tfGrant`. */
export interface Granted {
  run: string;
}

/** Why something does not go on, in a stable word and for a person. */
export interface Waiting {
  reason: string;
  message: string;
}

/** A run whose workflow is no more. */
export interface ClosedRun {
  run: string;
  name: string;
  workflowId: string;
  how: 'terminated' | 'failed' | 'timedOut' | 'lost';
}

/** A workspace that was deleted, and whose name another one has now. */
export interface FormerWorkspace {
  uid: string;
  /** In which the run has its slot; absent where it has none. */
  turn?: number;
}

/** Who is where in the queue of a workspace. */
export interface QueueView {
  locked?: { reason: string };
  /** The run that has the turn to change the state. */
  current?: QueuedRun;
  planning: QueuedRun[];
  waiting: QueuedRun[];
}

/** A person's request, which admission has recorded at the object (T1.8). */
export interface RequestNotice {
  id: string;
}

/** What came of a request. Refused: reasons of T6.5, for a person. */
export type RequestOutcome =
  | { kind: 'done'; message: string }
  | { kind: 'refused'; reason: string; message: string };

/** Input of {@link TF_WORKFLOWS.operation}. */
export interface TfOperationInput {
  cluster: string;
  /** Workflow id of the run, which is told. */
  parent: string;
  operation: OperationId;
  run: string;
  place: ExecutionPlace;
  times: TfTimes;
  /** Handed on when it continues as new. */
  carried?: { hostId: string; revision: number };
  /** When a host was first asked, where it has continued as new before one had room. */
  waitingSince?: number;
}

/** Where an operation is carried out. */
export type ExecutionPlace = { mode: 'local' } | { mode: 'agent'; pool: string } | { mode: 'k8s' };

/** Input of {@link TF_WORKFLOWS.taskStage}. */
export interface TfTaskStageInput {
  cluster: string;
  parent: string;
  run: string;
  stage: TaskStage;
  /** Names of the tasks of the stage, as pinned: those of the global namespace as `namespace/name`. */
  tasks: { name: string; isMandatory: boolean; timeoutMs: number; maxRunMs: number }[];
  times: TfTimes;
}

/** Input of {@link TF_WORKFLOWS.notify}. */
export interface TfNotifyInput {
  cluster: string;
  parent: string;
  run: string;
  event: RunEvent;
  /** Tells one reason of `attention_required` from another. */
  about?: string;
  targets: string[];
}

/** Input of {@link TF_WORKFLOWS.settle}. */
export interface TfSettleInput {
  cluster: string;
  workspace: ObjectRef;
  closed: ClosedRun;
  /** Where its operations are carried out. Absent: their records alone are followed. */
  place?: ExecutionPlace;
  /** In which it has the slot; absent where it has none. */
  turn?: number;
  /** The workspace that it has worked on, where that is another one: its state stays there. */
  former?: { uid: string };
  times: TfTimes;
}

/** How a run ends that had no workflow any more. */
export interface TfSettleResult {
  phase: 'failed' | 'apply_unknown';
  reason: string;
  message: string;
  /** What may or may not exist, of `apply_unknown` (T8.9). */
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

/** What `attention_required` can be about. */
export const TROUBLES = ['HostSilent', 'Stuck', 'Saving'] as const;
