import type { Position } from './locate.js';

export interface Place extends Position {
  file: string;
}

/** Returns a comparator that sorts by file, in the given order, and then by line and column. */
export function byPlace(files: readonly string[]): (a: Place, b: Place) => number {
  const rank = new Map(files.map((file, index) => [file, index]));
  // A file that could not be read is not in the list.
  const of = (file: string): number => rank.get(file) ?? -1;
  return (a, b) =>
    of(a.file) - of(b.file) || a.file.localeCompare(b.file) || a.line - b.line || a.column - b.column;
}
