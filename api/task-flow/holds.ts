/** Reasons of `Progressing=False` that last until a user creates a rescue, and the rescues that help. */
export const HOLDS: ReadonlyMap<string, string[]> = new Map([
  ['AwaitingRescue', ['retry', 'skip', 'reset']],
  ['Archived', ['retry', 'skip', 'reset']],
  ['TaskUnknown', ['skip', 'reset']],
  ['SelectLoop', ['retry']],
  ['StatusUnknown', ['reset']],
  ['NoPrimary', ['retry', 'reset']],
]);

/** The type and reason of the condition that names the edits without effect (F1.11). */
export const EDIT_IGNORED = 'EditIgnored';
