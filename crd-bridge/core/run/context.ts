import type { RunDescription } from '../../../temporal/runs.js';
import type { Cacheable } from '../../../kube/informer.js';
import type { RunReconcilerOptions } from './reconciler-options.js';
import { isInOtherTemporal } from '../temporal-identity.js';
import type { TemporalIdentity } from '../temporal-identity.js';
import type { RunView } from '../kind.js';

/** In-memory state of an object between reconciles. Losing it costs an extra call but never causes a wrong step. */
export interface RunMemory {
  /** When to describe the run next. */
  describeAt: number;
  /** The kinds of cancel that were already sent. */
  cancelled: Set<string>;
  /** Deliveries that were already accepted. The run handles each only once, so resending is harmless. */
  delivered: Set<string>;
  /**
   * Set when the run has closed but parts of it are still active. Their updates must not postpone the next describe.
   */
  isSettling?: true;
  /** When the run accepted the cancel that was sent for a deletion. */
  deleteAcceptedAt?: number;
  /** When this replica first saw that another one may be starting the run. */
  startingSince?: number;
  /** When this replica began to wait for another one to start the run, and whether that start was under way. */
  left?: { since: number; isContinuation: boolean };
  /** When the object began to wait for a slot in the start limiter. */
  waitingSince?: number;
  /** Whether the status already reports the wait. */
  isWaitReported?: true;
  /** When the current series of failed reconciles began. */
  failingSince?: number;
}

/** State shared by the steps of a run reconciler. */
export interface RunReconcileContext<T extends Cacheable> extends RunReconcilerOptions<T> {
  now: () => number;
  memoryOf: (object: T) => RunMemory;
  /** Drops an object's in-memory state. Its status is unchanged. */
  forget: (uid: string) => void;
}

/** Reconcile interval for an object that is being deleted. */
export const POLL_WHILE_DELETING_MS = 2_000;
/** Reconcile interval for an object that another replica may be starting. */
export const POLL_WHILE_STARTING_MS = 1_000;
/** Longer than a start can take after it has acquired the lock, because Temporal calls time out after 10 s. */
const MAX_START_MS = 15_000;

/** Call this only after Temporal has reported that there is no run. */
export async function mayBeStarting<T extends Cacheable>(
  { kind, memoryOf, now }: RunReconcileContext<T>,
  object: T,
): Promise<boolean> {
  const memory = memoryOf(object);
  if (!(await kind.isStarting(object))) {
    delete memory.startingSince;
    return false;
  }
  memory.startingSince ??= now();
  return now() - memory.startingSince < MAX_START_MS;
}

/**
 * If the run was started in another Temporal, its absence from the connected one proves nothing. The object ends only
 * when a user declares the other Temporal permanently lost (S5.61).
 */
export async function handleTemporalMismatch<T extends Cacheable>(
  { kind }: RunReconcileContext<T>,
  object: T,
  { run, isTemporalLost }: RunView,
  connected: TemporalIdentity,
): Promise<boolean> {
  if (!isInOtherTemporal(run, connected)) return false;
  if (isTemporalLost === true) await kind.lost(object);
  else await kind.mismatch(object, connected);
  return true;
}

/**
 * Describes the object's recorded run, or its reset. After a run has ended, any client can start another workflow with
 * the same ID. Such a workflow is ignored.
 */
export async function describeRecordedRun<T extends Cacheable>(
  { kind, log, runs }: Pick<RunReconcileContext<T>, 'kind' | 'log' | 'runs'>,
  object: T,
  { workflowId, runId }: { workflowId: string; runId?: string },
  options?: { withStages?: boolean },
): Promise<RunDescription | undefined> {
  const newest = await runs.describe(workflowId, options);
  if (newest === undefined || runId === undefined) return newest;
  if (newest.runId === runId || newest.firstRunId === runId) return newest;
  const recorded = await runs.describe(workflowId, { ...options, runId });
  if (recorded?.firstRunId === newest.firstRunId) return newest;
  log.warn(
    { ...kind.logFields(object), workflowId, runId: newest.runId },
    'a workflow that the bridge did not start has the ID of a run; ignoring it',
  );
  return recorded;
}

/** Terminates only once, because a user who resets the run afterward wants it to continue. */
export async function terminateRun<T extends Cacheable>(
  { kind, log, memoryOf, runs }: RunReconcileContext<T>,
  object: T,
  workflowId: string,
  { reason }: { reason: string },
): Promise<void> {
  const memory = memoryOf(object);
  if (memory.cancelled.has('terminate')) return;
  const sent = await runs.terminate(workflowId, reason);
  memory.cancelled.add('terminate');
  memory.describeAt = 0;
  log.warn({ ...kind.logFields(object), workflowId, sent, reason }, 'run terminated');
}
