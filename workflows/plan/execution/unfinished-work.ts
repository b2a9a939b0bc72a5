import { ActivityFailure, CancellationScope, sleep } from '@temporalio/workflow';
import { bridgeActivities } from '../../core/bridge-activities.js';
import type { RunBounds, RunIdentity } from '../contract.js';
import type { BridgeActivities } from '../contract/bridge.js';
import type { ActionOutcome, ActionTask } from '../contract/tasks.js';
import { expandOutcome } from '../contract/tasks.js';
import type { SettledAction } from '../contract/updates.js';
import { HEARTBEAT_TIMEOUT_MS, settleTask } from '../options.js';

/**
 * After this time, any attempt that is still running has learned that it was abandoned, or has lost its connection and
 * given up.
 */
const LAST_ATTEMPT_MS = HEARTBEAT_TIMEOUT_MS + 2_000;
/** The poll interval for a nested plan that is being stopped. */
const POLL_INTERVAL = { minMs: 1_000, maxMs: 30_000 };

/**
 * Finds the unfinished work of an externally terminated stage, stops it and reports the results. The stage's workflow
 * is gone and cannot do this, and its work must not outlive the run. A cancel does not interrupt it.
 *
 * @param options.run the calling run, if the caller is a run
 * @param options.runId the stage's run ID, by default the latest one that the calling run started
 */
export function settleUnfinishedWork(
  workflowId: string,
  { cluster, run, runId, bounds }: { cluster: string; run?: RunIdentity; runId?: string; bounds: RunBounds },
): Promise<SettledAction[]> {
  return CancellationScope.nonCancellable(async () => {
    const bridge = bridgeActivities<BridgeActivities>(
      { cluster },
      "find the terminated stage's unfinished work",
    );
    const { actions, plans } = await bridge.unfinished({
      workflowId,
      ...(run !== undefined && { run }),
      ...(runId !== undefined && { runId }),
    });
    if (actions.length + plans.length === 0) return [];
    await sleep(bounds.lastAttemptMs ?? LAST_ATTEMPT_MS, {
      summary: "waiting for the terminated stage's attempts to end",
    });
    const settled = await Promise.all([
      ...actions.map(async (task) => toSettledActions(task, await trySettleTask(task, bounds))),
      ...plans.map(async (task) => toSettledActions(task, await stopNestedPlan(task))),
    ]);
    return settled.flat();
  });
}

/** Returns nothing for a single cluster's task, because status covers it as part of the whole action. */
const toSettledActions = ({ at }: ActionTask, outcome: ActionOutcome | undefined): SettledAction[] =>
  outcome === undefined || at.cluster !== undefined
    ? []
    : [{ workflow: at.workflow, action: at.action, outcome }];

async function trySettleTask(task: ActionTask, bounds: RunBounds): Promise<ActionOutcome | undefined> {
  try {
    return expandOutcome(await settleTask(task, bounds, 'stageEnded'));
  } catch (error) {
    // Without an outcome, status shows the action as interrupted with an unknown effect.
    if (error instanceof ActivityFailure) return undefined;
    throw error;
  }
}

async function stopNestedPlan(task: ActionTask): Promise<ActionOutcome | undefined> {
  const { nestedPlan } = bridgeActivities<BridgeActivities>(task.run, `poll: ${task.name}`);
  for (let pauseMs = POLL_INTERVAL.minMs; ; pauseMs = Math.min(pauseMs * 2, POLL_INTERVAL.maxMs)) {
    try {
      const found = await nestedPlan({ task, stop: true });
      if (found.kind === 'ended') return { ...found.outcome, round: task.round, retryCount: 0 };
    } catch (error) {
      if (error instanceof ActivityFailure) return undefined;
      throw error;
    }
    await sleep(pauseMs, { summary: 'waiting for the nested execution to end' });
  }
}
