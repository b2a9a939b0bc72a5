/** Applies a user's retry or skip to the actions of a workflow that waits after a failure (O2.4, O2.10). */
import { SHARED_REVISION } from '../../../api/core/release.js';
import { isIntentionalSkip } from '../../../api/plan/reasons/properties.js';
import { recordAttempt } from '../../../api/plan/steering/attempts.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';
import { needsApprovers } from '../../../api/plan/steering/targets.js';
import type { ActionStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { isPatched } from '../../core/patches.js';
import { isInterrupted } from '../../../api/plan/reasons/properties.js';
import type { StageRunInput } from '../contract.js';

export const UNKNOWN_USER = 'an unknown user';

/** Without this patch, a skip also covers the actions that the failure interrupted, and a retry keeps no history. */
export const repeatsInterrupted = (): boolean => isPatched('repeats-interrupted');

/** The runs of release 0.4.0 and earlier may have such a skip in their histories. */
export const skipsFailedApprovals = ({ run, steering }: StageRunInput): boolean =>
  (run.revision ?? 0) <= SHARED_REVISION && steering?.requireAuthorization !== true;

/** The message of an action that a user skipped. */
export function describeUserSkip({ user, verified, reason }: SteerRequest): string {
  const by = user === UNKNOWN_USER ? '' : ` by ${user}${verified ? '' : ' (not verified)'}`;
  return `skipped${by}${reason === undefined ? '' : `: ${reason}`}`;
}

/** Retries or skips the failed actions. Those that they interrupted or kept from starting become Pending, as do repeats. */
export function resolveFailures(workflow: WorkflowExecutionStatus, decision: SteerRequest): void {
  const { override } = decision;
  if (override !== undefined) workflow.paramOverrides = [...(workflow.paramOverrides ?? []), override];
  for (const [index, action] of (workflow.actionStatuses ?? []).entries()) {
    const hasFailed = action.phase === 'Failed';
    const isRepeated = decision.repeat?.includes(action.name) === true;
    if (hasFailed && isSkippedBy(decision, action, index)) {
      action.message = `${describeUserSkip(decision)}; it had failed: ${action.message ?? action.reason ?? ''}`;
      action.phase = 'Skipped';
      action.reason = 'SkippedByUser';
    } else if (hasFailed || isRepeated || (action.phase === 'Skipped' && !isIntentionalSkip(action.reason))) {
      if (isRepeated) recordAttempt(action);
      else if (hasFailed && repeatsInterrupted())
        recordAttempt(action, action.type === 'Plan' ? decision.continue : undefined);
      action.phase = 'Pending';
      delete action.completionTime;
      delete action.reason;
      delete action.message;
    }
  }
}

function isSkippedBy({ verb, at }: SteerRequest, action: ActionStatus, index: number): boolean {
  if (verb !== 'skip') return false;
  const isNamed = parsePosition(at)?.action === index && !needsApprovers(action);
  return !isInterrupted(action) || isNamed || !repeatsInterrupted();
}
