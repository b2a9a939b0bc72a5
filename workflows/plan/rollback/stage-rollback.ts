import { CancellationScope, condition } from '@temporalio/workflow';
import type { UndoStep } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, StageStatus } from '../../../api/plan/types.js';
import { resolveStepViews } from '../../../api/plan/undo/shared-views.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { listenForCancel } from '../../core/cancel.js';
import { isPatched } from '../../core/patches.js';
import { listenForRefresh } from '../../core/refresh-signals.js';
import type { RefreshSignals } from '../../core/refresh-signals.js';
import { now, markSkipped } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { trackStageChanges } from '../stage/changes.js';
import type { StageChanges } from '../stage/changes.js';
import { rollbackWorkflowId } from '../contract.js';
import type { StageResult, StageRollbackInput } from '../contract.js';
import type { MirrorUpdate } from '../contract/updates.js';
import { listenForNotes, showUnreachable } from '../action/notes.js';
import { checkChildOrigin } from '../execution/origin.js';
import { applyOutcome } from '../action/outcome.js';
import { closeUndoneStage, closeUndoneWorkflow } from './outcome.js';
import { startRunMirror } from '../run-mirror.js';
import type { RunContent, RunMirror } from '../run-mirror.js';
import type { ActionControls } from '../action/series.js';
import { createSiteWatches } from '../action/site-watch.js';
import { buildStageResult } from '../execution/stage-result.js';
import { undoStep } from './undo-step.js';
import { createSealStore } from '../seals/seal-store.js';
import type { SealStore } from '../seals/seal-store.js';
import type { StartGate } from '../../core/concurrency.js';
import { isPauseOrResume, listenForRequests } from '../steer-requests.js';

interface RollbackContext extends Pick<ActionControls, 'shield' | 'sites'> {
  settling: CancellationScope;
  input: StageRollbackInput;
  /** Returns an update if the current step's target has stopped or started answering. */
  collectOutage: () => RunContent | undefined;
  /** Any cancel that reaches the rollback cancels this scope, which interrupts the current step and skips the rest. */
  steps: CancellationScope;
  /** Closed while a user has paused a Revert. */
  gate: StartGate;
  changes: StageChanges;
  mirror: RunMirror;
  refreshes: RefreshSignals;
  vouchers: SealStore;
  state: {
    cancelled: boolean;
    preempted?: boolean;
    /** The completion order of the last step that ended. */
    order: number;
  };
}

/**
 * Undoes one stage, newest effect first. It stops at the first failed step, because continuing could enable writes on
 * two sites (S5.46). It returns the stage's status for the undoing run.
 */
export async function drStageRollback(input: StageRollbackInput): Promise<StageResult> {
  const { undo, run } = input;
  checkChildOrigin(run, (runId) => rollbackWorkflowId(runId, undo.index));
  const { status } = undo;
  // A rollback within a failed run is not mirrored, so the stage's status keeps showing the forward run.
  const isMirrored = run.operation === 'Revert';
  const root = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const rollback = openRollback(input, isMirrored);
    const { steps, changes, mirror, refreshes, state } = rollback;
    let reported: Promise<void> | undefined;
    const cancellation = listenForCancel(root, ({ forced, preempted }) => {
      state.cancelled = true;
      if (forced) refreshes.force();
      steps.cancel();
      state.preempted = preempted;
      if (forced && !preempted) void CancellationScope.nonCancellable(() => giveUpOnOutage(rollback));
      if (!preempted) return;
      rollback.shield.cancel();
      const undoing = isMirrored ? undefined : findCurrentStep(input);
      if (undoing !== undefined)
        reported = CancellationScope.nonCancellable(() =>
          mirror.flush({ stages: [], undoing: { ...undoing, isPreempted: true } }),
        );
    });
    status.phase = 'Running';
    status.startTime = now();
    const failed = await undoSteps(rollback);
    (status.workflowExecutions ?? []).forEach((workflow, index) => {
      closeUndoneWorkflow(workflow);
      changes.mark(index);
    });
    const isInterrupted =
      state.cancelled && undo.steps.some((step) => statusOf(status, step).reason === 'Cancelled');
    closeUndoneStage(status, { failed, isInterrupted });
    if (reported !== undefined) await reported;
    const lastOutage = isMirrored ? undefined : rollback.collectOutage();
    if (lastOutage !== undefined) await mirror.flush(lastOutage);
    mirror.close();
    return {
      ...(await buildStageResult(status, changes, isMirrored ? mirror : undefined)),
      ...(cancellation.record !== undefined &&
        status.reason === 'Cancelled' && { cancelled: cancellation.record }),
    };
  });
}

