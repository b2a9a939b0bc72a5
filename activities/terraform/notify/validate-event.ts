/**
 * Checks that an event is plausible. Anyone with access to Temporal can request a delivery, and the delivery would
 * carry Drover's signature (T11.1).
 */
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import type { PinnedTarget } from '../../../api/terraform/run-pin.js';
import { evaluateApplyRecord } from '../../../api/terraform/operation/verdict.js';
import { ATTENTION_REASONS, type RunEvent } from '../../../workflows/terraform/contract.js';

const ENDS_WITHOUT_APPLY: readonly RunEvent[] = [
  'task_planned',
  'task_failed',
  'task_cancelled',
  'approval_timeout',
];

/**
 * Returns the reason why an event must not be sent to a target, or undefined if it may be sent.
 *
 * @param apply the stored record of the run's apply
 */
export function validateNotificationEvent(
  { event, about, reason }: { event: RunEvent; about?: string; reason?: string },
  { enabled, events }: PinnedTarget,
  apply: OperationRecord | undefined,
): string | undefined {
  if (!enabled || !events.includes(event)) return 'the target is not subscribed to this event';
  if (about !== undefined && !ATTENTION_REASONS.some((problem) => problem === about))
    return `an event's detail must be one of ${ATTENTION_REASONS.join(', ')}`;
  if (reason !== undefined && !/^[A-Za-z0-9]{1,64}$/.test(reason))
    return 'the reason of a failure must be one word';
  const isApplied = apply !== undefined && evaluateApplyRecord(apply)?.phase === 'applied';
  if (event === 'task_applying' && apply === undefined) return 'the run has no apply';
  if (event === 'task_completed' && !isApplied) return 'the run was not applied';
  return isApplied && ENDS_WITHOUT_APPLY.includes(event) ? 'the run was applied' : undefined;
}
