/**
 * What becomes of the slot that a run gives back: the server's own word, whoever asks for what (T3.4, T8.8). An apply that
 * may be under way keeps it; one whose outcome is not known keeps it for a recovery.
 */
import type { OperationRecord } from '../../../../api/terraform/operation.js';
import type { OperationResult } from '../../../../api/terraform/operation-result.js';
import { judgeApplyRecord, judgePlan } from '../../../../api/terraform/verdict.js';
import type { OperationRow, RecoveryHolding } from '../../store/rows.js';
import type { SlotEnd } from '../../store/slots.js';

/**
 * Where the slot goes.
 *
 * @param operations of the run that has it
 * @param over the recovery that it took the slot over from
 */
export function slotEnd(operations: readonly OperationRow[], over: RecoveryHolding | undefined): SlotEnd {
  const apply = operations.find(({ kind }) => kind === 'apply');
  const record = apply?.record as OperationRecord | undefined;
  if (record?.state === 'started') {
    return {
      kind: 'kept',
      message: `apply ${apply?.id} has begun and is not over: interrupt it, or have its end recorded first`,
    };
  }
  const verdict = record === undefined ? undefined : judgeApplyRecord(record);
  if (verdict?.phase === 'apply_unknown')
    return { kind: 'recovery', reason: `${verdict.reason}: ${verdict.message}` };
  // A run that was to find out and did not leaves the recovery as it was.
  if (over !== undefined && verdict?.phase !== 'applied' && !hasNothingToDo(operations))
    return { kind: 'back', to: over };
  return { kind: 'free' };
}

function hasNothingToDo(operations: readonly OperationRow[]): boolean {
  return operations.some(({ kind, record }) => {
    if (kind !== 'plan' || record.state !== 'ended') return false;
    const verdict = judgePlan(record.result as OperationResult);
    return verdict.phase === 'planned' && !verdict.hasChanges;
  });
}
