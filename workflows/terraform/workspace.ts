import { getExternalWorkflowHandle, isCancellation } from '@temporalio/workflow';
import { bridgeActivities } from '../core/bridge-activities.js';
import type { EntityEnd, EntityInput } from '../core/contract-entity.js';
import { openEntity } from '../core/entity.js';
import { TF_SIGNALS } from './contract.js';
import type { QueuedRun, WorkspaceDesired } from './contract.js';
import type { TfWorkspaceBridgeActivities } from './contract-bridge.js';
import type { TfWorkspaceUpdate } from './contract-updates.js';
import { nextDriftCheck } from './drift-window.js';
import { enqueued, grant, hasTurn, lostRun, rebuilt, whyWaiting } from './queue.js';
import { openInbox } from './workspace-inbox.js';
import type { Inbox } from './workspace-inbox.js';
import { settleClosed } from './workspace-settling.js';
import { drop, holdOf, isFree, look, lookMs, settleLost, showHold, updateOf } from './workspace-state.js';
import type { Workspace, WorkspaceCarried, WorkspaceEntity } from './workspace-state.js';

const MAX_GRANTS = 500;
const MIRROR = { debounceMs: 50, intervalMs: 500 };

/**
 * Manages one workspace: decides whose turn it is (T3.2), settles lost runs (T16.3) and schedules drift checks (T13).
 * It only orders runs. The slot, which the server grants, is authoritative.
 */
export async function tfWorkspace(
  input: EntityInput<WorkspaceDesired, WorkspaceCarried>,
): Promise<EntityEnd> {
  const inbox = openInbox();
  const opened: { workspace?: Workspace } = {};
  let shown = '';
  const entity: WorkspaceEntity = await openEntity<WorkspaceDesired, WorkspaceCarried, TfWorkspaceUpdate>(
    input,
    {
      mirror: MIRROR,
      collect: () => {
        const update = opened.workspace && updateOf(opened.workspace);
        const text = JSON.stringify(update);
        if (text === shown) return undefined;
        shown = text;
        return update;
      },
    },
  );
  const workspace = await open(entity, inbox, input.carried?.state);
  opened.workspace = workspace;
  for (;;) {
    await goOn(workspace);
    if (entity.retiring() !== undefined && isFree(workspace)) {
      await entity.record({ status: updateOf(workspace) });
      await entity.release();
      return { kind: 'retired' };
    }
    if (mayCarryOn(workspace)) {
      const { queue, lastDriftMs } = workspace;
      // Pass the live array, so that messages that arrive before the handover are carried too.
      const mail = inbox.list();
      await entity.carryOn({ queue, mail, ...(lastDriftMs !== undefined && { lastDriftMs }) });
    }
    const { nextDriftMs } = workspace;
    const ms = Math.min(lookMs(workspace), (nextDriftMs ?? Infinity) - Date.now());
    await entity.news(Math.max(ms, 1), inbox.hasMail);
  }
}

async function open(
  entity: WorkspaceEntity,
  inbox: Inbox,
  carried: WorkspaceCarried | undefined,
): Promise<Workspace> {
  const bridge = bridgeActivities<TfWorkspaceBridgeActivities>(entity.identity, 'workspace');
  const found = await bridge.tfLookAtWorkspace(entity.say(null));
  const last = found.lastDriftCheck === undefined ? undefined : Date.parse(found.lastDriftCheck);
  const workspace: Workspace = {
    entity,
    inbox,
    bridge,
    found,
    grants: 0,
    sending: 0,
    driftSchedule: '',
    queue: carried?.queue ?? rebuilt(found.runs),
    lookedAt: Date.now(),
    settling: new Set(),
    lostAt: new Map(),
    told: new Map(),
    lastDriftMs: carried?.lastDriftMs ?? last,
    nextDriftMs: undefined,
    waiting: undefined,
  };
  inbox.open({
    queue: () => workspace.queue,
    hold: () => holdOf(workspace),
    request: async (id) => {
      const { request, ...outcome } = await bridge.tfConfirmWorkspaceRequest(entity.say({ id }));
      if (request === 'resolve') inbox.put({ kind: 'look' });
      return outcome;
    },
  });
  for (const mail of carried?.mail ?? []) inbox.put(mail);
  settleLost(workspace);
  if (carried === undefined) {
    const { current, planning } = workspace.queue;
    for (const run of current === undefined ? planning : [current, ...planning]) tellGranted(workspace, run);
  }
  return workspace;
}

