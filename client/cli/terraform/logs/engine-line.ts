import { parseEngineLine } from '../../../../api/terraform/engine/log.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';

/**
 * Formats a line of engine output for display, or returns undefined if it has nothing to show. Control characters never
 * reach the terminal.
 */
export function formatEngineLine(line: string, style: Style): string | undefined {
  const parsed = parseEngineLine(line);
  if (parsed === undefined) return undefined;
  const { level, summary, location, detail } = parsed;
  if (level === 'info') return oneLine(summary);
  const where = location === undefined ? '' : ` (${oneLine(location)})`;
  return `${(level === 'error' ? style.bad : style.warn)(oneLine(summary))}${where}${detail === undefined ? '' : `: ${oneLine(detail)}`}`;
}
