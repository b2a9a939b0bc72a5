/**
 * The API that runners, workers and the bridge use for one operation on `drover-server`, under `/ops/v1/<operation>/`.
 *
 * | Request                | Caller                 | Body -> response                                               |
 * | ---------------------- | ---------------------- | -------------------------------------------------------------- |
 * | `POST prepare`         | worker                 | {@link PrepareRequest} -> {@link PreparedOperation}            |
 * | `GET` of the operation | worker, runner         | -> {@link OperationView}; can wait: {@link OperationQuery}     |
 * | `POST begin`           | runner                 | {@link BeginRequest} -> {@link BeginAnswer}                    |
 * | `POST sync`            | runner                 | {@link SyncRequest} -> {@link SyncAnswer}                      |
 * | `GET state`            | runner                 | -> bytes of the latest final state; 204 if there is none       |
 * | `PUT state`            | runner, worker         | bytes -> {@link StateAnswer}; stores a provisional version     |
 * | `POST state`           | runner, worker         | {@link FinalStateRequest} -> {@link StateAnswer}               |
 * | `GET artefact/<name>`  | runner, worker         | -> bytes; 404 `NotStored`                                      |
 * | `PUT artefact/<name>`  | runner, worker         | bytes -> {@link StoredAnswer}                                  |
 * | `PUT result`           | runner, worker         | {@link OperationResult} -> {@link RecordAnswer}                |
 * | `POST revoke`          | worker, bridge         | {@link RevokeRequest} -> {@link RecordAnswer}                  |
 * | `POST control`         | bridge                 | {@link ControlRequest} -> {@link RecordAnswer}                 |
 * | `GET log/<stream>`     | anyone with log access | -> text of the stream, starting at `offset`                    |
 *
 * Every request carries a bearer token: the operation's, that of a worker or pool that serves the workspace, the
 * bridge's, or the projected token of the Job's pod. All requests are idempotent. Bodies and responses are JSON, except
 * for binary content, which carries {@link DIGEST_HEADER} and is accepted only if the digest matches. Errors are
 * returned as {@link OperationError}. Clients retry on status 500 and above, and when there is no response.
 */
import type { EngineIdentity, EngineName } from '../engine/engine.js';
import type { EngineOptions } from '../engine/options.js';
import type { InterruptCause, OperationResult, ResourceMove } from './result.js';
import type {
  ArtifactName,
  Digest,
  LogStream,
  OperationId,
  OperationKind,
  OperationStep,
  RunnerIdentity,
} from './terms.js';
import type { StateFacts } from '../state/state.js';

/** The base path of operations. It is followed by `/<id>/<request>`. */
export const OPERATIONS_PATH = '/ops/v1';

/** The SHA-256 of the body in lowercase hex. Set on requests and responses with a binary body. */
export const DIGEST_HEADER = 'drover-digest';

/** The work that a runner must do. The server derives it only from the pin and the snapshot (T5.1). */
export interface Operation {
  id: OperationId;
  /** The UIDs of the run and its workspace. */
  run: string;
  workspace: string;
  kind: OperationKind;
  engine: {
    name: EngineName;
    /** An exact version, or `latest`. */
    version: string;
    /** The version that `latest` prefers: in a recovery, the one that wrote the state (T2.4). */
    proven?: string | undefined;
    /** For an apply, the digest of the binary that created the plan. */
    digest?: Digest;
  };
  /** A directory inside the archive, or empty for its root. */
  workdir: string;
  /** The unkeyed SHA-256 of each input. An artifact that is not listed does not exist. */
  inputs: Partial<Record<ArtifactName, Digest>>;
  /** The expected state: as pinned for a plan, and as the plan saw it for an apply. `''` and 0 mean no state. */
  lineage: string;
  serial: number;
  plan: PlanOptions;
  /** Absent if all options have their defaults. */
  options?: EngineOptions;
  /** For a plan, whether an apply may follow, which needs the plan's working directory. */
  mayBeApplied?: true;
  /** The timeout of the engine's main step, in milliseconds: planTimeout or applyTimeout. */
  timeoutMs: number;
  /** The delay between interrupting and killing the engine. If absent, the runner's default applies. */
  killAfterMs?: number;
}

