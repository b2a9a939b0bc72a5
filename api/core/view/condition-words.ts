import type { Condition } from '../schema.js';

/** The conditions whose plain words do not follow from their type. */
const WORDS = new Map([
  ['Approved=False', 'The proposal was not approved'],
  ['CleanedUp=False', 'The drill left changes behind'],
  ['DrillIncomplete=True', 'The drill left out actions'],
  ['EffectsHold=False', 'The recovery is not fully in effect'],
  ['EffectsHold=True', 'The recovery is in effect'],
  ['EffectsHold=Unknown', 'The effects were not checked'],
  ['FullyReverted=False', 'Not everything was undone'],
  ['InventorySynced=False', 'The inventory is not in sync'],
  ['Journaled=False', 'The continuous backup is behind'],
  ['ObjectiveMet=False', 'A recovery objective was missed'],
  ['ObjectiveMet=Unknown', 'The recovery was not measured'],
  ['Progressing=False', 'No progress'],
  ['RecoveryReady=False', 'Not ready for a recovery'],
  ['RecoveryReady=Unknown', 'The readiness is unknown'],
  ['ReportStored=False', 'The report is not stored'],
  ['ReportStored=Unknown', 'The report is not stored yet'],
  ['RolledBack=False', 'Not everything was rolled back'],
  ['StopUnconfirmed=True', 'Workloads may still be running'],
  ['UnrevertedAttempts=True', 'An earlier attempt is still in effect'],
  ['VcsReady=False', 'Version control has a problem'],
]);

/** Turns a condition into a headline, such as "Not validated" for `Validated=False`. */
export function describeCondition({ type, status }: Pick<Condition, 'type' | 'status'>): string {
  const words = type.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();
  const text = { True: words, False: `not ${words}`, Unknown: `not known to be ${words}` }[status];
  return WORDS.get(`${type}=${status}`) ?? text.charAt(0).toUpperCase() + text.slice(1);
}
