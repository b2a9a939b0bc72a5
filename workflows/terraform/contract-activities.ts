/** Activities of Terraform runs on workers and hosts (T17.1). Expected ends are values; what is thrown is tried again. */
import type { EngineIdentity } from '../../api/terraform/engine.js';
import type { OperationRecord } from '../../api/terraform/operation.js';
import type { ResourceMove } from '../../api/terraform/operation-result.js';
import type { OperationId, OperationStep } from '../../api/terraform/operation-terms.js';
import type { PlanFacts } from '../../api/terraform/plan-facts.js';
import type { ApplyVerdict, PlanVerdict } from '../../api/terraform/verdict.js';
import type { InDoubt } from '../../api/terraform/operation-result.js';
import type { ExecutionPlace, RunEvent, TaskResult, TaskStage, Waiting } from './contract.js';

/** Why something is not done, in a stable word and for a person. */
export interface Refused {
  kind: 'refused';
  reason: string;
  message: string;
}

/** What became of a grant. */
export type GrantAnswer =
  | { kind: 'granted'; turn: number }
  /** Somebody else has the slot: a run, a person's engine, a recovery; or the workspace is locked. */
  | ({ kind: 'held'; by: 'run' | 'user' | 'recovery' | 'lock' } & Waiting);

/** What was fetched for a run. */
export type FetchAnswer = { kind: 'fetched'; lineage: string; serial: number; commit?: string } | Refused;

/** What became of the start of an operation. */
export type StartAnswer =
  /** A runner has it, now or since before. `host`: its name, for a person. */
  | { kind: 'started'; hostId: string; host: string }
  /** The host has as many engines as it may have (T2.5). */
  | { kind: 'full'; message: string }
  | Refused;

/** How far an operation is. What is large or secret stays in the store. */
export interface OperationNews {
  operation: OperationId;
  revision: number;
  host?: string;
  step?: OperationStep;
  /** How far each action on a resource is that was begun; 200 at most. */
  moves: ResourceMove[];
  /** Last sign of life of its runner. */
  heartbeatAt?: string;
  isInterrupted?: boolean;
  state: OperationRecord['state'];
  /** Once it is over. */
  end?: OperationEndNews;
}

/** What an operation tells its run while it goes on. */
export interface OperationTold {
  operation: OperationId;
  news?: OperationNews;
  /** What it waits for; absent while it goes on. */
  waiting?: Waiting & { since: string };
}

/** How an operation ended, judged by the worker from what the store has (`judgePlan`, `judgeApply`). */
export interface OperationEndNews {
  verdict:
    | { kind: 'plan'; verdict: PlanVerdict; plan?: { digest: string; facts: PlanFacts } }
    | { kind: 'apply'; verdict: ApplyVerdict }
    /** It was not begun, and never will be. */
    | { kind: 'revoked'; reason: string };
  engine?: EngineIdentity;
  /** Newest final state. */
  state?: { serial: number; lineage: string; resourceCount: number };
  inDoubt: InDoubt[];
  inDoubtCount: number;
  /** Outputs of the final state that are not sensitive, as JSON; 1 KiB in all. */
  outputs?: Record<string, string>;
}

/** On the main queue `taskQueues(cluster).worker`. */
export interface TfMainActivities {
  /** Takes the slot of its workspace for a pinned run: the turn is raised by compare-and-set (T3.3). */
  tfGrant: (task: { run: string }) => Promise<GrantAnswer>;
  /**
   * Gives it back, in its turn; the server keeps it for a recovery where the end of the apply is not known, and refuses
   * while an apply may be under way (T3.4, T8.8).
   */
  tfRelease: (task: { run: string; turn: number }) => Promise<{ kind: 'free' } | { kind: 'recovery' }>;
  /** Reads configuration, variables, outputs of others as the account of the workspace, and stores them (T5). */
  tfFetch: (task: { run: string }) => Promise<FetchAnswer>;
  /** Revokes what was not begun (T15.2). */
  tfRevoke: (task: {
    run: string;
    operation: OperationId;
    reason: string;
  }) => Promise<{ kind: 'revoked' } | { kind: 'begun' }>;
  /** Of an operation whose host does not answer: what the store says. Answers like `tfWatchOperation`. */
  tfWatchRecord: (task: WatchTask) => Promise<OperationNews>;
  /** Calls one task: its row is made, the request sent until it is acknowledged (T10.2, T10.3). */
  tfSendTask: (task: { run: string; stage: TaskStage; task: string }) => Promise<TaskResult>;
  /**
   * Results of a stage, as the store has them. Decides what is over time (T10.5).
   *
   * @param task.seen digest of those that are known: waits for others, as long as `waitMs`
   */
  tfTaskResults: (task: {
    run: string;
    stage: TaskStage;
    seen?: string;
    waitMs?: number;
  }) => Promise<TaskResult[]>;
  /** Ends what has no result yet as `cancelled`. */
  tfCancelTasks: (task: { run: string; stage: TaskStage }) => Promise<TaskResult[]>;
  /** Tells one target (T11.3). Throws while another attempt may help. */
  tfDeliver: (task: {
    run: string;
    event: RunEvent;
    about?: string;
    target: string;
    attempt: number;
  }) => Promise<DeliveryAnswer>;
}

/** On the executing queue: `iacQueues(cluster).local`, that of a pool, or for k8s the main one. */
export interface TfExecutingActivities {
  /** Prepares the operation and hands it to a runner; adopts one that has it already (T7.4). */
  tfStartOperation: (task: {
    run: string;
    operation: OperationId;
    place: ExecutionPlace;
    /** When a host was first asked, in milliseconds since the epoch: the oldest gets room first. */
    since?: number;
    /** How long a full host may wait for room before it answers. */
    waitMs?: number;
  }) => Promise<StartAnswer>;
}

/** On the queue of a host; for k8s the main one. */
export interface TfHostActivities {
  /**
   * Waits for a revision above the one that is known and answers with what is new: at once when the operation is over,
   * else after 2 s, growing to a minute. Brings home what a dead runner has left (T7.4).
   */
  tfWatchOperation: (task: WatchTask) => Promise<OperationNews>;
}

/** What is known already. */
export interface WatchTask {
  run: string;
  operation: OperationId;
  revision: number;
  place: ExecutionPlace;
  /** How long to wait for something new, in milliseconds. */
  waitMs: number;
}

/** What came of a delivery. */
export interface DeliveryAnswer {
  status: 'success' | 'failed';
  responseStatusCode?: number;
  errorMessage?: string;
}