export interface PlanOptions {
  mode: 'normal' | 'destroy' | 'refreshOnly';
  targets: string[];
  replace: string[];
}

/** A drift check and a refresh-only run make the same kind of plan, but only the latter can be applied (T19.6). */
export const isDriftCheck = ({ plan, options }: Pick<Operation, 'plan' | 'options'>): boolean =>
  plan.mode === 'refreshOnly' && options?.refreshOnly !== true;

/** The lifecycle state of an operation (T7.1). It changes by compare-and-set, and only forward. */
export type OperationRecord =
  | { state: 'prepared'; at: string }
  | { state: 'started'; at: string; runner: RunnerIdentity }
  | { state: 'ended'; at: string; result: OperationResult }
  | { state: 'revoked'; at: string; reason: string }
  | { state: 'lost'; at: string; proof: DeathProof; found?: OperationResult };

/** Proof that a runner and its engine are dead (T7.5). */
export type DeathProof =
  | { kind: 'noProcess'; bootId: string }
  | { kind: 'otherBoot'; was: string; is: string }
  /** `cause` describes how the pod ended. */
  | { kind: 'podsEnded'; job: string; cause?: string | undefined }
  | { kind: 'released'; by: string; reason: string };

/** Sent by a worker before it hands an operation to a runner. */
export interface PrepareRequest {
  executionMode: 'local' | 'agent' | 'k8s';
  /** The host that will run it. While the operation is only prepared, another host can still get the same operation. */
  hostId: string;
}

/** The data that the worker writes to the operation's directory. */
export interface PreparedOperation {
  operation: Operation;
  record: OperationRecord;
  /** The operation's bearer token. Absent in k8s mode, where the pod has its own token. */
  token?: string;
}

/** Long-poll parameters for reading an operation. */
export interface OperationQuery {
  /** The last known revision. The server waits for a newer one, and returns the current view on timeout. */
  after?: number;
  /** The maximum wait in seconds, up to 60. Default 0. */
  wait?: number;
}

/** Why a runner is waiting before the engine's main step (T19.8). */
export interface RunnerWait {
  reason: string;
  message: string;
}

/** An operation as its watchers see it. */
export interface OperationView {
  operation: Operation;
  record: OperationRecord;
  /** Increases with every change to the fields below, except for heartbeats. */
  revision: number;
  /** The time of the last `sync`. Absent before the first. */
  heartbeatAt?: string;
  step?: OperationStep;
  waiting?: RunnerWait;
  /** The progress of the first 200 started actions, with one entry per address and action. */
  moves: ResourceMove[];
  control: Control;
  /** The run has finished, so the operation's directory is no longer needed. */
  isRunOver?: true;
}

/**
 * The fence (T8.2). The runner sends it immediately before the engine's main step, with a nonce that is already on
 * disk.
 */
export interface BeginRequest {
  /** 32 random bytes in hex. */
  nonce: string;
  runner: RunnerIdentity;
  /** The engine that is about to run. For an apply, it must be the one that created the plan. */
  engine: EngineIdentity;
  /** The names of the operation's options that the runner implements. A runner of an earlier release sends none. */
  options?: string[];
  /** The stored state as the runner last read it. It must not have changed since. */
  lineage: string;
  serial: number;
}

/**
 * Confirms that the operation has started. The same nonce always gets this response, and any other gets 409
 * `OtherNonce`. An apply also requires its permit (403 `NoPermit`), that its run holds the slot (409 `NotHolder`) in
 * the same turn as its plan (409 `OtherTurn`), an unlocked workspace (409 `Locked`) and an unchanged state (409
 * `StaleState`).
 */
export interface BeginAnswer {
  record: Extract<OperationRecord, { state: 'started' | 'ended' | 'lost' }>;
}

/** New text for one log stream. */
export interface StreamPart {
  /** The number of UTF-8 bytes that precede this text in the stream. */
  offset: number;
  text: string;
}

/** A heartbeat with new logs and progress (T7.3). It carries at most {@link MAX_SYNC_BYTES} of text. */
export interface SyncRequest {
  runner: RunnerIdentity;
  step: OperationStep;
  waiting?: RunnerWait;
  log: Partial<Record<LogStream, StreamPart>>;
  /** Changes that the server has not confirmed yet, oldest first. */
  moves: ResourceMove[];
  /** Set if the engine was interrupted. */
  interrupted?: InterruptCause;
}

