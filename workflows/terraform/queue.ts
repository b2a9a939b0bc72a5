/** Whose turn it is in a workspace (T3.2). Pure: it only orders, the server grants. */
import type { ClosedRun, QueuedRun, QueueView, Waiting } from './contract.js';

/** Who is where. Changed by the functions below, which give a new one. */
export interface Queue {
  /** Has the turn to change the state. */
  current?: QueuedRun;
  planning: readonly QueuedRun[];
  waiting: readonly QueuedRun[];
}

/** What holds the whole workspace back. */
export interface Hold {
  /** A person has locked it: nothing is granted. */
  locked?: { reason: string };
  /** The store is not what it was, or the like: nothing is granted. */
  blocked?: Waiting;
  /** The end of an apply is not known: only what only plans, and what reconciles, is granted (T8.8). */
  isRecovering: boolean;
  maxConcurrentPlans: number;
}

/** Nobody. */
export const EMPTY: Queue = { planning: [], waiting: [] };

/** Whether a run needs the slot, or only plans beside others. */
const changes = ({ type }: Pick<QueuedRun, 'type'>): boolean => type === 'plan_and_apply';

/** Reconcile runs first, then by creation, then by uid. */
export function inOrder(a: QueuedRun, b: QueuedRun): number {
  if (a.isReconcile !== b.isReconcile) return a.isReconcile ? -1 : 1;
  if (a.createdAt !== b.createdAt) return a.createdAt < b.createdAt ? -1 : 1;
  return a.run < b.run ? -1 : a.run > b.run ? 1 : 0;
}

/** Whether a run has its turn already. */
export const hasTurn = ({ current, planning }: Queue, run: string): boolean =>
  current?.run === run || planning.some((one) => one.run === run);

/** With a run that waits; the same queue where it is known. */
export function enqueued(queue: Queue, run: QueuedRun): Queue {
  if (hasTurn(queue, run.run) || queue.waiting.some((one) => one.run === run.run)) return queue;
  return { ...queue, waiting: [...queue.waiting, run].toSorted(inOrder) };
}

/** Without a run, wherever it was; the same queue where it is not known. */
export function without(queue: Queue, run: string): Queue {
  const { current, planning, waiting } = queue;
  if (!hasTurn(queue, run) && !waiting.some((one) => one.run === run)) return queue;
  const isOther = (one: QueuedRun): boolean => one.run !== run;
  return {
    ...(current !== undefined && isOther(current) && { current }),
    planning: planning.filter(isOther),
    waiting: waiting.filter(isOther),
  };
}

/** Gives the turn to whoever may have it now. */
export function grant(queue: Queue, hold: Hold): { queue: Queue; granted: QueuedRun[] } {
  const granted: QueuedRun[] = [];
  if (holdOf(hold) !== undefined) return { queue, granted };
  let { current } = queue;
  const planning = [...queue.planning];
  const waiting = queue.waiting.filter((run) => {
    if (hold.isRecovering && !mayRecover(run)) return true;
    if (changes(run)) {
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

/** The queue of a workspace whose workflow is new: who has a turn keeps it. */
export function rebuilt(runs: readonly (QueuedRun & { isGranted: boolean })[]): Queue {
  let queue = EMPTY;
  for (const { isGranted, ...run } of runs) {
    if (!isGranted) queue = enqueued(queue, run);
    else if (!changes(run)) queue = { ...queue, planning: [...queue.planning, run] };
    else if (queue.current === undefined) queue = { ...queue, current: run };
    else queue = enqueued(queue, run);
  }
  return queue;
}

const mayRecover = ({ type, isReconcile }: QueuedRun): boolean => isReconcile || type === 'plan_only';

function holdOf({ locked, blocked }: Hold): Waiting | undefined {
  if (locked !== undefined) {
    const why = locked.reason === '' ? '' : `: ${locked.reason}`;
    return { reason: 'Locked', message: `the workspace is locked${why}; it goes on when it is unlocked` };
  }
  return blocked;
}

/** Why a run that waits has no turn, for a person. */
export function whyWaiting(queue: Queue, hold: Hold, run: QueuedRun): Waiting {
  const held = holdOf(hold);
  if (held !== undefined) return held;
  if (hold.isRecovering && !mayRecover(run))
    return {
      reason: 'NeedsReconcile',
      message:
        'how the last apply ended is not known: a run that reconciles has to end first, or somebody resolves it',
    };
  if (!changes(run))
    return { reason: 'Queued', message: `${queue.planning.length} plans go on, which is as many as may` };
  const { current } = queue;
  return {
    reason: 'Queued',
    message: current === undefined ? 'waits for its turn' : `run "${current.name}" has its turn`,
  };
}

/** As a query shows it. */
export const viewOf = ({ current, planning, waiting }: Queue, { locked }: Hold): QueueView => ({
  ...(locked !== undefined && { locked }),
  ...(current !== undefined && { current }),
  planning: [...planning],
  waiting: [...waiting],
});

/** A run whose workflow did not take its turn. */
export const lostRun = ({ run, name, workflowId }: QueuedRun): ClosedRun => ({
  run,
  name,
  workflowId,
  how: 'lost',
});