/** One pass of the main loop: processes messages, refreshes if that is due, and grants turns. */
async function goOn(workspace: Workspace): Promise<void> {
  const { inbox, entity } = workspace;
  let mustLook = Date.now() - workspace.lookedAt >= lookMs(workspace);
  for (const mail of inbox.take()) {
    switch (mail.kind) {
      case 'enqueue':
        for (const run of mail.ahead ?? []) workspace.queue = enqueued(workspace.queue, run);
        enqueue(workspace, mail.run);
        break;
      case 'gone':
        mustLook ||= workspace.queue.current?.run === mail.run;
        drop(workspace, mail.run);
        break;
      case 'closed':
        await settleClosed(workspace, mail.closed);
        mustLook = true;
        break;
      case 'look':
        mustLook = true;
        break;
    }
  }
  mustLook ||= entity.retiring() !== undefined;
  if (mustLook) await look(workspace);
  const { queue, granted } = grant(workspace.queue, holdOf(workspace));
  workspace.queue = queue;
  for (const run of granted) {
    workspace.grants += 1;
    tellGranted(workspace, run);
  }
  for (const run of workspace.queue.waiting) tellWaiting(workspace, run);
  await checkDrift(workspace);
  showHold(workspace);
  entity.touch();
}

function mayCarryOn({ entity, grants, settling, inbox, sending }: Workspace): boolean {
  const isDue = entity.isLong() || grants >= (entity.desired().spec.maxGrants ?? MAX_GRANTS);
  // Settle workflows report their results to this Temporal run, so wait for them.
  return isDue && settling.size === 0 && sending === 0 && !inbox.hasMail();
}

function enqueue(workspace: Workspace, run: QueuedRun): void {
  if (hasTurn(workspace.queue, run.run)) tellGranted(workspace, run);
  workspace.queue = enqueued(workspace.queue, run);
  // The run may be asking again because it never received the reason why it is waiting.
  workspace.told.delete(run.run);
}

/** Signals a run that it has its turn. If the signal fails, the run no longer has a workflow. */
function tellGranted(workspace: Workspace, run: QueuedRun): void {
  workspace.sending += 1;
  getExternalWorkflowHandle(run.workflowId)
    .signal(TF_SIGNALS.granted, { run: run.run })
    .catch((error: unknown) => {
      if (isCancellation(error)) throw error;
      workspace.inbox.put({ kind: 'closed', closed: lostRun(run) });
    })
    .finally(() => {
      workspace.sending -= 1;
      workspace.inbox.wake();
    })
    .catch(() => undefined);
}

/** Signals a run why it is waiting, if the reason has changed. */
function tellWaiting(workspace: Workspace, run: QueuedRun): void {
  const why = whyWaiting(workspace.queue, holdOf(workspace), run);
  if (workspace.told.get(run.run) === why.reason) return;
  workspace.told.set(run.run, why.reason);
  getExternalWorkflowHandle(run.workflowId)
    .signal(TF_SIGNALS.locked, why)
    // A run that has ended in the meantime is detected when its turn comes.
    .catch(() => undefined);
}

/** Requests a drift check when one is due (T13.1). The bridge decides whether it runs (T13.2). */
async function checkDrift(workspace: Workspace): Promise<void> {
  const { entity, bridge, lastDriftMs } = workspace;
  const { drift } = entity.desired().spec;
  const schedule = JSON.stringify(drift ?? null);
  if (drift === undefined || entity.retiring() !== undefined) {
    workspace.nextDriftMs = undefined;
    workspace.driftSchedule = '';
    return;
  }
  const plan = (last: number | undefined): number =>
    nextDriftCheck(drift, {
      now: Date.now(),
      ...(last !== undefined && { last }),
      uid: entity.identity.uid,
    });
  if (schedule !== workspace.driftSchedule) {
    workspace.driftSchedule = schedule;
    workspace.nextDriftMs = plan(lastDriftMs);
  }
  const due = workspace.nextDriftMs;
  if (due === undefined || Date.now() < due) return;
  workspace.lastDriftMs = due;
  workspace.nextDriftMs = plan(due);
  await bridge.tfCreateDriftRun(entity.say({ at: new Date(due).toISOString() }));
}
