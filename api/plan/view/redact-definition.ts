/** The one redactor for views of definitions and of the objects that they render (O10.15). This file loads the YAML parser. */
import { isMap, isNode, isScalar, parseAllDocuments, visit, type YAMLMap } from 'yaml';
import { isObject } from '../../core/json.js';
import { REDACTED, type Redactor } from '../../core/redact.js';
import { findPlaceholders } from '../template/placeholders.js';
import { REDACTED_NAME } from '../template/secret-names.js';
import { hideSecretArguments, hideSecretText } from './secret-text.js';

/** Such a field says where a secret is. */
const REFERENCE = /(name|ref|url|uri|path|file|audience)$/i;

/** @param read returns another field of the same object */
function isSecretField(key: string, read: (key: string) => unknown): boolean {
  if (key === 'data' || key === 'stringData') return read('kind') === 'Secret';
  if (key !== 'value') return REDACTED_NAME.test(key) && !REFERENCE.test(key);
  const name = read('name') ?? read('key');
  return typeof name === 'string' && REDACTED_NAME.test(name);
}

/** @param redactKnown removes the values that are known to be secret, wherever they occur */
export function redactDefinition<T>(definition: T, redactKnown: Redactor = (text) => text): T {
  const redact = (value: unknown, isSecret: boolean): unknown => {
    if (typeof value === 'string')
      return isSecret && !isPlaceholder(value)
        ? REDACTED
        : hideSecretText(redactDocuments(redactKnown(value)));
    if (Array.isArray(value)) return hideSecretArguments(value).map((item) => redact(item, false));
    if (!isObject(value)) return isSecret && typeof value === 'number' ? REDACTED : value;
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => {
        const isOwn =
          isSecretField(key, (other) => value[other]) && (!isObject(item) || value.kind === 'Secret');
        return [key, redact(item, isSecret || isOwn)];
      }),
    );
  };
  return redact(definition, false) as T;
}

const isPlaceholder = (text: string): boolean => findPlaceholders(text).placeholders[0]?.text === text;

/** Redacts a manifest, a body or chart values in place, so that comments and placeholders stay as they are. */
function redactDocuments(text: string): string {
  if (!text.includes(':')) return text;
  // A placeholder is no YAML. Its stand-in has the same length, so the offsets hold for the text.
  const parsable = findPlaceholders(text).placeholders.reduce(
    (filled, { start, end }) => filled.slice(0, start) + 'x'.repeat(end - start) + filled.slice(end),
    text,
  );
  const edits: [start: number, end: number, replacement: string][] = [];
  const replace = (node: unknown, change: (written: string) => string): void => {
    const [start = 0, end = 0] = (isNode(node) && node.range) || [];
    const written = text.slice(start, end).trimEnd();
    if (written !== '' && !isPlaceholder(written.replaceAll(/^["']|["']$/g, '')))
      edits.push([start, start + written.length, change(written)]);
  };
  const hide = (): string => `"${REDACTED}"`;
  const redactMap = (map: YAMLMap): void => {
    for (const { key, value } of map.items) {
      const isSecret = isScalar(key) && isSecretField(String(key.value), (other) => map.get(other));
      if (isMap(value) && isSecret && map.get('kind') === 'Secret')
        for (const item of value.items) replace(item.value, hide);
      else if (isScalar(value) && isSecret && typeof value.value !== 'boolean') replace(value, hide);
      else if (isScalar(value) && value.type === 'BLOCK_LITERAL')
        replace(value, (written) => written.replace(/(?<=\n)[^]*/, redactDocuments));
    }
  };
  for (const document of parseAllDocuments(parsable, { logLevel: 'silent' }))
    visit(document, { Map: (_, map) => redactMap(map) });
  let [clean, done] = ['', 0];
  for (const [start, end, replacement] of edits.sort(([a], [b]) => a - b)) {
    if (start < done) continue;
    clean += text.slice(done, start) + replacement;
    done = end;
  }
  return clean + text.slice(done);
}
