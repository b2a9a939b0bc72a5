import type { ViewTable } from '../../../../api/core/view/model.js';
import { withoutRepeats } from './repeats.js';
import { padTo, visibleWidth, oneLine } from './text.js';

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

/** Messages are long, so they come last, and without the object's own. */
export function renderViewTable({ columns, rows, note }: ViewTable, message = ''): string[] {
  const at = columns.indexOf('Message');
  const arrange = (cells: readonly string[]): string[] =>
    (at < 0 ? cells : [...cells.toSpliced(at, 1), withoutRepeats(cells[at] ?? '', [message])]).map(oneLine);
  const lines = renderTextTable(
    arrange(columns).map((title) => title.toUpperCase()),
    rows.map(({ cells }) => arrange(cells)),
  );
  return [
    ...lines.slice(rows.length === 0 || columns.length === 0 ? 1 : 0),
    ...(note === undefined ? [] : [oneLine(note)]),
  ];
}
