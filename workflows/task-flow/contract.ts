/**
 * The contract between the task-flow workflow, an operator's worker, its bridge and the CLI. Workflow histories contain
 * only this data.
 */
import type { EventType } from '../../api/core/warning.js';

export const FLOW_WORKFLOW = 'flowEntity';

/**
 * Signals in addition to those of every entity. Any Temporal client can send one, so none is trusted without checking
 * the cluster.
 */
export const FLOW_SIGNALS = {
  /** Stops the flow until a user intervenes. */
  cancel: 'cancel',
  /** A {@link RescueHint}. */
  rescue: 'rescue',
  /** Another client may have written the status. */
  repair: 'repair',
} as const;

/** The query that returns a {@link FlowReport}. */
export const STATE_QUERY = 'state';

/** The status of an object whose flow has exhausted its retries. */
export const ARCHIVED = 'Failed';

/** Timeout for a read-only call, in milliseconds. */
export const READ_TIMEOUT_MS = 30_000;

/** The task queue for an operator's workflows and tasks. */
export const operatorQueue = (cluster: string, operator: string): string =>
  `drover-${cluster}-op-${operator}`;
/** The task queue for read-only calls, so that they never delay side effects. */
export const waitsQueue = (queue: string): string => `${queue}-waits`;
/** The task queue for the operator's bridge. */
export const bridgeQueue = (queue: string): string => `${queue}-bridge`;

/** The workflow ID prefix for a kind. */
export const flowIdPrefix = (cluster: string, kind: { plural: string; group: string }): string =>
  `fl/${cluster}/${kind.plural}.${kind.group}/`;

/** A stable CamelCase reason and a human-readable message. */
export interface FlowNotice {
  reason: string;
  message: string;
}

/** A task or a wait without its code. */
export interface StepOutline {
  name: string;
  sort: 'task' | 'wait';
  timeoutMs: number;
  deadlineMs: number;
  skippable: boolean;
  settles: boolean;
}

/** A fan-out without its code. */
export interface EachOutline {
  name: string;
  sort: 'each';
  parallel: number;
  skippable: boolean;
  steps: StepOutline[];
}

/**
 * A flow without its code. A flow in progress keeps its outline, even if a new version of the operator defines it
 * differently.
 */
export interface FlowOutline {
  name: string;
  on: string;
  to: string;
  tasks: (StepOutline | EachOutline)[];
  strategy: 'retry over' | 'retry from current' | 'Pause';
  failureStatus: string;
  /** Whether a failure ends the flow in `failureStatus`. */
  leavesOnFailure: boolean;
  maxRetry: number;
  /** The initial backoff. */
  backoffMs: number;
  isDeletion: boolean;
  hasPlan: boolean;
  hasOnCut: boolean;
  takes: boolean;
}

/** Whether work on an object is blocked and whether the object is being deleted, as read from the API server. */
export interface ObjectStanding {
  /** Why no work may start: the object is paused, protected, locked (`Taken`) or invalid. */
  blocked?: FlowNotice;
  deletion?:
    | { way: 'flow'; status: string }
    /** There is nothing to clean up. */
    | { way: 'release' }
    /** The object is a run, and its flow decides how it ends. */
    | { way: 'finish' };
}

/** The position of an attempt in a flow. */
export interface FlowPosition {
  task: string;
  /** The idempotency key. */
  key: string;
  round: number;
  plan?: unknown;
  item?: string;
}

/** Requests from the workflow to the worker. `open` finds the point where the workflow starts. */
export type WorkerRequest =
  | { op: 'open' }
  /** Calls `observe` and decides what follows from the status. */
  | { op: 'decide' }
  | { op: 'observe' }
  | { op: 'plan'; flow: string; previous?: unknown }
  | { op: 'onCut'; flow: string }
  | { op: 'items'; place: FlowPosition }
  | { op: 'run' | 'until' | 'settle'; place: FlowPosition; timeoutMs: number };

/** Requests from the workflow to the bridge. */
export type BridgeRequest =
  | { op: 'mirror'; view: FlowView; events: FlowEvent[]; isRepair: boolean }
  | { op: 'acquire' }
  | { op: 'confirm'; hint: RescueHint }
  | { op: 'answer'; hint: RescueHint; refusal?: FlowNotice }
  | { op: 'release' };

export type FlowRequest = WorkerRequest | BridgeRequest;

