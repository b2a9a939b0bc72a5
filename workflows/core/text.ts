/** Truncates text to at most `limit` characters, ending with an ellipsis if it was truncated. */
export const truncateWithEllipsis = (text: string, limit: number): string =>
  text.length <= limit ? text : `${text.slice(0, limit - 1)}…`;

/** Truncates a summary for the Web UI. The Temporal server rejects more than 400 bytes. */
export const truncateSummary = (text: string): string => truncateWithEllipsis(text, 100);
