import { isObject, parseJson } from '../../../../api/core/json.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';

/**
 * Formats a line of engine output for display, or returns undefined if it has nothing to show. Control characters never
 * reach the terminal.
 */
export function formatEngineLine(line: string, style: Style): string | undefined {
  const value = line.startsWith('{') ? parseJson(line) : undefined;
  if (!isObject(value)) return line.trim() === '' ? undefined : oneLine(line);
  const message = textOf(value['@message']);
  if (value.type === 'version') return undefined;
  if (!isObject(value.diagnostic)) return message === '' ? undefined : oneLine(message);
  const { severity, summary, detail, range } = value.diagnostic;
  const tone = severity === 'error' ? style.bad : style.warn;
  const where = isObject(range) ? ` (${oneLine(formatSourceLocation(range))})` : '';
  const detailText = textOf(detail);
  return `${tone(oneLine(`${textOf(severity)}: ${textOf(summary)}`))}${where}${detailText === '' ? '' : `: ${oneLine(detailText)}`}`;
}

function formatSourceLocation({ filename, start }: Record<string, unknown>): string {
  const line = isObject(start) && typeof start.line === 'number' ? `:${start.line}` : '';
  return `${textOf(filename)}${line}`;
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
