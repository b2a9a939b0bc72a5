/**
 * The stored records of a workspace. Values that the store does not interpret are typed `unknown` and kept unchanged.
 */

/** The holder of a workspace's slot, which is the right to change the workspace (T3.3). */
export type SlotHolding =
  | { kind: 'run'; holder: string; since: string; over?: RecoveryHolding }
  | RecoveryHolding
  /** A user or a user's engine. `holder` is the lock ID, and `info` is the lock body as the engine sent it. */
  | { kind: 'user'; holder: string; since: string; user: string; info: string; over?: RecoveryHolding };

/**
 * Holds the slot after an apply with an unknown outcome. A reconcile run, or a user who repairs the state, may take it
 * over.
 */
export interface RecoveryHolding {
  kind: 'recovery';
  /** The run whose outcome is unknown. */
  holder: string;
  since: string;
  reason: string;
}

/** The single top-level record of a workspace. */
export interface WorkspaceRow {
  /** The namespace and name of the Workspace, once the bridge has reported them. */
  object?: { namespace: string; name: string };
  /** Set if a user has locked the workspace. The slot is not granted, and no apply starts (T3.2). */
  locked?: { reason: string; since: string };
  /** Whether the Workspace has secret variables. */
  hasSecrets?: boolean | undefined;
  /** When the namespace of the Workspace was created. */
  namespaceCreated?: string | undefined;
  /** Increases with every grant and never decreases. */
  turn: number;
  held?: SlotHolding;
  /** The number of the latest version of any kind. */
  lastVersion: number;
  /** The number of the latest final version. */
  final?: number;
  /** The number of the latest late version (T7.5). */
  late?: number;
  /** The run whose apply started last. Its snapshot and plan do not expire (T5.1). */
  lastApply?: string;
  /** A user has declined the state of a former workspace of the same name (T9.6). */
  startsEmpty?: true;
}

/** The identifying metadata of a state. */
export interface StateFacts {
  lineage: string;
  serial: number;
  engineVersion: string;
  bytes: number;
}

/** A reference to stored content. */
export interface StoredContent {
  /** Plain SHA-256. */
  digest: string;
  bytes: number;
  /** The digest keyed with a key of the keyring. It is stable for the same content and key. */
  keyed: string;
  /** The name of the blob. */
  blob: string;
}

/** A stored version of a state (T9.3). */
export interface VersionRow {
  n: number;
  /** `temp`: stored during an apply. `late`: stored by an operation after its run had moved on without it. */
  kind: 'final' | 'temp' | 'late';
  content: StoredContent;
  facts: StateFacts;
  /** The number of resource instances in the state. */
  resourceCount: number;
  /** ISO 8601. */
  at: string;
  turn: number;
  by: { operation: string } | { user: string };
  /** For a rollback, the version that was restored. */
  rollbackOf?: number;
}

/** A run as the bridge pinned it (T5.1). */
export interface PinRow {
  run: string;
  workspace: string;
  pin: unknown;
  at: string;
  /** When the run ended. */
  endedAt?: string;
  /** A tombstone: the run's data has expired, and the run can never be pinned again. */
  isGone?: true;
}

/** The lifecycle state of an operation (T7.1). */
export type OperationRecordRow =
  | { state: 'prepared'; at: string }
  | { state: 'started'; at: string; runner: unknown }
  | { state: 'ended'; at: string; result: unknown }
  | { state: 'revoked'; at: string; reason: string }
  | { state: 'lost'; at: string; proof: unknown; found?: unknown };

/** The orders for an operation's runner. */
export interface ControlRow {
  interrupt?: { by: 'request' | 'revoked' | 'released'; reason: string };
  kill?: { reason: string; afterMs?: number };
}

export interface OperationRow {
  id: string;
  run: string;
  kind: 'plan' | 'apply';
  spec: unknown;
  record: OperationRecordRow;
  /** The host that the operation is assigned to while it is prepared. */
  hostId: string;
  /** The turn of the run's slot when its plan was prepared. Absent if the run held no slot. */
  turn?: number;
  nonce?: string;
  /** The runner that called `begin`. */
  runner?: unknown;
  control: ControlRow;
  revision: number;
  /** The state version that this operation made final. */
  final?: VersionRow;
}

/** The latest heartbeat of an operation. It may be lost in a power failure, because the runner repeats it. */
export interface HeartbeatRow {
  at: string;
  runner: unknown;
  step: string;
  waiting?: { reason: string; message: string };
  /** One entry for each action and address. Only the first entries are kept, up to a limit. */
  moves: { address: string; action: string; status: string; id?: string }[];
  interrupted?: unknown;
  /** The stored length of each log stream, in bytes. */
  log: Record<string, number>;
  revision: number;
}

export interface ArtifactRow extends StoredContent {
  name: string;
  at: string;
}

/** A run task that has been called, or is about to be, at one stage of a run (T10.3). */
export interface TaskRow {
  id: string;
  run: string;
  stage: string;
  /** The task's name in the run's pin. */
  task: string;
  /** When it was first called, ISO 8601. */
  at: string;
  /** When the task's endpoint last responded or called back. */
  heardAt?: string;
  /** `timeoutMs` limits how long the task may be silent, and `maxRunMs` its total duration. */
  timeoutMs: number;
  maxRunMs: number;
  /** The number of requests that were allowed to be sent. */
  sends: number;
  /** `pending`: the endpoint has not responded yet. */
  status: 'pending' | 'running' | TaskEnd;
  message?: string;
  url?: string;
  outcomes?: StoredContent;
  endedAt?: string;
  /** Whether the task itself reported the result. */
  isVerdict?: true;
  override?: { by: string; at: string; comment: string };
}

/** How a task ends. The task itself reports `passed` and `failed`. */
export type TaskEnd = 'passed' | 'failed' | 'error' | 'timeout' | 'unreachable' | 'cancelled';
