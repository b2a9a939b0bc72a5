/**
 * The activities of Terraform runs on workers and hosts (T17.1). Expected outcomes are returned as values. Thrown
 * errors are retried.
 */
import type { EngineIdentity } from '../../../api/terraform/engine/engine.js';
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import type { ResourceMove } from '../../../api/terraform/operation/result.js';
import type { OperationId, OperationStep } from '../../../api/terraform/operation/terms.js';
import type { PlanFacts, WithheldOutput } from '../../../api/terraform/plans/facts.js';
import type { ApplyVerdict, PlanVerdict } from '../../../api/terraform/operation/verdict.js';
import type { InDoubt } from '../../../api/terraform/operation/result.js';
import type { ExecutionPlace, RunEvent, TaskResult, TaskStage, WaitingReason } from '../contract.js';
import type { TfRunUpdate } from './updates.js';

/** A rejection, with a machine-readable reason and a human-readable message. */
export interface TfRefusedAnswer {
  kind: 'refused';
  reason: string;
  message: string;
}

/** The result of requesting the workspace's slot. */
export type GrantAnswer =
  | { kind: 'granted'; turn: number }
  /** The slot is held by another run, a user's engine or a recovery, or the workspace is locked. */
  | ({ kind: 'held'; by: 'run' | 'user' | 'recovery' | 'lock' } & WaitingReason);

/** The result of fetching a run's inputs. */
export type FetchAnswer =
  | {
      kind: 'fetched';
      lineage: string;
      serial: number;
      commit?: string;
      vcs?: TfRunUpdate['vcs'];
      /** Describes the files of the repository that the run does not get. */
      omitted?: string;
      warnings?: TfRunUpdate['warnings'];
    }
  | TfRefusedAnswer;

/** The result of starting an operation. */
export type StartAnswer =
  /** A runner has the operation, either now or from an earlier attempt. `host` is the host's display name. */
  | { kind: 'started'; hostId: string; host: string }
  /** The host is running its maximum number of engines (T2.5). */
  | { kind: 'full'; message: string }
  | TfRefusedAnswer;

/** The progress of an operation. Large and secret data stays in the store. */
export interface OperationUpdate {
  operation: OperationId;
  revision: number;
  host?: string;
  step?: OperationStep;
  /** What the runner is waiting for. */
  waiting?: WaitingReason;
  /** Why the pod of an operation in executionMode k8s does not start. Only `tfWatchOperation` reports it. */
  podProblem?: string;
  /** The progress of each started resource action, at most 200. */
  moves: ResourceMove[];
  /** The runner's last heartbeat. */
  heartbeatAt?: string;
  isInterrupted?: boolean;
  state: OperationRecord['state'];
  /** Set once the operation has finished. */
  end?: OperationEndUpdate;
}

/** The report that an operation's workflow sends to its run while it is in progress. */
export interface OperationReport {
  operation: OperationId;
  /** The latest progress of the operation. */
  news?: OperationUpdate;
  /** What the operation is waiting for. Absent while it makes progress. */
  waiting?: WaitingReason & { since: string };
}

/**
 * How an operation ended, as the worker evaluates it from the stored record (`evaluatePlanResult`,
 * `evaluateApplyResult`).
 */
export interface OperationEndUpdate {
  verdict:
    | { kind: 'plan'; verdict: PlanVerdict; plan?: { digest: string; facts: PlanFacts } }
    | { kind: 'apply'; verdict: ApplyVerdict }
    /** The operation did not start, and never will. */
    | { kind: 'revoked'; reason: string };
  engine?: EngineIdentity;
  /** The latest final state. */
  state?: { serial: number; lineage: string; resourceCount: number };
  inDoubt: InDoubt[];
  inDoubtCount: number;
  /** The non-sensitive outputs of the final state, as JSON. At most 1 KiB in total. */
  outputs?: Record<string, string>;
  /** The other outputs, if there are any. */
  withheldOutputs?: WithheldOutput[];
  /** The masked IDs of the changed resources, by address. */
  resourceIds?: Record<string, string>;
}

/** The activities on the main task queue, `taskQueues(cluster).worker`. */
export interface TfMainActivities {
  /** Acquires the workspace's slot for a pinned run, by incrementing the turn with compare-and-set (T3.3). */
  tfGrant: (task: { run: string }) => Promise<GrantAnswer>;
  /**
   * Releases the slot that was acquired in `turn`. The server holds the slot for recovery if the apply's outcome is
   * unknown, and rejects the request while an apply may be in progress (T3.4, T8.8).
   */
  tfRelease: (task: { run: string; turn: number }) => Promise<{ kind: 'free' } | { kind: 'recovery' }>;
  /** Reads the configuration, variables and remote outputs as the workspace's service account, and stores them (T5). */
  tfFetch: (task: { run: string }) => Promise<FetchAnswer>;
  /** Revokes an operation that has not started (T15.2). */
  tfRevoke: (task: {
    run: string;
    operation: OperationId;
    reason: string;
  }) => Promise<{ kind: 'revoked' } | { kind: 'begun' }>;
  /** Like `tfWatchOperation`, but reads only the store. Used when the operation's host does not respond. */
  tfWatchRecord: (task: WatchTask) => Promise<OperationUpdate>;
  /** Calls one task: creates its result record, and sends the request until it is acknowledged (T10.2, T10.3). */
  tfSendTask: (task: { run: string; stage: TaskStage; task: string }) => Promise<TaskResult>;
  /**
   * Returns the stored task results of a stage, and times out overdue tasks (T10.5).
   *
   * @param task.seen the digest of the known results; waits up to `waitMs` for them to change
   */
  tfTaskResults: (task: {
    run: string;
    stage: TaskStage;
    seen?: string;
    waitMs?: number;
  }) => Promise<TaskResult[]>;
  /** Marks the tasks that have no result yet as `cancelled`. */
  tfCancelTasks: (task: { run: string; stage: TaskStage }) => Promise<TaskResult[]>;
  /** Notifies one target (T11.3). Throws if a retry may help. */
  tfDeliver: (task: {
    run: string;
    event: RunEvent;
    about?: string;
    reason?: string;
    target: string;
    attempt: number;
  }) => Promise<DeliveryAnswer>;
}

/**
 * The activities on the executing task queue: `iacQueues(cluster).local`, a pool's queue, or the main queue in k8s
 * mode.
 */
export interface TfExecutingActivities {
  /** Prepares the operation and hands it to a runner, or adopts the runner that already has it (T7.4). */
  tfStartOperation: (task: {
    run: string;
    operation: OperationId;
    place: ExecutionPlace;
    /**
     * When the operation first tried to start, in milliseconds since the Unix epoch. The oldest gets capacity first.
     */
    since?: number;
    /** How long a full host may wait for capacity before it responds. */
    waitMs?: number;
  }) => Promise<StartAnswer>;
}

/** The activities on a host's task queue, or on the main queue in k8s mode. */
export interface TfHostActivities {
  /**
   * Waits for a revision newer than the known one, and returns the update. It returns immediately when the operation
   * has finished, and otherwise after 2 s, growing to a minute. It also recovers the data of a crashed runner (T7.4).
   */
  tfWatchOperation: (task: WatchTask) => Promise<OperationUpdate>;
}

/** The input of a watch. `revision` is the last known revision. */
export interface WatchTask {
  run: string;
  operation: OperationId;
  revision: number;
  place: ExecutionPlace;
  /** How long to wait for a change, in milliseconds. */
  waitMs: number;
}

/** The result of a notification delivery. */
export interface DeliveryAnswer {
  status: 'success' | 'failed';
  responseStatusCode?: number;
  errorMessage?: string;
}
