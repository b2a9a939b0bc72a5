/** After its own steps, a revert waits for the revert of the next earlier attempt, which does the same (S5.63). */
import { ActivityFailure, condition } from '@temporalio/workflow';
import { awaitsOtherCluster } from '../../../api/plan/undo/other-cluster.js';
import { buildRevertReport, type RevertReport } from '../../../api/plan/undo/report.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { rootCauseMessage } from '../../core/failure.js';
import type { AttemptState, AttemptTask, BridgeActivities } from '../contract/bridge.js';
import type { RunConclusion, RunContext } from './run-context.js';

/** The interval grows, so that a revert that is paused for days stays within Temporal's history limits. */
const POLL_INTERVAL = { minMs: 500, maxMs: 900_000 };

const REASONS = { Succeeded: 'Reverted', Failed: 'UndoFailed', Cancelled: 'Cancelled' } as const;

/** @param own the result of the revert's own steps */
export async function revertEarlierAttempts(context: RunContext, own: RunConclusion): Promise<RunConclusion> {
  const { run } = context.input;
  const hasAttempts = (run.target?.attempts ?? []).length > 0;
  if (!hasAttempts || own.phase !== 'Succeeded' || awaitsOtherCluster(context.stages)) return own;
  const { gate } = context.steering;
  while (gate.isClosed() && !context.isCancelled()) await gate.opened();
  const { phase, message, unaccepted } = await awaitAttempt(context);
  context.announce(undefined);
  const advice =
    phase === 'Succeeded' ? '' : `; another Revert of "${run.target?.name ?? ''}" goes on from there`;
  return {
    phase,
    reason: REASONS[phase],
    message: `${own.message}; ${message}${advice}`,
    ...(unaccepted && { unaccepted }),
  };
}

async function awaitAttempt(
  context: RunContext,
): Promise<Pick<RunConclusion, 'phase' | 'message' | 'unaccepted'>> {
  const { run } = context.input;
  const bridge = bridgeActivities<BridgeActivities>(run, 'poll: earlier attempt');
  const readStop = (): Pick<AttemptTask, 'stop' | 'force'> => ({
    ...(context.isCancelled() && { stop: true }),
    ...(context.rollback.consideredCancelled && { force: true }),
  });
  let own: RevertReport | undefined = buildRevertReport(context.stages);
  let shown: string | undefined;
  for (let since = Date.now(); ; own = undefined) {
    const sent = readStop();
    const { phase, message, unaccepted } = await bridge
      .revertAttempt({ run, own, ...sent })
      .catch(toUnknownResult);
    if (phase !== 'Running') return { phase, message, unaccepted };
    if (message !== shown) context.announce(message);
    shown = message;
    const pauseMs = Math.min(Math.max((Date.now() - since) / 10, POLL_INTERVAL.minMs), POLL_INTERVAL.maxMs);
    const hasNewStop = (): boolean => readStop().stop !== sent.stop || readStop().force !== sent.force;
    if (await condition(hasNewStop, Math.round(pauseMs), { summary: 'waiting for the earlier attempt' }))
      since = Date.now();
  }
}

function toUnknownResult(error: unknown): AttemptState {
  if (!(error instanceof ActivityFailure)) throw error;
  const message = `cannot determine whether its earlier attempts were reverted: ${rootCauseMessage(error)}`;
  return { phase: 'Failed', message };
}
