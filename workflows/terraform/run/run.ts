import {
  ActivityFailure,
  allHandlersFinished,
  ApplicationFailure,
  CancellationScope,
  condition,
  defineSignal,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow';
import { listenForCancel } from '../../core/cancel.js';
import { SIGNALS } from '../../core/contract.js';
import { rootCauseMessage } from '../../core/failure.js';
import { isPatched } from '../../core/patches.js';
import { applyPlan } from './applying.js';
import { TF_SIGNALS, TF_TIMES } from '../contract.js';
import type { TfRunInput, TfRunResult } from '../contract.js';
import type { OperationReport } from '../contract/activities.js';
import { awaitPlanApproval } from './approval.js';
import { endRun } from './ending.js';
import { areTaskResults, isOperationReport, isWaitingReason } from '../signal-guards.js';
import { createRunNotifier, createProblemReporter } from './notifier.js';
import type { RunNotifier } from './notifier.js';
import { isPodReason } from '../operation/reporter.js';
import { endAfterPlan, fetchInputs, runPlanWithRetries } from './planning.js';
import { listenForRequests } from './requests.js';
import { cancelRun, reportCancelNeedsInterrupt } from './cancel.js';
import { failedEnd } from './context.js';
import type { TfRunContext, TfRunState } from './context.js';
import { openRunStatus } from './status.js';
import { callStageTasks, previewTaskResults } from './tasks.js';
import { leaveQueue, takeTurn } from './turn.js';
import type { RunEnd } from './phases.js';

/**
 * Executes one run of a workspace: waits for its turn, plans, waits for approval, applies, and releases its turn. The
 * run's outcome is the workflow's result. The Temporal workflow itself fails only if it cannot be authenticated.
 */
export async function tfRun(input: TfRunInput): Promise<TfRunResult> {
  const root = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const { run, notices: notifier } = openRun(input, root);
    const end = await executeRun(run);
    await endRun(run, end);
    await notifier.allStarted();
    if (isPatched('shows-last-deliveries')) {
      await notifier.allFinished();
      await run.status.mirrorFinalDeliveries();
    }
    await condition(allHandlersFinished);
    const { phase, reason, message } = end;
    return { phase, reason, message };
  });
}

type Step = (run: TfRunContext) => Promise<RunEnd | undefined> | RunEnd | undefined;

/** The steps before the apply. Each either ends the run or lets it continue. */
const STEPS: readonly Step[] = [
  takeTurn,
  fetchInputs,
  (run) => callStageTasks(run, 'pre_plan'),
  runPlanWithRetries,
  (run) => callStageTasks(run, 'post_plan'),
  endAfterPlan,
  awaitPlanApproval,
  (run) => callStageTasks(run, 'pre_apply'),
];

/** Returns a machine-readable reason for an activity failure. */
function failureReason({ cause }: ActivityFailure): string {
  return cause instanceof ApplicationFailure ? (cause.type ?? 'ActivityFailed') : 'ActivityFailed';
}

async function executeRun(run: TfRunContext): Promise<RunEnd> {
  try {
    for (const step of STEPS) {
      const end = await step(run);
      if (end !== undefined) return end;
    }
  } catch (error) {
    // A permanent rejection, for example because the server no longer knows the run.
    if (!(error instanceof ActivityFailure) || run.state.pin === undefined) throw error;
    return failedEnd({ reason: failureReason(error), message: rootCauseMessage(error) });
  }
  return applyPlan(run);
}

/** Sets up a run's context, status and handlers. Must be called before the first await. */
function openRun(input: TfRunInput, root: CancellationScope): { run: TfRunContext; notices: RunNotifier } {
  const { object, type, isReconcile, createdAt } = input;
  const { workflowId } = workflowInfo();
  const state: TfRunState = {
    isGranted: false,
    hasRequestedTurn: false,
    isReleased: false,
    pin: undefined,
    turn: undefined,
    plan: undefined,
    operation: undefined,
    pendingApproval: undefined,
    tasks: new Map(),
    overridable: [],
    cancel: undefined,
    refreshCount: 0,
    recheckCount: 0,
  };
  const status = openRunStatus(input);
  const notifier = createRunNotifier(input, {
    status,
    listTargets: () => state.pin?.notifications ?? state.announcedTo ?? [],
  });
  const times = { ...TF_TIMES, ...input.times };
  const run: TfRunContext = {
    input,
    times,
    self: { run: object.uid, name: object.name, workflowId, type, isReconcile, createdAt },
    status,
    forward: new CancellationScope(),
    state,
    isCancelled: () => state.cancel !== undefined,
    withdrawCancel: () => {
      state.cancel = undefined;
      reportCancelNeedsInterrupt(run);
    },
    notify: notifier.notify,
    problems: createProblemReporter(times, { status, notify: notifier.notify }),
  };
  listenForSignals(run);
  listenForRequests(run);
  listenForCancel(root, ({ record }) => {
    if (record !== undefined) cancelRun(run, record);
  });
  return { run, notices: notifier };
}

/**
 * Registers the signal handlers. Anyone with access to Temporal can send signals, so they only wake the run and update
 * its displayed progress. They never drive a decision.
 */
function listenForSignals(run: TfRunContext): void {
  const { state, status } = run;
  setHandler(defineSignal(SIGNALS.look), () => {
    state.refreshCount += 1;
  });
  setHandler(defineSignal(TF_SIGNALS.recheck), () => {
    if (isPatched('rechecks')) state.recheckCount += 1;
  });
  setHandler(defineSignal(TF_SIGNALS.granted), async () => {
    state.isGranted = true;
    // The workspace's workflow was unavailable when the run reported its release.
    if (state.isReleased) await CancellationScope.nonCancellable(() => leaveQueue(run));
  });
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.locked), (payload) => {
    if (isWaitingReason(payload) && !state.isGranted)
      status.setWaiting({ reason: payload.reason, message: payload.message });
  });
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.operation), (payload) => {
    if (isOperationReport(payload) && payload.operation === state.operation?.id)
      handleOperationReport(run, payload);
  });
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.tasks), (payload) => {
    if (areTaskResults(payload) && state.pin !== undefined) previewTaskResults(run, payload);
  });
}

function handleOperationReport(
  { state, status, problems }: TfRunContext,
  { news, waiting }: OperationReport,
): void {
  if (news !== undefined) state.operation?.onUpdate(news);
  if (waiting?.reason !== 'PodNotStarted') problems.end('PodNotStarted');
  if (waiting?.reason === 'HostSilent') {
    problems.begin('HostSilent', waiting.message);
    return;
  }
  problems.end('HostSilent');
  if (waiting?.reason === 'PodNotStarted' && isPatched('reports-pod-problems'))
    problems.begin('PodNotStarted', waiting.message);
  if (waiting === undefined && isPodReason(status.waitingReason()) && isPatched('reports-pod-problems'))
    status.setWaiting(undefined);
  // Keep the run's own waiting reason for an engine that does not exit.
  if (waiting !== undefined) status.setWaiting(waiting);
  else if (['HostFull', 'NoHost', 'WorkdirBusy'].includes(status.waitingReason() ?? ''))
    status.setWaiting(undefined);
}
