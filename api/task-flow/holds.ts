/** Reasons of `Progressing=False` that last until a user creates a rescue. */
export const HOLDS: ReadonlySet<string> = new Set([
  'AwaitingRescue',
  'Archived',
  'TaskUnknown',
  'SelectLoop',
  'StatusUnknown',
  'NoPrimary',
]);
