/** The workflow's in-memory view of a workspace, and the conditions that block grants. */
import { now } from '../../core/outcome.js';
import type { bridgeActivities } from '../../core/bridge-activities.js';
import type { Entity } from '../../core/entity.js';
import type { WaitingReason, WorkspaceDesired } from '../contract.js';
import type { TfWorkspaceBridgeActivities, ObservedWorkspace } from '../contract/bridge.js';
import type { TfWorkspaceUpdate } from '../contract/updates.js';
import { removeFromRunQueue } from './queue.js';
import type { RunQueueConstraints, RunQueue } from './queue.js';
import type { WorkspaceInbox, WorkspaceMessage } from './inbox.js';

/** State carried over continue-as-new. `mail` holds the unprocessed inbox messages. */
export interface WorkspaceCarried {
  queue: RunQueue;
  mail: WorkspaceMessage[];
  lastDriftMs?: number;
}

/** How often a busy workspace's queue is reconciled with the cluster and the store. */
const REFRESH_MS = 600_000;
/** The same interval for an idle workspace. */
const IDLE_REFRESH_MS = 86_400_000;
/** The delay before settling a run again. */
export const SETTLE_RETRY_MS = 30_000;

/** The long-lived object handle of a workspace's workflow. */
export type WorkspaceEntity = Entity<WorkspaceDesired, WorkspaceCarried, TfWorkspaceUpdate>;

/** The context shared by all parts of a workspace's workflow. Mutated in place. */
export interface WorkspaceContext {
  entity: WorkspaceEntity;
  inbox: WorkspaceInbox;
  bridge: ReturnType<typeof bridgeActivities<TfWorkspaceBridgeActivities>>;
  queue: RunQueue;
  found: ObservedWorkspace;
  refreshedAt: number;
  /** Runs that are being settled. */
  settling: Set<string>;
  /** When each run was last found holding the slot with no workflow to release it. */
  lostAt: Map<string, number>;
  /** The last reason that was sent to each waiting run. */
  lastWaitReasons: Map<string, string>;
  grants: number;
  /** The number of signals in flight. */
  sending: number;
  lastDriftMs: number | undefined;
  nextDriftMs: number | undefined;
  /** The serialized schedule from which `nextDriftMs` was computed. */
  driftSchedule: string;
  waiting: (WaitingReason & { since: string }) | undefined;
}

/** Returns the interval at which the workspace is refreshed even without messages. */
export function workspaceRefreshIntervalMs({ entity, found, queue }: WorkspaceContext): number {
  const isIdle = queue.current === undefined && queue.planning.length + queue.waiting.length === 0;
  const isFree =
    found.blocked === undefined && found.slot.held === undefined && entity.retiring() === undefined;
  return isIdle && isFree ? IDLE_REFRESH_MS : REFRESH_MS;
}

/** Reconciles the queue with the current slot holder and the unfinished runs (T3.5). */
export async function refreshWorkspace(workspace: WorkspaceContext): Promise<void> {
  const { bridge, entity, settling } = workspace;
  const found = await bridge.tfLookAtWorkspace(entity.buildEnvelope(null));
  workspace.found = found;
  workspace.refreshedAt = Date.now();
  const live = new Set(found.runs.map(({ run }) => run));
  const { current, planning } = workspace.queue;
  for (const run of current === undefined ? planning : [current, ...planning]) {
    if (!live.has(run.run) && !settling.has(run.run)) dropQueuedRun(workspace, run.run);
  }
  settleLostRun(workspace);
}

/** Schedules settling for a run that holds the slot and that nothing else would report (T3.4, T16.3). */
export function settleLostRun({ found: { lost }, settling, inbox, lostAt }: WorkspaceContext): void {
  if (lost === undefined || settling.has(lost.run)) return;
  if (Date.now() - (lostAt.get(lost.run) ?? 0) < SETTLE_RETRY_MS) return;
  lostAt.set(lost.run, Date.now());
  inbox.put({ kind: 'closed', closed: lost });
}

/** Removes a run from the queue. */
export function dropQueuedRun(workspace: WorkspaceContext, run: string): void {
  workspace.queue = removeFromRunQueue(workspace.queue, run);
  workspace.lastWaitReasons.delete(run);
}

/** Returns the constraints that apply to the whole queue. */
export function getQueueConstraints({ entity, found }: WorkspaceContext): RunQueueConstraints {
  const { locked, maxConcurrentPlans } = entity.desired().spec;
  return {
    ...(locked !== undefined && { locked }),
    ...(found.blocked !== undefined && { blocked: found.blocked }),
    isRecovering: found.slot.held?.kind === 'recovery',
    maxConcurrentPlans,
  };
}

/** Returns why a workspace cannot grant turns, or cannot be deleted. */
export function findWorkspaceWaitReason(workspace: WorkspaceContext): WaitingReason | undefined {
  const { entity, found } = workspace;
  const { locked, blocked, isRecovering } = getQueueConstraints(workspace);
  if (entity.retiring() !== undefined) return findWorkspaceDeletionBlocker(workspace);
  if (locked !== undefined)
    return {
      reason: 'Locked',
      message: `no runs can start${locked.reason === '' ? '' : `: ${locked.reason}`}`,
    };
  if (blocked !== undefined) return blocked;
  if (isRecovering)
    return {
      reason: 'NeedsReconcile',
      message: found.slot.held?.reason ?? 'the outcome of the last apply is unknown',
    };
  return undefined;
}

export function findWorkspaceDeletionBlocker({
  queue,
  found,
  entity,
}: WorkspaceContext): WaitingReason | undefined {
  const live = [queue.current, ...queue.planning, ...queue.waiting].filter((run) => run !== undefined);
  const [first] = live;
  if (first !== undefined)
    return {
      reason: 'DeletionBlocked',
      message: `the workspace will be deleted once its runs have finished, such as "${first.name}"`,
    };
  const resources = found.state?.resourceCount ?? 0;
  if (resources === 0 || entity.desired().spec.deletionPolicy === 'Orphan') return undefined;
  return {
    reason: 'DeletionBlocked',
    message: `its state has ${resources} resources: destroy them with an isDestroy run, or set deletionPolicy to Orphan`,
  };
}

export const canDeleteWorkspace = (workspace: WorkspaceContext): boolean =>
  findWorkspaceDeletionBlocker(workspace) === undefined && workspace.settling.size === 0;

/** Records why the workspace is waiting. */
export function updateWorkspaceWaiting(workspace: WorkspaceContext): void {
  const why = findWorkspaceWaitReason(workspace);
  const { waiting } = workspace;
  if (why === undefined) workspace.waiting = undefined;
  else if (waiting?.reason !== why.reason) workspace.waiting = { ...why, since: now() };
  else workspace.waiting = { ...why, since: waiting.since };
}

/** Builds the workspace's status update. */
export function buildWorkspaceUpdate({ queue, found, entity, waiting }: WorkspaceContext): TfWorkspaceUpdate {
  return {
    ...(found.slot.held?.kind === 'recovery' && { state: 'needs_reconcile' }),
    currentRun: queue.current?.name ?? null,
    waitingRuns: queue.waiting.length,
    waiting: waiting ?? null,
    observedGeneration: entity.desired().generation,
  };
}
