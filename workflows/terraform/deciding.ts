import { condition } from '@temporalio/workflow';
import { formatDuration } from '../../api/core/duration.js';
import { bridgeActivities } from '../core/bridge-activities.js';
import type { TfRunBridgeActivities } from './contract-bridge.js';
import { cancelledEnd, pinOf } from './run-context.js';
import type { RunContext } from './run-context.js';
import type { RunEnd } from './phases.js';

/**
 * Waits until enough persons have approved the plan, one has rejected it, or the time is up; the first of these counts
 * (T6.4). A workspace that applies by itself has the permit from the bridge (T6.6).
 */
export async function decide(run: RunContext): Promise<RunEnd | undefined> {
  const { input, status, state } = run;
  const { autoApply, approval } = pinOf(run);
  const { plan } = state;
  if (plan === undefined) throw new Error('no plan to decide on');
  let why = 'waits for an approval';
  if (autoApply) {
    const { tfAutoPermit } = bridgeActivities<TfRunBridgeActivities>(input, 'permit');
    const { digest, inDoubtCreated } = plan;
    const answer = await tfAutoPermit({ object: input.object, planDigest: digest, inDoubtCreated });
    if (run.isCancelled()) return cancelledEnd(run);
    if (answer.kind === 'permitted') return undefined;
    why = `waits for an approval, although the workspace applies by itself: ${answer.message}`;
  }
  const asking: NonNullable<typeof state.asking> = { decision: undefined };
  state.asking = asking;
  const shown = status.get('plan');
  if (shown !== undefined)
    status.set('plan', {
      ...shown,
      approveBy: new Date(Date.now() + approval.timeoutMs).toISOString(),
    });
  status.enter('apply_pending');
  status.waits({ reason: 'ApprovalRequired', message: `${why} of plan ${plan.digest.slice(0, 12)}` });
  run.notify('approval_required');
  await condition(() => asking.decision !== undefined || run.isCancelled(), approval.timeoutMs, {
    summary: 'waits for an approval',
  });
  state.asking = undefined;
  status.waits(undefined);
  if (asking.decision === 'approved') return undefined;
  if (asking.decision !== undefined) return asking.decision;
  if (run.isCancelled()) return cancelledEnd(run);
  run.notify('approval_timeout');
  return {
    phase: 'cancelled',
    reason: 'ApprovalTimeout',
    message: `nobody had approved the plan after ${formatDuration(approval.timeoutMs)}`,
  };
}
