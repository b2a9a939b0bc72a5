import { condition } from '@temporalio/workflow';
import { formatDuration } from '../../../api/core/duration.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { isPatched } from '../../core/patches.js';
import type { TfRunBridgeActivities } from '../contract/bridge.js';
import { cancelledEnd, pinOf } from './context.js';
import type { TfRunContext } from './context.js';
import type { RunEnd } from './phases.js';

/**
 * Waits until the plan has enough approvals, is rejected, or times out, whichever happens first (T6.4). An auto-apply
 * workspace gets its permit from the bridge instead (T6.6).
 */
export async function awaitPlanApproval(run: TfRunContext): Promise<RunEnd | undefined> {
  const { input, status, state } = run;
  const { autoApply, approval } = pinOf(run);
  const { plan } = state;
  if (plan === undefined) throw new Error('there is no plan to approve');
  let cause: string | undefined;
  if (autoApply) {
    const { tfAutoPermit } = bridgeActivities<TfRunBridgeActivities>(input, 'permit');
    const { digest, inDoubtCreated } = plan;
    const ask: AskForPermit = () =>
      tfAutoPermit({ object: input.object, planDigest: digest, inDoubtCreated });
    let answer = await ask();
    if (isLocked(answer) && isPatched('rechecks')) answer = await awaitUnlock(run, ask, answer);
    if (run.isCancelled()) return cancelledEnd(run);
    if (answer.kind === 'permitted') return undefined;
    cause = answer.message;
  }
  const pending: NonNullable<typeof state.pendingApproval> = { decision: undefined };
  state.pendingApproval = pending;
  const until = new Date(Date.now() + approval.timeoutMs).toISOString();
  const planStatus = status.get('plan');
  if (planStatus !== undefined) status.set('plan', { ...planStatus, approveBy: until });
  status.enter('apply_pending');
  status.setWaiting({
    reason: 'ApprovalRequired',
    until,
    cause,
    message: `waiting for approval${cause === undefined ? '' : ` despite autoApply: ${cause}`} (plan ${plan.digest.slice(0, 12)})`,
  });
  run.notify('approval_required');
  await condition(() => pending.decision !== undefined || run.isCancelled(), approval.timeoutMs, {
    summary: 'waiting for approval',
  });
  state.pendingApproval = undefined;
  status.setWaiting(undefined);
  if (pending.decision === 'approved') return undefined;
  if (pending.decision !== undefined) return pending.decision;
  if (run.isCancelled()) return cancelledEnd(run);
  run.notify('approval_timeout');
  return {
    phase: 'cancelled',
    reason: 'ApprovalTimeout',
    message: `the plan was not approved within ${formatDuration(approval.timeoutMs)}`,
  };
}

type PermitAnswer = Awaited<ReturnType<TfRunBridgeActivities['tfAutoPermit']>>;
type AskForPermit = () => Promise<PermitAnswer>;

const isLocked = (answer: PermitAnswer): answer is { kind: 'waits'; reason: 'Locked'; message: string } =>
  answer.kind === 'waits' && answer.reason === 'Locked';

/** The bridge signals an unlock, so these only bound the delay after a lost signal. */
const UNLOCK_POLL = { minMs: 5_000, maxMs: 3_600_000 };
/** An older plan needs a user's approval. */
const MAX_LOCKED_MS = 24 * 3_600_000;

async function awaitUnlock(
  { state, status, isCancelled }: TfRunContext,
  ask: AskForPermit,
  first: PermitAnswer,
): Promise<PermitAnswer> {
  const since = Date.now();
  let [answer, seen] = [first, state.recheckCount];
  while (isLocked(answer)) {
    status.setWaiting({ reason: answer.reason, message: answer.message });
    const ms = Math.min(Math.max(Date.now() - since, UNLOCK_POLL.minMs), UNLOCK_POLL.maxMs);
    await condition(() => isCancelled() || state.recheckCount > seen, ms, {
      summary: 'waiting for the unlock',
    });
    if (isCancelled() || Date.now() - since > MAX_LOCKED_MS) break;
    seen = state.recheckCount;
    answer = await ask();
  }
  status.setWaiting(undefined);
  return answer;
}