function openRollback(input: StageRollbackInput, isMirrored: boolean): RollbackContext {
  const { undo } = input;
  const changes = trackStageChanges(undo.index, undo.status);
  const collectOutage = createOutageCollector(input);
  const mirror = startRunMirror({
    run: input.run,
    from: undo.index,
    options: input.mirror,
    collect: isMirrored ? () => ({ stages: [changes.take()] }) : collectOutage,
  });
  const refreshes = listenForRefresh();
  listenForNotes(undo.status, ({ workflow, action }) => {
    changes.mark(workflow, action);
    mirror.touch();
  });
  const steps = new CancellationScope();
  const listener = listenForRequests({
    run: input.run,
    stage: undo.index,
    handled: input.steering?.handled,
    scope: steps,
    handle: (request, isOutdated) => {
      if (isMirrored && isPauseOrResume(request) && !isOutdated) listener.setPaused(request.verb === 'pause');
    },
  });
  return {
    input,
    steps,
    collectOutage,
    shield: new CancellationScope(),
    settling: new CancellationScope(),
    sites: createSiteWatches(input.run),
    gate: listener.gate,
    changes,
    mirror,
    refreshes,
    vouchers: createSealStore(input.vouchers),
    state: { cancelled: false, order: 0 },
  };
}

/** After a forced cancel, an undo does not wait for a dead cluster or site. A preempted run holds no lock, so it may. */
async function giveUpOnOutage({ input, shield, settling, state }: RollbackContext): Promise<void> {
  await condition(() => (findCurrentStep(input)?.unreachable?.kind ?? 'Host') !== 'Host');
  if (state.preempted === true || !isPatched('rollback-gives-up')) return;
  shield.cancel();
  settling.cancel();
}

function findCurrentStep({ undo }: StageRollbackInput): MirrorUpdate['undoing'] {
  const step = undo.steps.findLast((one) => statusOf(undo.status, one).startTime !== undefined);
  if (step === undefined) return undefined;
  const { name, unreachable } = statusOf(undo.status, step);
  return { at: positionOf(step.at), action: name, unreachable };
}

function createOutageCollector(input: StageRollbackInput): () => RunContent | undefined {
  let sentSince: string | undefined;
  return () => {
    const undoing = findCurrentStep(input);
    if (undoing?.unreachable?.since === sentSince || !isPatched('rollback-reports-outage')) return undefined;
    sentSince = undoing?.unreachable?.since;
    return { stages: [], undoing };
  };
}

/** Runs the undo steps in order. Returns the action whose undo failed, if any, and skips the steps after it. */
async function undoSteps(rollback: RollbackContext): Promise<ActionStatus | undefined> {
  const { input, steps, gate, changes } = rollback;
  const { undo } = input;
  let failed: ActionStatus | undefined;
  for (const planned of undo.steps) {
    const step = { ...planned, outputs: resolveStepViews(undo, planned) };
    const action = statusOf(undo.status, step);
    while (failed === undefined && gate.isClosed()) await gate.opened();
    const cause = findSkipCause(failed, steps);
    if (cause === undefined) {
      const phase = await runStep(rollback, step, action);
      if (phase === 'Failed') failed = action;
    } else {
      markSkipped(action, cause);
      changes.mark(step.at.workflow, step.at.action);
    }
  }
  return failed;
}

/** Returns the cause for skipping a step, or undefined if it should run. */
function findSkipCause(failed: ActionStatus | undefined, steps: CancellationScope): Cause | undefined {
  if (failed !== undefined) {
    return { reason: 'UndoStopped', message: `not undone: undoing "${failed.name}" failed before it` };
  }
  return steps.consideredCancelled
    ? { reason: 'Cancelled', message: 'not undone: the run was cancelled' }
    : undefined;
}

/** Runs one undo step and returns its action's resulting phase. */
async function runStep(rollback: RollbackContext, step: UndoStep, action: ActionStatus): Promise<string> {
  const { input, steps, changes, mirror, refreshes, vouchers, state } = rollback;
  const changed = (): void => {
    changes.mark(step.at.workflow, step.at.action);
    mirror.touch();
  };
  const workflow = input.undo.status.workflowExecutions?.[step.at.workflow];
  if (workflow !== undefined) {
    workflow.phase = 'Running';
    workflow.startTime ??= now();
    workflow.currentAction = action.name;
  }
  action.phase = 'Running';
  action.startTime = now();
  changed();
  const outcome = await steps.run(() =>
    undoStep(input, step, {
      status: action,
      changed,
      vouchers,
      refreshes,
      controls: {
        shield: rollback.shield,
        settling: rollback.settling,
        sites: rollback.sites,
        showUnreachable: (target) => {
          showUnreachable(action, target);
          changed();
        },
      },
      report: (message, outputs, unreachable) => {
        Object.assign(action, { message, unreachable });
        if (outputs !== undefined) action.outputs = outputs;
        changed();
      },
    }),
  );
  applyOutcome(action, outcome);
  action.order = state.order += 1;
  changed();
  return outcome.phase;
}

function statusOf(status: StageStatus, { at }: Pick<UndoStep, 'at'>): ActionStatus {
  const action = status.workflowExecutions?.[at.workflow]?.actionStatuses?.[at.action];
  if (action === undefined) throw new Error(`no status at ${JSON.stringify(at)}`);
  return action;
}
