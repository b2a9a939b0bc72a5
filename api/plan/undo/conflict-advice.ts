/** In the message of a conflict, this precedes the commands that get a revert past it. */
export const CONFLICT_ADVICE = '. It was not restored: ';

/** The console has buttons in place of those commands. */
export const withoutConflictAdvice = (message: string): string =>
  // oxlint-disable-next-line decisions/messages -- it only shortens a text that is shown
  message.split(CONFLICT_ADVICE)[0] ?? message;
