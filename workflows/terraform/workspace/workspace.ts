import { getExternalWorkflowHandle, isCancellation } from '@temporalio/workflow';
import { bridgeActivities } from '../../core/bridge-activities.js';
import type { EntityEnd, EntityInput } from '../../core/contract-entity.js';
import { openEntity } from '../../core/entity.js';
import { TF_SIGNALS } from '../contract.js';
import type { QueuedRun, WorkspaceDesired } from '../contract.js';
import type { TfWorkspaceBridgeActivities } from '../contract/bridge.js';
import type { TfWorkspaceUpdate } from '../contract/updates.js';
import { nextDriftCheck } from './drift-window.js';
import { addToRunQueue, grantTurns, hasTurn, lostRun, rebuildRunQueue, explainQueueWait } from './queue.js';
import { openWorkspaceInbox } from './inbox.js';
import type { WorkspaceInbox } from './inbox.js';
import { settleClosedRun } from './settling.js';
import {
  dropQueuedRun,
  getQueueConstraints,
  canDeleteWorkspace,
  refreshWorkspace,
  workspaceRefreshIntervalMs,
  settleLostRun,
  updateWorkspaceWaiting,
  buildWorkspaceUpdate,
} from './state.js';
import type { WorkspaceContext, WorkspaceCarried, WorkspaceEntity } from './state.js';

const MAX_GRANTS = 500;
const MIRROR = { debounceMs: 50, intervalMs: 500 };

/**
 * Manages one workspace: decides whose turn it is (T3.2), settles lost runs (T16.3) and schedules drift checks (T13).
 * It only orders runs. The slot, which the server grants, is authoritative.
 */
export async function tfWorkspace(
  input: EntityInput<WorkspaceDesired, WorkspaceCarried>,
): Promise<EntityEnd> {
  const inbox = openWorkspaceInbox();
  const opened: { workspace?: WorkspaceContext } = {};
  let lastUpdate = '';
  const entity: WorkspaceEntity = await openEntity<WorkspaceDesired, WorkspaceCarried, TfWorkspaceUpdate>(
    input,
    {
      mirror: MIRROR,
      collect: () => {
        const update = opened.workspace && buildWorkspaceUpdate(opened.workspace);
        const text = JSON.stringify(update);
        if (text === lastUpdate) return undefined;
        lastUpdate = text;
        return update;
      },
    },
  );
  const workspace = await openWorkspace(entity, inbox, input.carried?.state);
  opened.workspace = workspace;
  for (;;) {
    await reconcileWorkspace(workspace);
    if (entity.retiring() !== undefined && canDeleteWorkspace(workspace)) {
      await entity.record({ status: buildWorkspaceUpdate(workspace) });
      await entity.release();
      return { kind: 'retired' };
    }
    if (shouldContinueAsNew(workspace)) {
      const { queue, lastDriftMs } = workspace;
      // Pass the live array, so that messages that arrive before the handover are carried too.
      const mail = inbox.list();
      await entity.continueAsNew({ queue, mail, ...(lastDriftMs !== undefined && { lastDriftMs }) });
    }
    const { nextDriftMs } = workspace;
    const ms = Math.min(workspaceRefreshIntervalMs(workspace), (nextDriftMs ?? Infinity) - Date.now());
    await entity.waitForChange(Math.max(ms, 1), inbox.hasWork);
  }
}

async function openWorkspace(
  entity: WorkspaceEntity,
  inbox: WorkspaceInbox,
  carried: WorkspaceCarried | undefined,
): Promise<WorkspaceContext> {
  const bridge = bridgeActivities<TfWorkspaceBridgeActivities>(entity.identity, 'workspace');
  const found = await bridge.tfLookAtWorkspace(entity.buildEnvelope(null));
  const last = found.lastDriftCheck === undefined ? undefined : Date.parse(found.lastDriftCheck);
  const workspace: WorkspaceContext = {
    entity,
    inbox,
    bridge,
    found,
    grants: 0,
    sending: 0,
    driftSchedule: '',
    queue: carried?.queue ?? rebuildRunQueue(found.runs),
    refreshedAt: Date.now(),
    settling: new Set(),
    lostAt: new Map(),
    lastWaitReasons: new Map(),
    lastDriftMs: carried?.lastDriftMs ?? last,
    nextDriftMs: undefined,
    waiting: undefined,
  };
  inbox.open({
    queue: () => workspace.queue,
    hold: () => getQueueConstraints(workspace),
    request: async (id) => {
      const { request, ...outcome } = await bridge.tfConfirmWorkspaceRequest(entity.buildEnvelope({ id }));
      if (request === 'resolve') inbox.put({ kind: 'look' });
      return outcome;
    },
  });
  for (const mail of carried?.mail ?? []) inbox.put(mail);
  settleLostRun(workspace);
  if (carried === undefined) {
    const { current, planning } = workspace.queue;
    for (const run of current === undefined ? planning : [current, ...planning])
      signalGranted(workspace, run);
  }
  return workspace;
}

