/** A workspace as its workflow sees it, and what keeps it from granting. */
import { now } from '../core/outcome.js';
import type { bridgeActivities } from '../core/bridge-activities.js';
import type { Entity } from '../core/entity.js';
import type { Waiting, WorkspaceDesired } from './contract.js';
import type { TfWorkspaceBridgeActivities, WorkspaceFound } from './contract-bridge.js';
import type { TfWorkspaceUpdate } from './contract-updates.js';
import { without } from './queue.js';
import type { Hold, Queue } from './queue.js';
import type { Inbox, Mail } from './workspace-inbox.js';

/** What one run of the workflow hands to the next. */
export interface WorkspaceCarried {
  queue: Queue;
  mail: Mail[];
  lastDriftMs?: number;
}

/** How often the queue of a workspace with runs is compared with what there is. */
const LOOK_MS = 600_000;
/** Of one without. */
const IDLE_MS = 86_400_000;
/** Before a run is settled anew. */
export const AGAIN_MS = 30_000;

/** The workflow of a workspace. */
export type WorkspaceEntity = Entity<WorkspaceDesired, WorkspaceCarried, TfWorkspaceUpdate>;

/** What the parts of a workspace share. Changed in place. */
export interface Workspace {
  entity: WorkspaceEntity;
  inbox: Inbox;
  bridge: ReturnType<typeof bridgeActivities<TfWorkspaceBridgeActivities>>;
  queue: Queue;
  found: WorkspaceFound;
  lookedAt: number;
  /** Runs that are being settled. */
  settling: Set<string>;
  /** When a run was last found to have the slot and nobody to give it back. */
  lostAt: Map<string, number>;
  /** What runs that wait were told last. */
  told: Map<string, string>;
  grants: number;
  /** Signals on their way. */
  sending: number;
  lastDriftMs: number | undefined;
  nextDriftMs: number | undefined;
  /** Of the schedule that the next check follows. */
  driftSchedule: string;
  waiting: (Waiting & { since: string }) | undefined;
}

/** After so long the workspace looks at itself, whatever comes. */
export function lookMs({ entity, found, queue }: Workspace): number {
  const isIdle = queue.current === undefined && queue.planning.length + queue.waiting.length === 0;
  const isFree =
    found.blocked === undefined && found.slot.held === undefined && entity.retiring() === undefined;
  return isIdle && isFree ? IDLE_MS : LOOK_MS;
}

/** Compares with what there is: what holds the slot, and which runs are not over (T3.5). */
export async function look(workspace: Workspace): Promise<void> {
  const { bridge, entity, settling } = workspace;
  const found = await bridge.tfLookAtWorkspace(entity.say(null));
  workspace.found = found;
  workspace.lookedAt = Date.now();
  const live = new Set(found.runs.map(({ run }) => run));
  const { current, planning } = workspace.queue;
  for (const run of current === undefined ? planning : [current, ...planning]) {
    if (!live.has(run.run) && !settling.has(run.run)) drop(workspace, run.run);
  }
  settleLost(workspace);
}

/** Has a run settled that holds the slot and that nobody else would tell of (T3.4, T16.3). */
export function settleLost({ found: { lost }, settling, inbox, lostAt }: Workspace): void {
  if (lost === undefined || settling.has(lost.run)) return;
  if (Date.now() - (lostAt.get(lost.run) ?? 0) < AGAIN_MS) return;
  lostAt.set(lost.run, Date.now());
  inbox.put({ kind: 'closed', closed: lost });
}

/** Lets go of a run. */
export function drop(workspace: Workspace, run: string): void {
  workspace.queue = without(workspace.queue, run);
  workspace.told.delete(run);
}

/** What holds the whole queue back. */
export function holdOf({ entity, found }: Workspace): Hold {
  const { locked, maxConcurrentPlans } = entity.desired().spec;
  return {
    ...(locked !== undefined && { locked }),
    ...(found.blocked !== undefined && { blocked: found.blocked }),
    isRecovering: found.slot.held?.kind === 'recovery',
    maxConcurrentPlans,
  };
}

/** What keeps a workspace from granting, or from going. */
export function holdReason(workspace: Workspace): Waiting | undefined {
  const { entity, found } = workspace;
  const { locked, blocked, isRecovering } = holdOf(workspace);
  if (entity.retiring() !== undefined) return deletionHold(workspace);
  if (locked !== undefined)
    return {
      reason: 'Locked',
      message: `nothing is granted${locked.reason === '' ? '' : `: ${locked.reason}`}`,
    };
  if (blocked !== undefined) return blocked;
  if (isRecovering)
    return {
      reason: 'NeedsReconcile',
      message: found.slot.held?.reason ?? 'how the last apply ended is not known',
    };
  return undefined;
}

export function deletionHold({ queue, found, entity }: Workspace): Waiting | undefined {
  const live = [queue.current, ...queue.planning, ...queue.waiting].filter((run) => run !== undefined);
  const [first] = live;
  if (first !== undefined)
    return {
      reason: 'DeletionBlocked',
      message: `it is deleted once its runs are over, such as "${first.name}"`,
    };
  const resources = found.state?.resourceCount ?? 0;
  if (resources === 0 || entity.desired().spec.deletionPolicy === 'Orphan') return undefined;
  return {
    reason: 'DeletionBlocked',
    message: `its state has ${resources} resources: destroy them by a run with isDestroy, or set deletionPolicy to Orphan`,
  };
}

/** Whether nothing keeps it from going. */
export const isFree = (workspace: Workspace): boolean =>
  deletionHold(workspace) === undefined && workspace.settling.size === 0;

/** Takes over why it waits. */
export function showHold(workspace: Workspace): void {
  const why = holdReason(workspace);
  const { waiting } = workspace;
  if (why === undefined) workspace.waiting = undefined;
  else if (waiting?.reason !== why.reason) workspace.waiting = { ...why, since: now() };
  else workspace.waiting = { ...why, since: waiting.since };
}

/** What it says of itself. */
export function updateOf({ queue, found, entity, waiting }: Workspace): TfWorkspaceUpdate {
  return {
    ...(found.slot.held?.kind === 'recovery' && { state: 'needs_reconcile' }),
    currentRun: queue.current?.name ?? null,
    waitingRuns: queue.waiting.length,
    waiting: waiting ?? null,
    observedGeneration: entity.desired().generation,
  };
}
