import type { Condition } from '../../core/schema.js';

/** Conditions that are healthy when True. Any other condition needs attention when True. */
const GOOD_WHEN_TRUE = new Set([
  'Succeeded',
  'Finished',
  'Progressing',
  'FullyReverted',
  'RolledBack',
  'Ready',
  'Approved',
  'CleanedUp',
  'ObjectiveMet',
  'RecoveryReady',
  'EffectsHold',
  'ReportStored',
  'Journaled',
  'Active',
  'PlanRunnable',
]);
/** Conditions whose False status only repeats the phase. */
const IMPLIED_BY_PHASE = new Set(['Succeeded', 'Finished', 'Ready']);
/** Reasons that report a problem although the status does not. */
const WARNING_REASONS = new Set(['StoreFailing', 'RequestsNotUndone', 'Stale', 'NothingRan']);

/**
 * Returns the conditions that need the user's attention, such as Progressing=False (no worker) or FullyReverted=False.
 * Progressing and a hold are ignored for a finished run.
 */
export function findConditionsNeedingAttention(
  conditions: readonly Condition[],
  ended: boolean,
): Condition[] {
  return conditions.filter(({ type, status, reason }) => {
    if (IMPLIED_BY_PHASE.has(type) || reason === 'LeftToParent') return false;
    if (ended && (type === 'Progressing' || reason === 'SiteWasOff')) return false;
    return GOOD_WHEN_TRUE.has(type) ? status === 'False' || WARNING_REASONS.has(reason) : status === 'True';
  });
}
