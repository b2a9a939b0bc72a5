import { condition } from '@temporalio/workflow';
import { formatDuration } from '../../api/core/duration.js';
import { bridgeActivities } from '../core/bridge-activities.js';
import type { TfRunBridgeActivities } from './contract-bridge.js';
import { cancelledEnd, pinOf } from './run-context.js';
import type { RunContext } from './run-context.js';
import type { RunEnd } from './phases.js';

/**
 * Waits until the plan has enough approvals, is rejected, or times out, whichever happens first (T6.4). An auto-apply
 * workspace gets its permit from the bridge instead (T6.6).
 */
export async function decide(run: RunContext): Promise<RunEnd | undefined> {
  const { input, status, state } = run;
  const { autoApply, approval } = pinOf(run);
  const { plan } = state;
  if (plan === undefined) throw new Error('there is no plan to approve');
  let why = 'waiting for approval';
  if (autoApply) {
    const { tfAutoPermit } = bridgeActivities<TfRunBridgeActivities>(input, 'permit');
    const { digest, inDoubtCreated } = plan;
    const answer = await tfAutoPermit({ object: input.object, planDigest: digest, inDoubtCreated });
    if (run.isCancelled()) return cancelledEnd(run);
    if (answer.kind === 'permitted') return undefined;
    why = `waiting for approval despite autoApply: ${answer.message}`;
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
  status.waits({ reason: 'ApprovalRequired', message: `${why} (plan ${plan.digest.slice(0, 12)})` });
  run.notify('approval_required');
  await condition(() => asking.decision !== undefined || run.isCancelled(), approval.timeoutMs, {
    summary: 'waiting for approval',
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
    message: `the plan was not approved within ${formatDuration(approval.timeoutMs)}`,
  };
}
