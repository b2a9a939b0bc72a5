import { padTo, visibleWidth } from './text.js';

/** Rows under a header, in columns two spaces apart, without lines: easy to read and to cut up by other programs. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const widths = columnWidths(header, rows);
  return [header, ...rows].map((row) =>
    row
      .map((cell, column) => (column === row.length - 1 ? cell : padTo(cell, widths[column] ?? 0)))
      .join('  ')
      .trimEnd(),
  );
}

/** The width of each column of the header. Rows may be more than a call takes arguments, so they are not spread. */
export const columnWidths = (header: readonly string[], rows: readonly (readonly string[])[]): number[] =>
  header.map((title, column) =>
    rows.reduce((most, row) => Math.max(most, visibleWidth(row[column] ?? '')), visibleWidth(title)),
  );
