import { SHARED_REVISION } from '../../../api/core/release.js';
import type { Attempt } from './handler.js';

/**
 * Whether a mistake that shows only at run time fails the action before its effect. An Emergency run has no time for
 * a correction, the definition of an undo cannot be corrected, and a run of an earlier release finishes as it began.
 */
export const refusesMistakes = ({ task: { run, direction } }: Pick<Attempt, 'task'>): boolean =>
  direction === 'forward' &&
  run.operation !== 'Revert' &&
  run.runMode !== 'Emergency' &&
  (run.revision ?? 0) > SHARED_REVISION;
