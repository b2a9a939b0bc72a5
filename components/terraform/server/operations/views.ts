/** Converts stored operations to their API representation. */
import type {
  Operation,
  OperationRecord,
  OperationView,
  StateAnswer,
} from '../../../../api/terraform/operation/operation.js';
import type { ResourceMove } from '../../../../api/terraform/operation/result.js';
import type { OperationStep } from '../../../../api/terraform/operation/terms.js';
import type { OperationState } from '../../store/operations.js';
import type { VersionRow } from '../../store/rows.js';

/** Returns an operation's record. The store keeps the fields that it does not interpret exactly as it received them. */
export const operationRecordOf = ({ operation }: OperationState): OperationRecord =>
  operation.record as OperationRecord;

export function toOperationView(state: OperationState): OperationView {
  const { operation, beat, revision } = state;
  return {
    operation: operation.spec as Operation,
    record: operationRecordOf(state),
    revision,
    ...(beat !== undefined && { heartbeatAt: beat.at, step: beat.step as OperationStep }),
    ...(beat?.waiting !== undefined && { waiting: beat.waiting }),
    moves: (beat?.moves ?? []) as ResourceMove[],
    control: operation.control,
  };
}

export const toStateAnswer = ({ content, facts, kind }: VersionRow): StateAnswer => ({
  digest: content.digest,
  facts,
  isFinal: kind === 'final',
  ...(kind === 'late' && { late: true }),
});
