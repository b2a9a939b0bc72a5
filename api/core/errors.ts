/** Returns the message of a caught value, which JavaScript does not require to be an `Error`. */
export const errorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);
