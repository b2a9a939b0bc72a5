/**
 * Decides what happens to a slot that a run releases. The server decides this itself, regardless of the caller (T3.4,
 * T8.8). An apply that may still be running keeps the slot, and an apply with an unknown outcome holds it for recovery.
 */
import type { OperationRecord } from '../../../../api/terraform/operation/operation.js';
import type { OperationResult } from '../../../../api/terraform/operation/result.js';
import { evaluateApplyRecord, evaluatePlanResult } from '../../../../api/terraform/operation/verdict.js';
import type { OperationRow, RecoveryHolding } from '../../store/rows.js';
import type { SlotEnd } from '../../store/slots.js';

/**
 * Decides the slot's next holder.
 *
 * @param operations the operations of the run that holds the slot
 * @param over the recovery from which that run took over the slot
 */
export function decideSlotEnd(
  operations: readonly OperationRow[],
  over: RecoveryHolding | undefined,
): SlotEnd {
  const apply = operations.find(({ kind }) => kind === 'apply');
  const record = apply?.record as OperationRecord | undefined;
  if (record?.state === 'started') {
    return {
      kind: 'kept',
      message: `apply ${apply?.id} has started and has not ended; interrupt it, or record its end first`,
    };
  }
  const verdict = record === undefined ? undefined : evaluateApplyRecord(record);
  if (verdict?.phase === 'apply_unknown')
    return { kind: 'recovery', reason: `${verdict.reason}: ${verdict.message}` };
  // A run that did not resolve the unknown outcome returns the slot to the recovery.
  if (over !== undefined && verdict?.phase !== 'applied' && !planHasNoChanges(operations))
    return { kind: 'back', to: over };
  return { kind: 'free' };
}

export function planHasNoChanges(operations: readonly OperationRow[]): boolean {
  return operations.some(({ kind, record }) => {
    if (kind !== 'plan' || record.state !== 'ended') return false;
    const verdict = evaluatePlanResult(record.result as OperationResult);
    return verdict.phase === 'planned' && !verdict.hasChanges;
  });
}
