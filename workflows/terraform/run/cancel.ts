import type { CancelRecord } from '../../core/contract.js';
import type { RequestOutcome } from '../contract.js';
import type { TfRunContext } from './context.js';
import { cancelEffect } from './phases.js';
import { warningEvent } from '../../../api/core/warning.js';

/** Cancels a run, as far as its current stage allows (T15). Repeated cancellations have no further effect. */
export function cancelRun(
  run: Pick<TfRunContext, 'state' | 'status' | 'forward'>,
  record: CancelRecord,
): RequestOutcome {
  const { state, status, forward } = run;
  const by = record.requestedBy ?? record.via;
  if (state.cancel !== undefined) return { kind: 'done', message: 'the run is already being cancelled' };
  switch (cancelEffect(status.place(), state.operation?.kind)) {
    case 'atOnce':
    case 'stopsOperation':
      state.cancel = record;
      forward.cancel();
      status.note({
        key: 'cancel',
        type: 'Normal',
        reason: 'Cancelling',
        message: `cancelled by ${by}${record.reason === undefined ? '' : `: ${record.reason}`}`,
      });
      return { kind: 'done', message: 'the run is being cancelled' };
    case 'needsInterrupt':
      reportCancelNeedsInterrupt(run);
      return {
        kind: 'refused',
        reason: 'CancelNeedsInterrupt',
        message: NEEDS_INTERRUPT,
      };
    case 'recorded':
      status.note({
        key: 'cancel-late',
        type: 'Normal',
        reason: 'CancelTooLate',
        message: `cancelled by ${by}: there is nothing left to cancel`,
      });
      return { kind: 'refused', reason: 'CancelTooLate', message: 'there is nothing left to cancel' };
  }
}

const NEEDS_INTERRUPT =
  'the engine is applying, and a cancel does not stop it. To interrupt it and save its state, cancel with interrupt';

/** Emits an Event that explains why a cancellation was not executed. */
export function reportCancelNeedsInterrupt({ status }: Pick<TfRunContext, 'status'>): void {
  status.note({
    key: 'cancel-needs-interrupt',
    type: warningEvent('ApplyContinues'),
    reason: 'CancelNeedsInterrupt',
    message: NEEDS_INTERRUPT,
  });
}
