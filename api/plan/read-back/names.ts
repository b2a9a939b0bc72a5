import { GROUP } from '../../core/group.js';
import type { Condition } from '../../core/schema.js';
import type { DRPlanExecution } from '../types.js';

/** The condition of a run, and of an Executed plan, that compares the run's writes with their targets (S14.3). */
export const EFFECTS_HOLD = 'EffectsHold';

/** On a finished execution: every new value requests `status.revertPreview` (S14.5). */
export const CHECK_REVERT_ANNOTATION = `${GROUP}/check-revert`;

export const findEffectsHold = (status: { conditions?: Condition[] } | undefined): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === EFFECTS_HOLD);

/** The annotation's value, if status does not answer it yet. A longer one is cut, because status repeats it. */
export function findOpenRevertCheck({ metadata, status }: DRPlanExecution): string | undefined {
  const request = metadata.annotations?.[CHECK_REVERT_ANNOTATION]?.slice(0, 256);
  return request === status?.revertPreview?.request ? undefined : request;
}
