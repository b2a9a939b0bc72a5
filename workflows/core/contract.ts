/**
 * The contract between components for every kind of run and entity: task queues, signals and how workflow state is
 * mirrored into status. Workflows, activities, the bridge and the client all import it, so it must run in Temporal's
 * sandbox and must contain nothing specific to one system.
 */
import { formatQueueScope, RELEASE_REVISION } from '../../api/core/release.js';

/**
 * Signals that workflows of every kind accept. `cancel` takes no argument, a string or a {@link CancelRequest}.
 * Kind-specific signals are in each kind's contract.
 */
export const SIGNALS = {
  cancel: 'cancel',
  /**
   * The refresh signal: something that the workflow waits for changed. It has no argument and is only a hint, so
   * workflows also poll.
   */
  look: 'look',
} as const;

/** The task queues of one cluster. Several clusters can share a Temporal namespace. */
export interface TaskQueues {
  /** Workflow tasks, and activities that have side effects. */
  worker: string;
  /** Waits for objects. They can last for days, so they have their own slots. */
  waits: string;
  /** Work that must never queue behind other actions: capturing, settling, deciding and undoing. */
  urgent: string;
  /** The bridge's activities. */
  bridge: string;
}

/**
 * Workflow code schedules on the queues of its own release, also in a run that an earlier release started. A replay
 * does not compare task queues.
 *
 * @param cluster the eight-character cluster ID
 */
export function taskQueues(cluster: string, revision = RELEASE_REVISION): TaskQueues {
  const scope = formatQueueScope(cluster, revision);
  const worker = `drover-${scope}`;
  return { worker, waits: `${worker}-waits`, urgent: `${worker}-urgent`, bridge: `drover-bridge-${scope}` };
}

/** The task queues of a site's workers. They carry only activities. */
export function siteQueues(
  cluster: string,
  site: string,
  revision = RELEASE_REVISION,
): Omit<TaskQueues, 'bridge'> {
  const worker = `drover-${formatQueueScope(cluster, revision)}/site/${site}`;
  return { worker, waits: `${worker}/waits`, urgent: `${worker}/urgent` };
}

/** Whether a task queue is the one for waits, of the cluster or of a site. */
export const isWaitsQueue = (queue: string): boolean =>
  /^drover-[^/]+(?:-waits|\/site\/[^/]+\/waits)$/.test(queue);

/** Returns the site of a task queue, or undefined if it is not a site's queue. */
export const siteOfQueue = (queue: string): string | undefined =>
  /^drover-[^/]+\/site\/([^/]+)/.exec(queue)?.[1];

/** The object that a run or an entity belongs to. */
export interface ObjectRef {
  namespace: string;
  name: string;
  uid: string;
}

/**
 * One status update for an object (docs/dev/adr/0004-status-mirroring.md). The bridge drops updates with an older epoch, or
 * with an older sequence number from the same source.
 */
export interface MirrorEnvelope<U = unknown> {
  /** The object's kind, which selects the bridge controller that merges the update into status. */
  kind: string;
  object: ObjectRef;
  /**
   * Starts at 1 and increases whenever a new workflow takes over the object. A run has one epoch unless another is
   * requested.
   */
  epoch: number;
  /** The source of the update. Several workflows can report on one object, each on its own part. */
  speaker: string;
  /** Increases with every update from the same source. */
  sequence: number;
  update: U;
}

/** How often progress is mirrored. */
export interface MirrorOptions {
  /** How long a change waits for further changes. A stage that ends sooner is mirrored only once. */
  debounceMs: number;
  /** Minimum time between two updates from one workflow. */
  intervalMs: number;
  /** The pace that the bridge last requested, if any. */
  pace?: MirrorPace;
}

/** The rate limit that the bridge returns for every update, based on the number of active runs. */
export interface MirrorPace {
  /** Minimum time from the start of a workflow to its first update, in milliseconds. */
  beginMs: number;
  /** Minimum time between two updates from one workflow, in milliseconds. */
  intervalMs: number;
}

/** The bridge activities that every kind has. Kind-specific activities are in each kind's contract. */
export interface SharedBridgeActivities<Update, End> {
  /**
   * Merges an update into status. Idempotent.
   *
   * @returns the pace for further updates, or undefined to keep the current pace
   */
  mirror: (update: Update) => Promise<MirrorPace | undefined>;
  /** Writes the result of a run or an epoch and does any follow-up work. Idempotent. */
  finish: (end: End) => Promise<void>;
}

/** Time limits for operations that have side effects. Each is a bridge flag. */
export interface EffectBounds {
  /** Time limit for one settle step, including all attempts (default 5 min). */
  settleMs: number;
  /**
   * How long to wait for a stopped Job's pods after their grace period ends (default 5 min). Absent in runs started by
   * an earlier release.
   */
  stopWaitMs?: number;
}

/** The argument of the `cancel` signal. */
export interface CancelRequest {
  reason?: string;
  requestedBy?: string;
  via?: 'Annotation' | 'Signal' | 'CancelRequest' | 'Delete' | 'Preemption';
  /** Also aborts work that an ordinary cancel lets finish, such as a plan run's rollback. */
  force?: boolean;
  /** With `force`: another run has taken over, so even work that is not interruptible stops. */
  preempt?: true;
  /** For a drill: the positions of the actions that its clean-up must not undo. */
  leave?: string[];
}

export interface CancelRecord {
  reason?: string;
  requestedBy?: string;
  via: string;
  time: string;
}
