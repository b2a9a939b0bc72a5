/** One line of a run's log. */
export interface LogEntry {
  /** RFC 3339. */
  time: string;
  source: 'status' | 'event' | 'temporal' | 'bridge' | 'worker' | 'stdout' | 'stderr';
  level: 'info' | 'warn' | 'error';
  /** A path such as `drain/switch/tm-drain`, or a name. */
  subject: string;
  text: string;
  /** Deduplicates an entry that two sources report with different timestamps. */
  key?: string;
}

/** Sorts entries by time. Entries with the same time keep their order. */
export function sortEntries(entries: readonly LogEntry[]): LogEntry[] {
  return [...entries].sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
}

/** Returns the deduplication key of an entry. */
export function entryKey({ time, source, subject, text, key }: LogEntry): string {
  return key ?? JSON.stringify([time, source, subject, text]);
}
