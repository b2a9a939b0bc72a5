/** Markdown helpers for the generated reference pages. */

/** The cells of a table row. */
export type TableRow = readonly string[];

const renderRow = (cells: TableRow): string =>
  `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;

/** Returns the lines of a table, followed by an empty line. */
export const renderTable = (header: TableRow, rows: readonly TableRow[]): string[] => [
  renderRow(header),
  renderRow(header.map(() => '---')),
  ...rows.map(renderRow),
  '',
];

export const inlineCode = (text: string): string => `\`${text}\``;

/** Converts help text to Markdown: escapes special characters and formats flags as code. */
export const formatHelpText = (text: string): string =>
  text
    .replaceAll('*', '\\*')
    .replaceAll('<', '&lt;')
    .replaceAll(/--[a-z][a-z-]*/g, inlineCode);
