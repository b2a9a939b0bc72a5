/** What the entity of a task flow, an operator's worker, its bridge and the command line agree on. Histories hold only this data. */

export const FLOW_WORKFLOW = 'flowEntity';

/** Signals beside those of every entity. Anybody may send one, so none is believed without a look at the cluster. */
export const FLOW_SIGNALS = {
  /** Stops the flow until a person acts. */
  cancel: 'cancel',
  /** A {@link RescueHint}. */
  rescue: 'rescue',
  /** Somebody else may have written the status. */
  repair: 'repair',
} as const;

/** The query that answers with a {@link FlowReport}. */
export const STATE_QUERY = 'state';

/** The status of an object whose flow has used up its retries. */
export const ARCHIVED = 'Failed';

/** The longest time of a call that only reads, in milliseconds. */
export const LOOK_MS = 30_000;

/** The queue of an operator's workflows and tasks. */
export const operatorQueue = (cluster: string, operator: string): string =>
  `drover-${cluster}-op-${operator}`;
/** The queue of what only reads, so that looks never hold up effects. */
export const waitsQueue = (queue: string): string => `${queue}-waits`;
/** The queue of the operator's bridge. */
export const bridgeQueue = (queue: string): string => `${queue}-bridge`;

/** What the workflow ids of a kind begin with. */
export const flowIdPrefix = (cluster: string, kind: { plural: string; group: string }): string =>
  `fl/${cluster}/${kind.plural}.${kind.group}/`;

/** A stable CamelCase reason, and a sentence for a person. */
export interface Notice {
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

/** A flow without its code. A flow under way keeps its outline, whatever a new version of the operator says. */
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
  /** The first back-off. */
  backoffMs: number;
  isDeletion: boolean;
  hasPlan: boolean;
  hasOnCut: boolean;
  takes: boolean;
}

/** What decides whether anything may be done for an object, as read from the API server. */
export interface Standing {
  /** Why nothing may begin: paused, protected, taken, invalid. */
  blocked?: Notice;
  deletion?:
    | { way: 'flow'; status: string }
    /** There is nothing to clean up. */
    | { way: 'release' }
    /** The object is a run, whose flow says how it ends. */
    | { way: 'finish' };
}

/** Where in a flow an attempt stands. */
export interface Place {
  task: string;
  /** The idempotency key. */
  key: string;
  round: number;
  plan?: unknown;
  item?: string;
}

/** What the entity asks of the worker. */
export type WorkerRequest =
  | { op: 'open' }
  /** Observes, and says what the status leads to. */
  | { op: 'decide' }
  | { op: 'observe' }
  | { op: 'plan'; flow: string; previous?: unknown }
  | { op: 'onCut'; flow: string }
  | { op: 'items'; place: Place }
  | { op: 'run' | 'until' | 'settle'; place: Place; timeoutMs: number };

/** What the entity asks of the bridge. */
export type BridgeRequest =
  | { op: 'mirror'; view: FlowView; events: FlowEvent[]; isRepair: boolean }
  | { op: 'acquire' }
  | { op: 'confirm'; hint: RescueHint }
  | { op: 'answer'; hint: RescueHint; refusal?: Notice }
  | { op: 'release' };

export type FlowRequest = WorkerRequest | BridgeRequest;

/** The argument of every activity. */
export interface FlowCall<R extends FlowRequest = FlowRequest> {
  object: { kind: string; namespace: string; name: string; uid: string };
  request: R;
  status: string;
  /** What the entity believes. Where the object says otherwise, the worker does nothing and answers `changed`. */
  standing: Standing;
  /** Of a run: the spec that it began with. */
  spec?: unknown;
  notes?: unknown;
  /** Whether an attempt has ended without an answer since the notes were written. */
  interrupted?: boolean;
  /** Whether the work was begun by another workflow or another operator. */
  takenUp?: boolean;
}

/** Where the status of an object says that its flow stood. */
export interface Resumption {
  flow: FlowOutline;
  index: number;
  retryCount: number;
  hasFailed: boolean;
  /** Why it waited for a person, if it did. */
  heldFor?: string;
}

/** What a status leads to. */
export type Decision =
  | { next: 'flow'; flow: FlowOutline }
  | { next: 'status'; status: string; why?: Notice }
  | { next: 'idle'; generation: number; unready?: Notice }
  | { next: 'terminal' }
  | { next: 'end'; succeeded: boolean };

/** Why there is no answer yet. The call is made again. */
export type Setback =
  /** May be over soon. The deadline runs. */
  | ({ kind: 'transient' } & Notice)
  /** Nothing is known: the peer is silent, or no worker has the task. The deadline stands still. */
  | ({ kind: 'stalled' } & Notice)
  /** The process has died, or has given the attempt up. */
  | { kind: 'lost' }
  /** The lane is full. */
  | { kind: 'busy' }
  /** The object does not name the caller. */
  | { kind: 'foreign' }
  | { kind: 'gone' }
  | { kind: 'changed'; standing: Standing };

/** What an activity has found or done. */
export type Outcome =
  | { kind: 'done' }
  | ({ kind: 'failed' } & Notice)
  | ({ kind: 'pending'; notes?: unknown; atOnce?: boolean } & Notice)
  | { kind: 'goTo'; status: string; why: Notice; notes?: unknown }
  | {
      kind: 'opened';
      status: string;
      takenUp: boolean;
      quietMs: number;
      resume?: Resumption;
      spec?: unknown;
      why?: Notice;
    }
  /** The definition does not know the status, or the flow or task that it shows. */
  | { kind: 'unknown'; status: string; message: string }
  | { kind: 'decided'; decision: Decision }
  | { kind: 'planned'; generation: number; plan: unknown }
  | { kind: 'items'; items: string[] }
  | { kind: 'confirmed'; rescue: Rescue };

/** The result of every activity. */
export type FlowReply = (Outcome | Setback) & {
  generation?: number;
  /** The author's fields of the status. */
  shown?: object;
};

/** Names a rescue object; or says a verb, which counts only where the operator allows steering through Temporal. */
export interface RescueHint {
  name?: string;
  uid?: string;
  verb?: string;
  targetStatus?: string;
}

/** What a person has asked of a flow. */
export type Rescue = { by: string } & (
  | { verb: 'retry' | 'skip' | 'cancel' }
  | { verb: 'reset'; targetStatus: string }
);

export interface FlowEvent extends Notice {
  type: 'Normal' | 'Warning';
  key: string;
}

export interface FlowCondition extends Notice {
  type: string;
  status: 'True' | 'False' | 'Unknown';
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

/** All that the status of an object shows. */
export interface FlowView {
  status: string;
  operationContext?: ContextView;
  /** The object shows a context that the entity has not understood; it stays as it is. */
  keepsContext?: boolean;
  observedGeneration?: number;
  conditions: FlowCondition[];
  shown?: object;
}

/** The answer to {@link STATE_QUERY}. It has the context of an archived flow too. */
export interface FlowReport extends FlowView {
  finished: { ms: number; skipped: boolean }[];
}