/** The server's log offsets and its commands for the runner. */
export interface SyncAnswer {
  /**
   * The number of stored bytes per stream, which is where the next part starts. A part that starts later is not stored.
   */
  log: Record<LogStream, number>;
  control: Control;
}

/** Commands for a runner. They are never withdrawn. */
export interface Control {
  /** Send one SIGINT to the engine. Before `begin`, it prevents the operation from starting. */
  interrupt?: InterruptOrder;
  /** Send SIGKILL to the engine. Only set together with `interrupt`. */
  kill?: KillOrder;
}

/** Why a runner must interrupt its engine. `released` means that the run has continued without it. */
export interface InterruptOrder {
  by: 'request' | 'revoked' | 'released';
  reason: string;
}

/** Why and when a runner must kill its engine. */
export interface KillOrder {
  reason: string;
  /** The delay after the interrupt, in milliseconds. If absent, the runner uses its own delay. */
  afterMs?: number;
}

/** Sent by the bridge when a user requests an interrupt or a kill, or when a plan is cancelled. */
export type ControlRequest = { kind: 'interrupt'; order: InterruptOrder } | ({ kind: 'kill' } & KillOrder);

/** Marks already stored content as the final state (T8.6). On 404 `NotStored`, send `PUT state` first. */
export interface FinalStateRequest {
  digest: Digest;
}

/** A stored state. `late` means that its run had already continued without it, so it is stored separately (T7.5). */
export interface StateAnswer {
  digest: Digest;
  facts: StateFacts;
  isFinal: boolean;
  late?: true;
}

/** Confirms a write. The content was read back and has this digest. */
export interface StoredAnswer {
  digest: Digest;
  bytes: number;
}

/** Ends an operation from outside its runner. */
export type RevokeRequest =
  /** Ensures that the operation never starts. Returns 409 `Begun` if it already has. */
  | { kind: 'revoke'; reason: string }
  /** The operation started and its runner is dead. `found` is the result recovered from its directory. */
  | { kind: 'lost'; proof: DeathProof; found?: OperationResult };

/** The record after the change, or the existing record if nothing changed. */
export interface RecordAnswer {
  record: OperationRecord;
}

/** The HTTP status for each reason. */
export const OPERATION_ERRORS = {
  /** The request body is invalid. */
  BadRequest: 400,
  Unauthenticated: 401,
  /** The token is for another operation, workspace or purpose. */
  Forbidden: 403,
  /** The apply has no permit. */
  NoPermit: 403,
  /** A mandatory task has not passed and was not overridden. */
  TasksNotPassed: 403,
  /** No run with this ID is pinned. */
  UnknownOperation: 404,
  NotStored: 404,
  /** The operation started with another nonce. */
  OtherNonce: 409,
  /** Another runner owns this operation. */
  OtherRunner: 409,
  /** The operation was revoked before it started. */
  Revoked: 409,
  /** The operation has already started, so it cannot be revoked. */
  Begun: 409,
  /** The operation has already ended with a different result. */
  Ended: 409,
  /** The run does not hold the slot of its workspace. */
  NotHolder: 409,
  OtherTurn: 409,
  Locked: 409,
  /** The lineage or serial differs from the plan's. */
  StaleState: 409,
  /** An artifact with this name is already stored with a different digest. */
  OtherDigest: 409,
  /** The state has a different lineage or a lower serial than the stored state. */
  StateRefused: 409,
  /** The task has already reported a different result. */
  OtherResult: 409,
  /** The run has moved past the task's stage. */
  StageOver: 410,
  TooLarge: 413,
  UnsupportedMediaType: 415,
  /** The task's callback is not a valid result. */
  InvalidCallback: 422,
  /** The content does not match the declared digest. */
  DigestMismatch: 422,
  /** The content is not a complete state. */
  NotWhole: 422,
  Unavailable: 503,
} as const satisfies Record<string, number>;
/** One of the keys of {@link OPERATION_ERRORS}. */
export type OperationErrorReason = keyof typeof OPERATION_ERRORS;
