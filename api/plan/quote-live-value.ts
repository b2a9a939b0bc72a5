/** The one way for a message to show what was read from a target. Status, Events and reports have more readers than the target. */
import { isObject } from '../core/json.js';
import { redactUrlPasswords } from '../core/redact.js';
import { countOf, cutText, printable, withoutControls } from '../core/text.js';

export interface LiveValueSource {
  /** The kind of the object that the value was read from. */
  kind: string | undefined;
  /** What the plan itself gives for this field. It decides which members of a list or map are shown. */
  named?: unknown;
}

const MAX_CHARACTERS = 120;

/**
 * Quotes the value of a field that the plan names, for use after "is": `3`, `"blue"`, `absent`, `a hidden value`,
 * `a list of 2 items` or `{"site":"b", and 2 more}`.
 */
export function quoteLiveValue(value: unknown, { kind, named }: LiveValueSource): string {
  // The annotations of a Secret can hold a copy of its data.
  if (kind === 'Secret') return 'a hidden value';
  if (value === undefined) return 'absent';
  if (typeof value === 'string') return quoteString(shorten(redactUrlPasswords(value)));
  return shorten(formatNamedPart(value, named));
}

/** Quotes prose that a controller reports, such as the message of a condition, on one line and without quotation marks. */
export const quoteLiveText = (text: string, characters = MAX_CHARACTERS): string =>
  shorten(redactUrlPasswords(printable(text)), characters);

/** Call it only after redaction: a password that is cut off from its `@` can no longer be recognized. */
const shorten = (text: string, characters = MAX_CHARACTERS): string => cutText(text, characters, '…');

const quoteString = (text: string): string => withoutControls(JSON.stringify(text));

function formatNamedPart(value: unknown, named: unknown): string {
  if (Array.isArray(value)) return formatList(value, Array.isArray(named) ? named : []);
  if (isObject(value)) return formatMap(value, isObject(named) ? named : {});
  return typeof value === 'string' ? quoteString(redactUrlPasswords(value)) : String(value);
}

function formatList(items: readonly unknown[], named: readonly unknown[]): string {
  const shown = items.flatMap((item) => {
    const counterpart = named.find((one) => isSameItem(item, one));
    return counterpart === undefined ? [] : [formatNamedPart(item, counterpart)];
  });
  if (shown.length === 0 && items.length > 0) return `a list of ${countOf(items.length, 'item')}`;
  return `[${joinMembers(shown, items.length)}]`;
}

function formatMap(map: Record<string, unknown>, named: Record<string, unknown>): string {
  const keys = Object.keys(map);
  const shown = keys
    .filter((key) => Object.hasOwn(named, key))
    .map((key) => `${quoteString(key)}:${formatNamedPart(map[key], named[key])}`);
  if (shown.length === 0 && keys.length > 0) return `a map of ${countOf(keys.length, 'key')}`;
  return `{${joinMembers(shown, keys.length)}}`;
}

const joinMembers = (shown: readonly string[], total: number): string =>
  shown.join(',') + (total > shown.length ? `, and ${total - shown.length} more` : '');

/** A position in a list identifies nothing, because another client can insert an item. */
function isSameItem(item: unknown, named: unknown): boolean {
  if (!isObject(item) || !isObject(named)) return item === named;
  if (named.name !== undefined) return item.name === named.name;
  return Object.entries(named).every(([key, value]) => JSON.stringify(item[key]) === JSON.stringify(value));
}