/** The argument of every activity. */
export interface FlowCall<R extends FlowRequest = FlowRequest> {
  object: { kind: string; namespace: string; name: string; uid: string };
  request: R;
  status: string;
  /**
   * The standing as the workflow last saw it. If the object's standing differs, the worker does nothing and replies
   * `changed`.
   */
  standing: ObjectStanding;
  /** For a run: the spec that it started with. */
  spec?: unknown;
  notes?: unknown;
  /** Whether an attempt has ended without a result since the notes were written. */
  interrupted?: boolean;
  /** Whether the work was started by another workflow or another operator. */
  takenUp?: boolean;
  /** The generation of the spec that led to the status, if this workflow knows it. */
  statusGeneration?: number;
}

/** The position in a flow that an object's status records. */
export interface FlowResumePoint {
  flow: FlowOutline;
  index: number;
  retryCount: number;
  hasFailed: boolean;
  /** Why the flow was waiting for manual action, if it was. */
  heldFor?: string;
}

/** What follows from a status. */
export type FlowDecision =
  | { next: 'flow'; flow: FlowOutline }
  /** `startsOver`: the object leaves a terminal status because its spec has changed. */
  | { next: 'status'; status: string; why?: FlowNotice; startsOver?: boolean }
  | { next: 'idle'; generation: number; unready?: FlowNotice }
  /** `generation` is set if a later generation starts the object over. */
  | { next: 'terminal'; generation?: number }
  | { next: 'end'; succeeded: boolean };

/** Why a call has no result yet. The call is retried. */
export type FlowSetback =
  /** A temporary error. The deadline clock keeps running. */
  | ({ kind: 'transient' } & FlowNotice)
  /** The outcome is unknown: the peer is unreachable, or no worker defines the task. The deadline clock stops. */
  | ({ kind: 'stalled' } & FlowNotice)
  /** The worker process died or abandoned the attempt. */
  | { kind: 'lost' }
  /** The object's lane (its concurrency group) is full. */
  | { kind: 'busy' }
  /** The object's annotation names a different workflow. */
  | { kind: 'foreign' }
  | { kind: 'gone' }
  | { kind: 'changed'; standing: ObjectStanding };

/** The result of a call that completed. */
export type FlowOutcome =
  | { kind: 'done' }
  | ({ kind: 'failed' } & FlowNotice)
  | ({ kind: 'pending'; notes?: unknown; atOnce?: boolean } & FlowNotice)
  | { kind: 'goTo'; status: string; why: FlowNotice; notes?: unknown }
  | {
      kind: 'opened';
      status: string;
      takenUp: boolean;
      quietMs: number;
      resume?: FlowResumePoint;
      spec?: unknown;
      why?: FlowNotice;
    }
  /** The definition does not know the status, flow or task that the object's status names. */
  | { kind: 'unknown'; status: string; message: string }
  | { kind: 'decided'; decision: FlowDecision }
  | { kind: 'planned'; generation: number; plan: unknown }
  | { kind: 'items'; items: string[] }
  | { kind: 'confirmed'; rescue: Rescue };

/** The result of every activity. */
export type FlowReply = (FlowOutcome | FlowSetback) & {
  generation?: number;
  /** The status fields that the operator's author defines. */
  shown?: object;
};

/**
 * Names a rescue object, or gives a verb. A verb is honored only if the operator allows control through Temporal
 * signals.
 */
export interface RescueHint {
  name?: string;
  uid?: string;
  verb?: string;
  targetStatus?: string;
}

/** An action that a user has requested on a flow. */
export type Rescue = { by: string } & (
  | { verb: 'retry' | 'skip' | 'cancel' }
  | { verb: 'reset'; targetStatus: string }
);

export interface FlowEvent extends FlowNotice {
  type: EventType;
  key: string;
}

export interface FlowCondition extends FlowNotice {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  /** Set by the bridge, not by the workflow (F2.8). */
  observedGeneration?: number;
}

export type TaskStatus = 'pending' | 'running' | 'successful' | 'failed';

/** `status.operationContext`. */
export interface ContextView {
  name: string;
  tasks: string[];
  task: string;
  idx: number;
  taskStatus: TaskStatus;
  taskId: string;
  targetStatus: string;
  failureRule: { failureStrategy: string; failureStatus: string; retryCount: number; maxRetry: number };
  flowRun: number;
  since: string;
  plan?: string;
  items?: { name: string; task: string; taskStatus: TaskStatus }[];
  deadline?: string;
  message?: string;
}

/** Everything that the workflow writes to an object's status. */
export interface FlowView {
  status: string;
  operationContext?: ContextView;
  /** The workflow has not adopted the object's existing `operationContext`, so it is left unchanged. */
  keepsContext?: boolean;
  observedGeneration?: number;
  conditions: FlowCondition[];
  shown?: object;
}

/** The result of {@link STATE_QUERY}. Unlike the status, it includes the context of an archived flow. */
export interface FlowReport extends FlowView {
  finished: { ms: number; skipped: boolean }[];
}
