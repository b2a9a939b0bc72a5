/** Returns the message of an error's root cause. Temporal wraps the errors of activities and child workflows. */
export function innermost(error: Error): string {
  return error.cause instanceof Error ? innermost(error.cause) : error.message;
}
