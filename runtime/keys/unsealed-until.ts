const MAX_MS = 24 * 3_600_000;

/**
 * Parses the deadline until which runs started by a release without seals may continue. It can be at most 24 hours
 * ahead, because until then anyone who can start Temporal workflows can start arbitrary runs. A time in the past has no
 * effect.
 *
 * @returns the deadline, or the problem with the input
 */
export function readUnsealedUntil(text: string, now = new Date()): Date | { problem: string } {
  const until = new Date(text);
  const isTimestamp = /^\d{4}-\d\d-\d\dT/.test(text) && !Number.isNaN(until.getTime());
  if (!isTimestamp) return { problem: `must be a timestamp such as ${now.toISOString().slice(0, 16)}:00Z` };
  if (until.getTime() - now.getTime() > MAX_MS) return { problem: 'is more than 24 hours ahead' };
  return until;
}
