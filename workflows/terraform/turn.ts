import { ActivityFailure, allHandlersFinished, condition, continueAsNew } from '@temporalio/workflow';
import { bridgeActivities } from '../core/bridge-activities.js';
import { innermost } from '../core/failure.js';
import { serverActivities } from './activities.js';
import type { TfRunBridgeActivities } from './contract-bridge.js';
import { cancelledEnd, failedEnd, pinOf } from './run-context.js';
import type { RunContext } from './run-context.js';
import type { RunEnd } from './phases.js';

/** A workspace without a workflow has one again soon. */
const AWAY_MS = 5000;

/** Times that a run asks for its turn before its history is begun anew. */
const MAX_ASKS = 500;

/** Continues as new, unless its turn has come meanwhile: a run that waits has nothing that it would lose. */
function goOnAsNew({ input, status, state, isCancelled }: RunContext): Promise<void> {
  return status.alone(async () => {
    await condition(allHandlersFinished);
    if (!state.isGranted && !isCancelled()) await continueAsNew(input);
  });
}

/** Asks the workspace for a turn until it has one, and pins what the run is to do (T3.5, T5.1). */
export async function takeTurn(run: RunContext): Promise<RunEnd | undefined> {
  const { input, times, status, state } = run;
  const bridge = bridgeActivities<TfRunBridgeActivities>(input, 'workspace');
  const { maxAsks = MAX_ASKS } = input;
  state.hasAsked = true;
  for (let asks = 0; !state.isGranted && !run.isCancelled(); asks += 1) {
    if (asks >= maxAsks) await goOnAsNew(run);
    const told = await bridge.tfTellWorkspace({ object: input.object, signal: 'enqueue', run: run.self });
    if (told.kind === 'gone')
      return failedEnd({
        reason: 'WorkspaceGone',
        message: `there is no workspace "${input.workspace.name}" any more`,
      });
    if (told.kind === 'away')
      status.waits({
        reason: 'WorkspaceNotReady',
        message: `nobody looks after workspace "${input.workspace.name}" now; see its Ready condition`,
      });
    const ms = told.kind === 'away' ? Math.min(AWAY_MS, times.enqueue) : times.enqueue;
    await condition(() => state.isGranted || run.isCancelled(), ms, { summary: 'waits for its turn' });
  }
  if (run.isCancelled()) return cancelledEnd(run);
  status.waits(undefined);
  const pinned = await bridge.tfPin({ object: input.object });
  if (pinned.kind === 'refused') return failedEnd(pinned);
  state.pin = pinned.pin;
  const { type, triggers } = pinned.pin;
  if (type === 'plan_and_apply' && triggers.length > 0)
    status.set(
      'triggers',
      triggers.map(({ name, target }) => ({ name, target, status: 'pending' })),
    );
  run.notify('task_created');
  return type === 'plan_and_apply' ? takeSlot(run) : undefined;
}

const FIRST_WAIT_MS = 500;
const USER_WAIT_MS = 15_000;

/**
 * Takes the slot. A person's engine that has it is waited for as long as lockTimeout says (T3.3); whatever else holds it
 * ends by itself, or by somebody who is named. The answer is always waited for: the slot may have been taken.
 */
async function takeSlot(run: RunContext): Promise<RunEnd | undefined> {
  const { input, times, status, state } = run;
  const { lockTimeoutMs } = pinOf(run);
  let waitMs = FIRST_WAIT_MS;
  let userSince: number | undefined;
  for (;;) {
    const answer = await serverActivities(input, 'take the slot').tfGrant({ run: input.object.uid });
    if (answer.kind === 'granted') {
      state.turn = answer.turn;
      status.waits(undefined);
      return undefined;
    }
    if (run.isCancelled()) return cancelledEnd(run);
    status.waits(answer);
    userSince = answer.by === 'user' ? (userSince ?? Date.now()) : undefined;
    const leftMs = userSince === undefined ? Infinity : userSince + lockTimeoutMs - Date.now();
    if (leftMs <= 0) return failedEnd({ reason: 'StateLocked', message: answer.message });
    const { looks } = state;
    await condition(() => run.isCancelled() || state.looks > looks, Math.min(waitMs, leftMs), {
      summary: 'waits for the slot',
    });
    const maxMs = answer.by === 'user' ? Math.max(USER_WAIT_MS, lockTimeoutMs / 100) : times.enqueue;
    waitMs = Math.min(waitMs * 2, maxMs);
  }
}

/**
 * Gives the slot back. The server keeps it while an apply is under way, and is asked until it is not.
 *
 * @returns why it does not take it, where that is for good: then the run does not have it any more
 */
export async function giveBack(slot: {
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
    return innermost(error);
  }
}

/** Tells the workspace that the run has given back what it had, or waits no longer. */
export async function leaveQueue({ input, self, state }: RunContext): Promise<void> {
  if (!state.hasAsked) return;
  const { tfTellWorkspace } = bridgeActivities<TfRunBridgeActivities>(input, 'workspace');
  // A workspace whose workflow is away builds its queue anew, from the runs that there are.
  await tfTellWorkspace({ object: input.object, signal: state.isGranted ? 'released' : 'leave', run: self });
}
