/** Operations as those see them that ask. */
import type {
  Operation,
  OperationRecord,
  OperationView,
  StateAnswer,
} from '../../../../api/terraform/operation.js';
import type { ResourceMove } from '../../../../api/terraform/operation-result.js';
import type { OperationStep } from '../../../../api/terraform/operation-terms.js';
import type { OperationState } from '../../store/operations.js';
import type { VersionRow } from '../../store/rows.js';

/** The record of an operation. The store keeps what only others read as it came. */
export const recordOf = ({ operation }: OperationState): OperationRecord =>
  operation.record as OperationRecord;

/** An operation as it stands. */
export function viewOf(state: OperationState): OperationView {
  const { operation, beat, revision } = state;
  return {
    operation: operation.spec as Operation,
    record: recordOf(state),
    revision,
    ...(beat !== undefined && { heartbeatAt: beat.at, step: beat.step as OperationStep }),
    moves: (beat?.moves ?? []) as ResourceMove[],
    control: operation.control,
  };
}

/** A version as an operation sees it. */
export const stateAnswerOf = ({ content, facts, kind }: VersionRow): StateAnswer => ({
  digest: content.digest,
  facts,
  isFinal: kind === 'final',
  ...(kind === 'late' && { late: true }),
});
