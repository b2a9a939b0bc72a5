/** Returns the message of an error's root cause. Temporal wraps the errors of activities and child workflows. */
export function rootCauseMessage(error: Error): string {
  return error.cause instanceof Error ? rootCauseMessage(error.cause) : error.message;
}
