/** Holds a rollback until the applications of its Failovers can return. A revert is refused instead (S14.8). */
import { ActivityCancellationType, ActivityFailure, condition, proxyActivities } from '@temporalio/workflow';
import type { UndoStageInput } from '../../../api/plan/snapshot/run.js';
import type { AwaitedStep } from '../../../api/plan/undo/awaited-failovers.js';
import { listAwaitedSteps } from '../../../api/plan/undo/awaited-failovers.js';
import { taskQueues } from '../../core/contract.js';
import { rootCauseMessage } from '../../core/failure.js';
import { SHARED_REVISION } from '../../../api/core/release.js';
import type { BridgeActivities } from '../contract/bridge.js';
import type { RunContext } from '../execution/run-context.js';

/** The interval grows from this, so that a long `--undo-step` stays within Temporal's history limits. */
const MIN_POLL_MS = 2000;

/** The runs of earlier releases roll back without this check, and a drill moves no clients. */
export const listStepsToAwait = (
  { input: { run } }: RunContext,
  plan: readonly UndoStageInput[],
): AwaitedStep[] =>
  (run.revision ?? 0) <= SHARED_REVISION || run.runMode === 'Drill' ? [] : listAwaitedSteps(plan, false);

/** Returns the cause if the applications cannot return within `--undo-step`, or before a forced cancel. */
export async function waitForOldSite(context: RunContext, steps: AwaitedStep[]): Promise<string | undefined> {
  const { run, bounds } = context.input;
  const bridge = proxyActivities<BridgeActivities>({
    taskQueue: taskQueues(run.cluster).bridge,
    scheduleToCloseTimeout: '1m',
    heartbeatTimeout: '8s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    summary: 'poll: old site',
  });
  const isForced = (): boolean => context.rollback.consideredCancelled;
  const since = Date.now();
  for (;;) {
    const { cause } = await bridge.findBlockedReturn({ run, steps }).catch((error: unknown) => {
      if (!(error instanceof ActivityFailure)) throw error;
      return { cause: `cannot check whether its applications can return: ${rootCauseMessage(error)}` };
    });
    const waitedMs = Date.now() - since;
    if (cause === undefined || waitedMs >= bounds.undoStepMs) return cause;
    context.announce(`the rollback waits: ${cause}`);
    const pauseMs = Math.round(Math.max(waitedMs / 10, MIN_POLL_MS));
    if (await condition(isForced, pauseMs, { summary: 'waiting for the old site' })) return cause;
  }
}
