/** The run queue of a workspace (T3.2). These pure functions only order runs; the server grants the slot. */
import type { ClosedRun, QueuedRun, QueueView, WaitingReason } from '../contract.js';

/** An immutable queue. The functions below return a new one. */
export interface RunQueue {
  /** The run whose turn it is to change the state. */
  current?: QueuedRun;
  planning: readonly QueuedRun[];
  waiting: readonly QueuedRun[];
}

/** The constraints that apply to the whole workspace. */
export interface RunQueueConstraints {
  /** A user has locked the workspace, so no run is granted. */
  locked?: { reason: string };
  /** No run is granted, for example because the store's content has changed unexpectedly. */
  blocked?: WaitingReason;
  /** The outcome of an apply is unknown, so only plan-only and reconcile runs are granted (T8.8). */
  isRecovering: boolean;
  maxConcurrentPlans: number;
}

export const EMPTY_RUN_QUEUE: RunQueue = { planning: [], waiting: [] };

/** Whether a run needs the slot. Other runs only plan, and may do so concurrently. */
const needsSlot = ({ type }: Pick<QueuedRun, 'type'>): boolean => type === 'plan_and_apply';

/** Orders reconcile runs first and Emergency runs next, then by creation time, then by UID. */
export function compareQueuedRuns(a: QueuedRun, b: QueuedRun): number {
  if (a.isReconcile !== b.isReconcile) return a.isReconcile ? -1 : 1;
  if (a.isEmergency !== b.isEmergency) return a.isEmergency === true ? -1 : 1;
  if (a.createdAt !== b.createdAt) return a.createdAt < b.createdAt ? -1 : 1;
  return a.run < b.run ? -1 : a.run > b.run ? 1 : 0;
}

export const hasTurn = ({ current, planning }: RunQueue, run: string): boolean =>
  current?.run === run || planning.some((entry) => entry.run === run);

/** Adds a waiting run. Returns the same queue if the run is already in it. */
export function addToRunQueue(queue: RunQueue, run: QueuedRun): RunQueue {
  if (hasTurn(queue, run.run) || queue.waiting.some((entry) => entry.run === run.run)) return queue;
  return { ...queue, waiting: [...queue.waiting, run].toSorted(compareQueuedRuns) };
}

/** Removes a run from any position. Returns the same queue if the run is not in it. */
export function removeFromRunQueue(queue: RunQueue, run: string): RunQueue {
  const { current, planning, waiting } = queue;
  if (!hasTurn(queue, run) && !waiting.some((entry) => entry.run === run)) return queue;
  const isOther = (entry: QueuedRun): boolean => entry.run !== run;
  return {
    ...(current !== undefined && isOther(current) && { current }),
    planning: planning.filter(isOther),
    waiting: waiting.filter(isOther),
  };
}

/** Grants a turn to every run that may have one now. */
export function grantTurns(
  queue: RunQueue,
  hold: RunQueueConstraints,
): { queue: RunQueue; granted: QueuedRun[] } {
  const granted: QueuedRun[] = [];
  if (findWorkspaceBlocker(hold) !== undefined) return { queue, granted };
  let { current } = queue;
  const planning = [...queue.planning];
  const waiting = queue.waiting.filter((run) => {
    if (hold.isRecovering && !isAllowedDuringRecovery(run)) return true;
    if (needsSlot(run)) {
      if (current !== undefined) return true;
      current = run;
    } else {
      if (planning.length >= hold.maxConcurrentPlans) return true;
      planning.push(run);
    }
    granted.push(run);
    return false;
  });
  if (granted.length === 0) return { queue, granted };
  return { queue: { ...(current !== undefined && { current }), planning, waiting }, granted };
}

/** Rebuilds the queue for a new workspace workflow. Runs that have a turn keep it. */
export function rebuildRunQueue(runs: readonly (QueuedRun & { isGranted: boolean })[]): RunQueue {
  let queue = EMPTY_RUN_QUEUE;
  for (const { isGranted, ...run } of runs) {
    if (!isGranted) queue = addToRunQueue(queue, run);
    else if (!needsSlot(run)) queue = { ...queue, planning: [...queue.planning, run] };
    else if (queue.current === undefined) queue = { ...queue, current: run };
    else queue = addToRunQueue(queue, run);
  }
  return queue;
}

const isAllowedDuringRecovery = ({ type, isReconcile }: QueuedRun): boolean =>
  isReconcile || type === 'plan_only';

function findWorkspaceBlocker({ locked, blocked }: RunQueueConstraints): WaitingReason | undefined {
  if (locked !== undefined) {
    const why = locked.reason === '' ? '' : `: ${locked.reason}`;
    return {
      reason: 'Locked',
      message: `the workspace is locked${why}; the run continues when it is unlocked`,
    };
  }
  return blocked;
}

/** Explains why a waiting run has not been granted a turn. */
export function explainQueueWait(queue: RunQueue, hold: RunQueueConstraints, run: QueuedRun): WaitingReason {
  const held = findWorkspaceBlocker(hold);
  if (held !== undefined) return held;
  if (hold.isRecovering && !isAllowedDuringRecovery(run))
    return {
      reason: 'NeedsReconcile',
      message:
        'the outcome of the last apply is unknown; a reconcile run must finish first, or a user must resolve the workspace',
    };
  if (!needsSlot(run))
    return { reason: 'Queued', message: `${queue.planning.length} plans are running, which is the limit` };
  const { current } = queue;
  return {
    reason: 'Queued',
    message: current === undefined ? 'waiting for its turn' : `run "${current.name}" is in progress`,
  };
}

export const toQueueView = (
  { current, planning, waiting }: RunQueue,
  { locked }: RunQueueConstraints,
): QueueView => ({
  ...(locked !== undefined && { locked }),
  ...(current !== undefined && { current }),
  planning: [...planning],
  waiting: [...waiting],
});

/** Describes a run whose workflow did not accept its turn. */
export const lostRun = ({ run, name, workflowId }: QueuedRun): ClosedRun => ({
  run,
  name,
  workflowId,
  how: 'lost',
});