/** One pass of the main loop: processes messages, refreshes if that is due, and grants turns. */
async function reconcileWorkspace(workspace: WorkspaceContext): Promise<void> {
  const { inbox, entity } = workspace;
  let mustRefresh = Date.now() - workspace.refreshedAt >= workspaceRefreshIntervalMs(workspace);
  for (const mail of inbox.take()) {
    switch (mail.kind) {
      case 'enqueue':
        for (const run of mail.ahead ?? []) workspace.queue = addToRunQueue(workspace.queue, run);
        enqueue(workspace, mail.run);
        break;
      case 'gone':
        mustRefresh ||= workspace.queue.current?.run === mail.run;
        dropQueuedRun(workspace, mail.run);
        break;
      case 'closed':
        await settleClosedRun(workspace, mail.closed);
        mustRefresh = true;
        break;
      case 'look':
        mustRefresh = true;
        break;
    }
  }
  mustRefresh ||= entity.retiring() !== undefined;
  if (mustRefresh) await refreshWorkspace(workspace);
  const { queue, granted } = grantTurns(workspace.queue, getQueueConstraints(workspace));
  workspace.queue = queue;
  for (const run of granted) {
    workspace.grants += 1;
    signalGranted(workspace, run);
  }
  for (const run of workspace.queue.waiting) signalWaiting(workspace, run);
  await checkDrift(workspace);
  updateWorkspaceWaiting(workspace);
  entity.touch();
}

function shouldContinueAsNew({ entity, grants, settling, inbox, sending }: WorkspaceContext): boolean {
  const isDue = entity.isHistoryLong() || grants >= (entity.desired().spec.maxGrants ?? MAX_GRANTS);
  // Settle workflows report their results to this Temporal run, so wait for them.
  return isDue && settling.size === 0 && sending === 0 && !inbox.hasWork();
}

function enqueue(workspace: WorkspaceContext, run: QueuedRun): void {
  if (hasTurn(workspace.queue, run.run)) signalGranted(workspace, run);
  workspace.queue = addToRunQueue(workspace.queue, run);
  // The run may be asking again because it never received the reason why it is waiting.
  workspace.lastWaitReasons.delete(run.run);
}

/** Signals a run that it has its turn. If the signal fails, the run no longer has a workflow. */
function signalGranted(workspace: WorkspaceContext, run: QueuedRun): void {
  workspace.sending += 1;
  getExternalWorkflowHandle(run.workflowId)
    .signal(TF_SIGNALS.granted, { run: run.run })
    .catch((error: unknown) => {
      if (isCancellation(error)) throw error;
      workspace.inbox.put({ kind: 'closed', closed: lostRun(run) });
    })
    .finally(() => {
      workspace.sending -= 1;
      workspace.inbox.requestPass();
    })
    .catch(() => undefined);
}

/** Signals a run why it is waiting, if the reason has changed. */
function signalWaiting(workspace: WorkspaceContext, run: QueuedRun): void {
  const why = explainQueueWait(workspace.queue, getQueueConstraints(workspace), run);
  if (workspace.lastWaitReasons.get(run.run) === why.reason) return;
  workspace.lastWaitReasons.set(run.run, why.reason);
  getExternalWorkflowHandle(run.workflowId)
    .signal(TF_SIGNALS.locked, why)
    // A run that has ended in the meantime is detected when its turn comes.
    .catch(() => undefined);
}

/** Requests a drift check when one is due (T13.1). The bridge decides whether it runs (T13.2). */
async function checkDrift(workspace: WorkspaceContext): Promise<void> {
  const { entity, bridge, lastDriftMs } = workspace;
  const { drift } = entity.desired().spec;
  const schedule = JSON.stringify(drift ?? null);
  if (drift === undefined || entity.retiring() !== undefined) {
    workspace.nextDriftMs = undefined;
    workspace.driftSchedule = '';
    return;
  }
  const scheduleNext = (last: number | undefined): number =>
    nextDriftCheck(drift, {
      now: Date.now(),
      ...(last !== undefined && { last }),
      uid: entity.identity.uid,
    });
  if (schedule !== workspace.driftSchedule) {
    workspace.driftSchedule = schedule;
    workspace.nextDriftMs = scheduleNext(lastDriftMs);
  }
  const due = workspace.nextDriftMs;
  if (due === undefined || Date.now() < due) return;
  workspace.lastDriftMs = due;
  workspace.nextDriftMs = scheduleNext(due);
  await bridge.tfCreateDriftRun(entity.buildEnvelope({ at: new Date(due).toISOString() }));
}
