import type { Style } from './style.js';
import { oneLine } from './text.js';

/** A name and a value. Fields with an undefined or empty value are omitted. */
export type Field = readonly [name: string, value: string | undefined];

/** Renders fields in two columns. Values may contain color codes. The caller must sanitize untrusted text. */
export function fieldLines(fields: readonly Field[], style: Style): string[] {
  const shown = fields.filter(([, value]) => value !== undefined && value !== '');
  const width = Math.max(0, ...shown.map(([name]) => name.length));
  return shown.map(([name, value]) => `${style.dim(`${name}:`.padEnd(width + 1))} ${value}`);
}

/** Formats a timestamp followed by its age. */
export function timeWithAge(time: string | undefined, ageText: string): string | undefined {
  return time === undefined ? undefined : `${oneLine(time)} (${ageText} ago)`;
}
