import { CancellationScope } from '@temporalio/workflow';
import { pendingStage, lastOrderOf } from '../../../api/plan/progress.js';
import { listenForCancel } from '../../core/cancel.js';
import type { Cancellation } from '../../core/cancel.js';
import { forEachConcurrently } from '../../core/concurrency.js';
import { listenForRefresh } from '../../core/refresh-signals.js';
import { now, markSkipped } from '../../core/outcome.js';
import { createApprovals } from './approvals.js';
import { trackStageChanges } from './changes.js';
import { stageWorkflowId } from '../contract.js';
import type { StageResult, StageRunInput } from '../contract.js';
import { listenForNotes } from '../action/notes.js';
import { checkChildOrigin } from '../execution/origin.js';
import { skipWorkflow } from '../action/outcome.js';
import { createPauses } from './pause.js';
import { startRunMirror } from '../run-mirror.js';
import { createSiteWatches } from '../action/site-watch.js';
import { checkCondition } from './condition.js';
import { closeStage, wasStageInterrupted } from './outcome.js';
import { buildStageResult } from '../execution/stage-result.js';
import { runWorkflow } from './workflow.js';
import type { StageContext } from './workflow.js';
import { createSealStore } from '../seals/seal-store.js';
import { createAuditTrail } from '../audit-trail.js';
import { createActionSteering } from './steering.js';
import { createWriteGuard } from './write-guard.js';

/**
 * Runs one stage: it runs the workflows sequentially or in parallel, applies the failure policy and mirrors the stage's
 * status. It always returns a result, even when cancelled.
 */
export async function drStage(input: StageRunInput): Promise<StageResult> {
  checkChildOrigin(input.run, (runId) => stageWorkflowId(runId, input.stage.index));
  const root = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const stage = openStage(input);
    const cancellation = listenForStageCancel(stage, root);
    const { status, changes, mirror, vouchers } = stage;
    await runStage(stage);
    mirror.close();
    const seals = input.run.rollsBack === true ? vouchers.all() : undefined;
    return {
      ...(await buildStageResult(status, changes, mirror)),
      ...(seals !== undefined && { vouchers: seals }),
      ...stage.trail.all(),
      ...(stage.guard.isExpired() && { hasWaited: true }),
      ...(cancellation.record !== undefined &&
        wasStageInterrupted(status) && { cancelled: cancellation.record }),
    };
  });
}

/**
 * Initializes a stage: its initial status, its mirror and all handlers except the cancel handler. None of these is
 * affected by a cancel.
 */
function openStage(input: StageRunInput): StageContext {
  const { stage, run } = input;
  const status = pendingStage(stage);
  if (stage.runPhase !== undefined) status.runPhase = stage.runPhase;
  const changes = trackStageChanges(stage.index, status);
  const forward = new CancellationScope();
  const mirror = startRunMirror({
    run,
    from: stage.index,
    options: input.mirror,
    collect: () => {
      const paused = pauses.current();
      return { stages: [changes.take()], ...(paused !== undefined && { paused }), ...trail.takeNew() };
    },
  });
  const trail = createAuditTrail(mirror.touch);
  const pauses = createPauses({ input, status, trail, scope: forward, touch: mirror.touch });
  const guard = createWriteGuard({
    input,
    trail,
    flush: () => mirror.runExclusive(() => mirror.flush({ stages: [changes.take()] })),
  });
  const approvals = createApprovals({ run, stage: stage.index });
  const refreshes = listenForRefresh();
  listenForNotes(status, ({ workflow, action }) => {
    changes.mark(workflow, action);
    mirror.touch();
  });
  return {
    input,
    status,
    forward,
    shield: new CancellationScope(),
    sites: createSiteWatches(run),
    changes,
    mirror,
    pauses,
    trail,
    guard,
    steering: createActionSteering({ input, status, scope: forward, pauses, trail, onResume: guard.expire }),
    approvals,
    refreshes,
    vouchers: createSealStore(input.vouchers),
    state: {
      cancelled: false,
      stopping: false,
      order: lastOrderOf(
        status.workflowExecutions?.flatMap(({ actionStatuses = [] }) => actionStatuses) ?? [],
      ),
    },
  };
}

/** A cancel interrupts only forward work. The stage still returns its result. */
const listenForStageCancel = (
  { forward, shield, refreshes, steering, state }: StageContext,
  root: CancellationScope,
): Cancellation =>
  listenForCancel(root, ({ forced, preempted }) => {
    state.cancelled = true;
    if (forced) refreshes.force();
    forward.cancel();
    // A preempted run holds no lock, so it can go on stopping its Jobs.
    if (preempted) shield.cancel();
    else if (forced) steering.giveUpOnOutages();
  });

/** Runs the stage's workflows if its condition allows it, and sets its terminal phase. */
async function runStage(context: StageContext): Promise<void> {
  const { input, status, forward, changes, mirror, state } = context;
  const { stage } = input;
  const workflows = status.workflowExecutions ?? [];
  status.phase = 'Running';
  // In a continuation, the stage began with the work that it carries over.
  status.startTime = workflows[0]?.startTime ?? now();
  mirror.touch();
  const condition = await checkCondition(input, forward);
  if (condition === 'run') {
    await forEachConcurrently(
      workflows.map((_, index) => index),
      stage.parallel ? (stage.maxConcurrency ?? workflows.length) : 1,
      (index) => runWorkflow(context, index),
    );
    closeStage(status, state.cancelled);
    return;
  }
  workflows.forEach((workflow, index) => {
    if (workflow.phase === 'Pending') skipWorkflow(workflow, condition.cause);
    workflow.actionStatuses?.forEach((_, action) => changes.mark(index, action));
  });
  markSkipped(status, condition.cause);
  if (condition.failed) status.phase = 'Failed';
}
