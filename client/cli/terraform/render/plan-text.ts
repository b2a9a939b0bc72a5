import { escapeControls } from '../../../../api/terraform/plans/text.js';
import type { Style } from '../../core/render/style.js';

/** Splits plan text into lines and colors its changes. Control characters never reach the terminal (T30.3). */
export function planTextLines(text: string, style: Style): string[] {
  const tones: Record<string, Style['bad']> = { '+': style.good, '-': style.bad, '~': style.warn };
  return escapeControls(text)
    .replace(/^\n+/, '')
    .trimEnd()
    .split('\n')
    .map((line) => {
      if (/^ {2}# |^Plan: /.test(line)) return style.bold(line);
      return line
        .replace(/(?<=^ *)(?:-\/\+|\+\/-|[-+~])(?= )/, (sign) => (tones[sign] ?? style.bad)(sign))
        .replace(/# forces replacement$/, (comment) => style.bad(comment));
    });
}
