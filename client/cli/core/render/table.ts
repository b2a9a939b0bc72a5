import { padTo, visibleWidth } from './text.js';

/** Renders a table without borders, with two spaces between columns, so that it is easy to read and to parse. */
export function renderTextTable(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const widths = columnWidths(header, rows);
  return [header, ...rows].map((row) =>
    row
      .map((cell, column) => (column === row.length - 1 ? cell : padTo(cell, widths[column] ?? 0)))
      .join('  ')
      .trimEnd(),
  );
}

/** Computes the width of each column. Avoids spreading the rows, which could exceed the argument limit of a call. */
export const columnWidths = (header: readonly string[], rows: readonly (readonly string[])[]): number[] =>
  header.map((title, column) =>
    rows.reduce((most, row) => Math.max(most, visibleWidth(row[column] ?? '')), visibleWidth(title)),
  );
