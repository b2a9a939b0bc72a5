import { stripVTControlCharacters } from 'node:util';
import stringWidth from 'string-width';
import wrapAnsi from 'wrap-ansi';

/**
 * Sanitizes untrusted text into one printable line. Messages include server responses, which must not move the cursor,
 * change colors or forge lines.
 */
export function oneLine(text: string): string {
  return stripVTControlCharacters(text)
    .replace(/[\r\n\t]+/g, ' ')
    .replace(/[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu, '\ufffd')
    .replace(/ {2,}/g, ' ')
    .trim();
}

/**
 * The display width in columns, ignoring color codes. A wide character takes two columns, and a grapheme cluster one or
 * two.
 */
export const visibleWidth = (text: string): number => stringWidth(text);

export const stripColorCodes = (text: string): string => stripVTControlCharacters(text);

/** Pads text, which may contain color codes, to a display width. */
export function padTo(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - visibleWidth(text)));
}

/** Truncates text without color codes to a display width and appends an ellipsis. */
export function truncateToWidth(text: string, columns: number, unicode = true): string {
  if (visibleWidth(text) <= columns) return text;
  const mark = unicode ? '…' : '...';
  let remaining = Math.max(0, columns - mark.length);
  let head = '';
  // Never split a grapheme cluster, such as a flag or an accented letter.
  for (const { segment } of new Intl.Segmenter().segment(text)) {
    remaining -= visibleWidth(segment);
    if (remaining < 0) break;
    head += segment;
  }
  return head + mark.slice(0, Math.max(0, columns));
}

/** Limits a line, which may contain color codes, to a display width. A truncated line loses its colors. */
export function clipLine(line: string, columns: number, unicode = true): string {
  return visibleWidth(line) <= columns ? line : truncateToWidth(stripColorCodes(line), columns, unicode);
}

/** Minimum width for wrapping. */
const MIN_COLUMNS = 10;

/** Wraps text at spaces into lines of at most `columns`. Longer words are split. */
export const wrapText = (text: string, columns: number): string[] =>
  text === '' ? [] : wrapAnsi(text, Math.max(MIN_COLUMNS, columns), { hard: true }).split('\n');
