import type { FilePosition } from './locate.js';

export interface FileLocation extends FilePosition {
  file: string;
}

/** Returns a comparator that sorts by file, in the given order, and then by line and column. */
export function compareByFileLocation(
  files: readonly string[],
): (a: FileLocation, b: FileLocation) => number {
  const rank = new Map(files.map((file, index) => [file, index]));
  // A file that could not be read is not in the list.
  const rankOf = (file: string): number => rank.get(file) ?? -1;
  return (a, b) =>
    rankOf(a.file) - rankOf(b.file) || a.file.localeCompare(b.file) || a.line - b.line || a.column - b.column;
}
