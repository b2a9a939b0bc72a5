/**
 * A run kind is one whose objects each become a run. The bridge defines the steps (prepare, start, record, follow,
 * cancel, delete) and their order. The kind defines what each step means for its objects.
 */
import type { SignalResult, StartResult } from '../../temporal/calls.js';
import type { RunDescription } from '../../temporal/runs.js';
import type { Cacheable } from '../../kube/informer.js';
import type { CancelRequest } from '../../workflows/core/contract.js';
import type { TemporalIdentity } from './temporal-identity.js';

/** The lifecycle state of an object, evaluated on every change. */
export interface RunState {
  /** Whether the object has finished. Nothing is started, followed or cancelled after that. */
  ended: boolean;
  deleting: boolean;
  /** Whether the object has a previous controller's finalizer, which nothing else will remove. */
  inherited: boolean;
}

/** A message for a running workflow. It is sent until it is accepted, and may be sent again after a restart. */
export interface Delivery {
  /** Unique among the deliveries of one object. */
  id: string;
  /** Log fields. They hold only names, never contents. */
  about: Record<string, string>;
  send: (workflowId: string) => Promise<SignalResult>;
}

/** The state of an object's run, as derived from the object. */
export interface RunView extends RunState {
  /** The recorded run, if any. */
  run?: { workflowId: string; runId?: string } & TemporalIdentity;
  /**
   * Whether the start continues work already in progress: the run may exist unrecorded, or another run is waiting for
   * it.
   */
  isContinuation: boolean;
  /** Whether the run has sent an update, which means that a worker has picked it up. */
  hasReported: boolean;
  cancel?: CancelRequest;
  /** Terminate the run, because its code cannot make progress. Temporal shows the reason. Implies a cancel. */
  terminate?: { reason: string };
  /** A user has declared the run's Temporal permanently lost. Implies a cancel if the run turns out to exist. */
  isTemporalLost?: true;
  /** Messages for the run, including those already delivered. */
  deliveries: Delivery[];
  /** Whether the run has already received a cancel, by any route. */
  cancelKnown: boolean;
  /** Whether the object has the bridge's finalizer. */
  held: boolean;
  /** Why the finished object is still needed. This blocks its deletion. */
  needed?: { reason: string; message: string };
  /** Whether a user has forced the finalizer's removal although the run is unreachable. */
  forceRelease: boolean;
}

export interface PreparedRun {
  /** Idempotent by workflow ID. */
  start: () => Promise<StartResult>;
  /**
   * Checks whether an existing workflow is this run, started earlier. If not, a foreign workflow has taken the ID, and
   * this call ends the object.
   */
  adopt: (found: RunDescription) => Promise<boolean>;
  /** Records the started run in the object's status. */
  record: (run: { workflowId: string; runId: string }) => Promise<void>;
}

/** Whether an object may become a run. */
export type StartDecision =
  | { kind: 'start'; prepared: PreparedRun }
  /**
   * Not yet. Reconcile again after a delay, or when a dependency changes. With `keepsTurn`, the run waits for something that
   * would expire while it queued again.
   */
  | { kind: 'wait'; ms: number; keepsTurn?: true }
  /** Never. The kind has written the reason to the status. */
  | { kind: 'refused' };

/** Why the finalizer is removed. */
export type ReleaseCause = 'ended' | 'neverStarted' | 'lost' | 'late' | 'forced';

/** The interface that a run kind implements for the bridge. */
export interface RunKind<T extends Cacheable> {
  /** The singular and plural nouns for messages: `execution`, `executions`. */
  readonly words: { one: string; several: string };
  readonly workflowType: string;
  /** The prefix of the workflow IDs of all its runs in this cluster. */
  readonly idPrefix: string;
  /** Log fields that identify an object. They match the worker's, so that one search finds both logs. */
  logFields(object: T): Readonly<Record<string, string>>;
  state(object: T): RunState;
  view(object: T): RunView;
  workflowId(object: T): string;
  /** Prepares the start. Must be safe to repeat after a crash at any point. */
  prepareStart(object: T): Promise<StartDecision>;
  /**
   * Whether the object holds the lock that every start acquires first, which means that another replica may be about to
   * start its run. Reads from the API server, not from the cache.
   */
  isStarting(object: T): Promise<boolean>;
  /** Whether the object's cancel request is authenticated. Omit it if the view alone is enough. */
  isCancelVerified?(object: T): Promise<boolean>;
  /** Ends an object that was cancelled before anything was started. */
  cancelBeforeStart(object: T, request: CancelRequest): Promise<void>;
  /**
   * Updates the object from the description of its open run.
   *
   * @returns the requeue delay in milliseconds, if it is shorter than usual
   */
  alive(object: T, run: RunDescription): Promise<number | undefined>;
  /**
   * Handles a closed run whose end is not in the object's status yet.
   *
   * @returns the requeue delay in milliseconds, if parts of the run are still active
   */
  closed(object: T, run: RunDescription): Promise<number | undefined>;
  /** Handles a run that is not found in Temporal. */
  lost(object: T): Promise<void>;
  /** Handles a run that is in a different Temporal from the connected one. */
  mismatch(object: T, connected: TemporalIdentity): Promise<void>;
  /**
   * Reports in the status why the run cannot be started or followed, while the step is retried. Writes only on a
   * change.
   */
  held(object: T, reason: string, message: string): Promise<void>;
  /** Reports in the status what is blocking the object's deletion. */
  blocked(object: T, reason: string, message: string): Promise<void>;
  /** Cleans up before the finalizer is removed. */
  beforeRelease(object: T, cause: ReleaseCause): Promise<void>;
  /** Removes a previous controller's finalizer. */
  disown(object: T): Promise<void>;
  /** Removes the bridge's finalizer, and any that a previous controller left. */
  release(object: T): Promise<void>;
}
