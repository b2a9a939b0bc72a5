import type { CancelRecord } from '../core/contract.js';
import type { RequestOutcome } from './contract.js';
import type { RunContext } from './run-context.js';
import { cancelEffect } from './phases.js';

/** Cancels a run, as far as that is possible where it is (T15). Any number of cancels has the effect of one. */
export function cancelRun(
  run: Pick<RunContext, 'state' | 'status' | 'forward'>,
  record: CancelRecord,
): RequestOutcome {
  const { state, status, forward } = run;
  const by = record.requestedBy ?? record.via;
  if (state.cancel !== undefined) return { kind: 'done', message: 'the run is being cancelled already' };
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
      tellNeedsInterrupt(run);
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
        message: `cancelled by ${by}: nothing is left to be cancelled`,
      });
      return { kind: 'refused', reason: 'CancelTooLate', message: 'nothing is left to be cancelled' };
  }
}

const NEEDS_INTERRUPT =
  'the engine is applying: a cancel does not stop it. To have it interrupted and its state saved, cancel with interrupt';

/** Says why a cancel is not carried out. */
export function tellNeedsInterrupt({ status }: Pick<RunContext, 'status'>): void {
  status.note({
    key: 'cancel-needs-interrupt',
    type: 'Warning',
    reason: 'CancelNeedsInterrupt',
    message: NEEDS_INTERRUPT,
  });
}
