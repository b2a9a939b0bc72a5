/** An append-only file with one JSON record per line. */
import { appendFileSync, existsSync, readFileSync, truncateSync } from 'node:fs';

/** Reads all records. Truncates a line that a crash left incomplete, which would corrupt the next record. */
export function recoverJournal<T>(path: string): T[] {
  if (!existsSync(path)) return [];
  const bytes = readFileSync(path);
  const end = bytes.lastIndexOf('\n') + 1;
  if (end < bytes.length) truncateSync(path, end);
  return bytes
    .toString()
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as T);
}

export function appendToJournal(path: string, record: unknown): void {
  appendFileSync(path, `${JSON.stringify(record)}\n`, { mode: 0o600 });
}
