import { ActivityFailure, allHandlersFinished, condition, continueAsNew } from '@temporalio/workflow';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { rootCauseMessage } from '../../core/failure.js';
import { isPatched } from '../../core/patches.js';
import { serverActivities } from '../activities.js';
import type { TfRunBridgeActivities } from '../contract/bridge.js';
import { cancelledEnd, failedEnd, pinOf, refusedEnd } from './context.js';
import type { TfRunContext, TfRunState } from './context.js';
import type { RunEnd } from './phases.js';

/** The retry delay while the workspace has no workflow. It gets a new one soon. */
const WORKSPACE_RETRY_MS = 5000;

/** The number of requests for a turn before the run continues as new. */
const MAX_TURN_REQUESTS = 500;

/** Continues as new, unless the turn has been granted in the meantime. A waiting run has no state to lose. */
function continueAsNewWhileQueued({ input, status, state, isCancelled }: TfRunContext): Promise<void> {
  return status.withMirrorPaused(async () => {
    await condition(allHandlersFinished);
    if (!state.isGranted && !isCancelled()) await continueAsNew(input);
  });
}

/** Requests a turn from the workspace until it is granted, and then pins the run (T3.5, T5.1). */
export async function takeTurn(run: TfRunContext): Promise<RunEnd | undefined> {
  const { input, times, status, state } = run;
  const bridge = bridgeActivities<TfRunBridgeActivities>(input, 'workspace');
  const { maxAsks = MAX_TURN_REQUESTS } = input;
  state.hasRequestedTurn = true;
  for (let requests = 0; !state.isGranted && !run.isCancelled(); requests += 1) {
    if (requests >= maxAsks) await continueAsNewWhileQueued(run);
    const { recheckCount } = state;
    const result = await bridge.tfTellWorkspace({
      object: input.object,
      signal: 'enqueue',
      run: run.self,
      announce: requests === 0,
    });
    announce(run, result.notifications);
    if (result.obsolete !== undefined && isPatched('rechecks')) return refusedEnd(result.obsolete);
    if (result.kind === 'gone')
      return failedEnd({
        reason: 'WorkspaceGone',
        message: `workspace "${input.workspace.name}" no longer exists`,
      });
    if (result.kind === 'away')
      status.setWaiting({
        reason: 'WorkspaceNotReady',
        message: `workspace "${input.workspace.name}" has no running workflow; see its Ready condition`,
      });
    const ms = result.kind === 'away' ? Math.min(WORKSPACE_RETRY_MS, times.enqueue) : times.enqueue;
    await condition(() => state.isGranted || run.isCancelled() || state.recheckCount > recheckCount, ms, {
      summary: 'waiting for its turn',
    });
  }
  if (run.isCancelled()) return cancelledEnd(run);
  status.setWaiting(undefined);
  const pinned = await bridge.tfPin({ object: input.object });
  if (pinned.kind === 'refused') return refusedEnd(pinned);
  state.pin = pinned.pin;
  const { type, triggers, kept } = pinned.pin;
  if (kept !== undefined) {
    status.set('keptVariables', kept.uses);
    status.note({ key: 'kept', type: 'Normal', reason: 'KeptVariables', message: kept.message });
  }
  if (type === 'plan_and_apply' && triggers.length > 0)
    status.set(
      'triggers',
      triggers.map(({ name, target }) => ({ name, target, status: 'pending' })),
    );
  if (state.announcedTo?.some(({ events }) => events.includes('task_created')) !== true)
    run.notify('task_created');
  return type === 'plan_and_apply' ? takeSlot(run) : undefined;
}

function announce({ state, notify }: TfRunContext, targets: TfRunState['announcedTo']): void {
  if (targets === undefined || !isPatched('announces')) return;
  state.announcedTo = targets;
  notify('task_created');
}

const FIRST_WAIT_MS = 500;
const USER_WAIT_MS = 15_000;

/**
 * Acquires the slot. If a user's engine holds it, waits up to lockTimeout (T3.3). Any other holder either releases it
 * by itself or is named in the status. The activity is always awaited, because it may have acquired the slot.
 */
async function takeSlot(run: TfRunContext): Promise<RunEnd | undefined> {
  const { input, times, status, state } = run;
  const { lockTimeoutMs } = pinOf(run);
  let waitMs = FIRST_WAIT_MS;
  let userSince: number | undefined;
  for (;;) {
    const answer = await serverActivities(input, 'take the slot').tfGrant({ run: input.object.uid });
    if (answer.kind === 'granted') {
      state.turn = answer.turn;
      status.setWaiting(undefined);
      return undefined;
    }
    if (run.isCancelled()) return cancelledEnd(run);
    status.setWaiting(answer);
    userSince = answer.by === 'user' ? (userSince ?? Date.now()) : undefined;
    const leftMs = userSince === undefined ? Infinity : userSince + lockTimeoutMs - Date.now();
    if (leftMs <= 0) return failedEnd({ reason: 'StateLocked', message: answer.message });
    const { refreshCount } = state;
    await condition(() => run.isCancelled() || state.refreshCount > refreshCount, Math.min(waitMs, leftMs), {
      summary: 'waiting for the slot',
    });
    const maxMs = answer.by === 'user' ? Math.max(USER_WAIT_MS, lockTimeoutMs / 100) : times.enqueue;
    waitMs = Math.min(waitMs * 2, maxMs);
  }
}

/**
 * Releases the slot. The server rejects this while an apply is in progress, so the request is retried until the apply
 * ends.
 *
 * @returns the reason for a permanent rejection, which means that the run no longer holds the slot
 */
export async function releaseWorkspaceSlot(slot: {
  cluster: string;
  run: string;
  turn: number;
}): Promise<string | undefined> {
  const { run, turn } = slot;
  try {
    await serverActivities(slot, 'release the slot').tfRelease({ run, turn });
    return undefined;
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error;
    return rootCauseMessage(error);
  }
}

/** Notifies the workspace that the run has released its turn or stopped waiting. */
export async function leaveQueue({ input, self, state }: TfRunContext): Promise<void> {
  if (!state.hasRequestedTurn) return;
  const { tfTellWorkspace } = bridgeActivities<TfRunBridgeActivities>(input, 'workspace');
  // If the workspace has no workflow now, its next one rebuilds the queue from the existing runs.
  await tfTellWorkspace({ object: input.object, signal: state.isGranted ? 'released' : 'leave', run: self });
}
