import {
  ActivityFailure,
  allHandlersFinished,
  ApplicationFailure,
  CancellationScope,
  condition,
  defineSignal,
  patched,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow';
import { listenForCancel } from '../core/cancel.js';
import { SIGNALS } from '../core/contract.js';
import { innermost } from '../core/failure.js';
import { applyPlan } from './applying.js';
import { TF_SIGNALS, TF_TIMES } from './contract.js';
import type { TfRunInput, TfRunResult } from './contract.js';
import type { OperationTold } from './contract-activities.js';
import { decide } from './deciding.js';
import { endRun } from './ending.js';
import { areTaskResults, isTold, isWaiting } from './hints.js';
import { createNotices, createTrouble } from './notices.js';
import type { Notices } from './notices.js';
import { endAfterPlan, fetchInputs, makePlan } from './planning.js';
import { listenForRequests } from './requests.js';
import { cancelRun, tellNeedsInterrupt } from './run-cancel.js';
import { failedEnd } from './run-context.js';
import type { RunContext, RunState } from './run-context.js';
import { openStatus } from './run-status.js';
import { askTasks, hintTasks } from './run-tasks.js';
import { leaveQueue, takeTurn } from './turn.js';
import type { RunEnd } from './phases.js';

/**
 * Executes one run of a workspace: waits for its turn, plans, waits for approval, applies, and releases its turn. The
 * run's outcome is the workflow's result. The Temporal workflow itself fails only if it cannot be authenticated.
 */
export async function tfRun(input: TfRunInput): Promise<TfRunResult> {
  const root = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const { run, notices } = openRun(input, root);
    const end = await carryOut(run);
    await endRun(run, end);
    await notices.begun();
    if (patched(SHOWS_LAST)) {
      await notices.told();
      await run.status.tellLast();
    }
    await condition(allHandlersFinished);
    const { phase, reason, message } = end;
    return { phase, reason, message };
  });
}

/** Patch: status also shows the final deliveries. Runs from earlier builds end before those are known. */
const SHOWS_LAST = 'shows-last-deliveries';

type Step = (run: RunContext) => Promise<RunEnd | undefined> | RunEnd | undefined;

/** The steps before the apply. Each either ends the run or lets it continue. */
const STEPS: readonly Step[] = [
  takeTurn,
  fetchInputs,
  (run) => askTasks(run, 'pre_plan'),
  makePlan,
  (run) => askTasks(run, 'post_plan'),
  endAfterPlan,
  decide,
  (run) => askTasks(run, 'pre_apply'),
];

/** Returns a machine-readable reason for an activity failure. */
function typeOf({ cause }: ActivityFailure): string {
  return cause instanceof ApplicationFailure ? (cause.type ?? 'ActivityFailed') : 'ActivityFailed';
}

async function carryOut(run: RunContext): Promise<RunEnd> {
  try {
    for (const step of STEPS) {
      const end = await step(run);
      if (end !== undefined) return end;
    }
  } catch (error) {
    // A permanent rejection, for example because the server no longer knows the run.
    if (!(error instanceof ActivityFailure) || run.state.pin === undefined) throw error;
    return failedEnd({ reason: typeOf(error), message: innermost(error) });
  }
  return applyPlan(run);
}

/** Sets up a run's context, status and handlers. Must be called before the first await. */
function openRun(input: TfRunInput, root: CancellationScope): { run: RunContext; notices: Notices } {
  const { object, type, isReconcile, createdAt } = input;
  const { workflowId } = workflowInfo();
  const state: RunState = {
    isGranted: false,
    hasAsked: false,
    isReleased: false,
    pin: undefined,
    turn: undefined,
    plan: undefined,
    operation: undefined,
    asking: undefined,
    tasks: new Map(),
    overridable: [],
    cancel: undefined,
    looks: 0,
  };
  const status = openStatus(input);
  const notices = createNotices(input, { status, pin: () => state.pin });
  const times = { ...TF_TIMES, ...input.times };
  const run: RunContext = {
    input,
    times,
    self: { run: object.uid, name: object.name, workflowId, type, isReconcile, createdAt },
    status,
    forward: new CancellationScope(),
    state,
    isCancelled: () => state.cancel !== undefined,
    takeBackCancel: () => {
      state.cancel = undefined;
      tellNeedsInterrupt(run);
    },
    notify: notices.notify,
    trouble: createTrouble(times, { status, notify: notices.notify }),
  };
  listen(run);
  listenForRequests(run);
  listenForCancel(root, ({ record }) => {
    if (record !== undefined) cancelRun(run, record);
  });
  return { run, notices };
}

/**
 * Registers the signal handlers. Anyone with access to Temporal can send signals, so they only wake the run and update
 * its displayed progress. They never drive a decision.
 */
function listen(run: RunContext): void {
  const { state, status } = run;
  setHandler(defineSignal(SIGNALS.look), () => {
    state.looks += 1;
  });
  setHandler(defineSignal(TF_SIGNALS.granted), async () => {
    state.isGranted = true;
    // The workspace's workflow was unavailable when the run reported its release.
    if (state.isReleased) await CancellationScope.nonCancellable(() => leaveQueue(run));
  });
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.locked), (said) => {
    if (isWaiting(said) && !state.isGranted) status.waits({ reason: said.reason, message: said.message });
  });
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.operation), (said) => {
    if (isTold(said) && said.operation === state.operation?.id) takeTold(run, said);
  });
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.tasks), (said) => {
    if (areTaskResults(said) && state.pin !== undefined) hintTasks(run, said);
  });
}

function takeTold({ state, status, trouble }: RunContext, { news, waiting }: OperationTold): void {
  if (news !== undefined) state.operation?.news(news);
  if (waiting?.reason === 'HostSilent') {
    trouble.begin('HostSilent', waiting.message);
    return;
  }
  trouble.end('HostSilent');
  // Keep the run's own waiting reason for an engine that does not exit.
  if (waiting !== undefined) status.waits(waiting);
  else if (['HostFull', 'NoHost'].includes(status.waitsFor() ?? '')) status.waits(undefined);
}
