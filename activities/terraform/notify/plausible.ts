/** Whoever reaches Temporal can ask for a delivery, and it would carry our signature (T11.1). */
import type { OperationRecord } from '../../../api/terraform/operation.js';
import type { PinnedTarget } from '../../../api/terraform/run-pin.js';
import { judgeApplyRecord } from '../../../api/terraform/verdict.js';
import { TROUBLES, type RunEvent } from '../../../workflows/terraform/contract.js';

const ENDS_WITHOUT_APPLY: readonly RunEvent[] = [
  'task_planned',
  'task_failed',
  'task_cancelled',
  'approval_timeout',
];

/**
 * Why a target is not told of an event; undefined where it is.
 *
 * @param apply what the store has of the run's apply
 */
export function refuseEvent(
  { event, about }: { event: RunEvent; about?: string },
  { enabled, events }: PinnedTarget,
  apply: OperationRecord | undefined,
): string | undefined {
  if (!enabled || !events.includes(event)) return 'the target has not asked for this event';
  if (about !== undefined && !TROUBLES.some((trouble) => trouble === about))
    return `an event may be about ${TROUBLES.join(', ')}, and nothing else`;
  const isApplied = apply !== undefined && judgeApplyRecord(apply)?.phase === 'applied';
  if (event === 'task_applying' && apply === undefined) return 'the run has no apply';
  if (event === 'task_completed' && !isApplied) return 'the run was not applied';
  return isApplied && ENDS_WITHOUT_APPLY.includes(event) ? 'the run was applied' : undefined;
}
