/**
 * When the API server rejects an object, its message echoes parts of the object, sometimes whole manifests. That
 * content must never reach a log, a status or an Event.
 */

/** Maximum length of an echoed value that is kept, in characters. Names and their validation errors are shorter. */
const MAX_ECHO = 256;
/** Maximum message length. The end of a longer message is kept because it states the error. */
const MAX_MESSAGE = 4000;
const TAIL_LENGTH = 500;

/**
 * Removes the objects of rejected patches from a message, and replaces every long quoted or braced value with its size.
 */
export function redactEchoedValues(text: string): string {
  const message = redactPatchedObject(text);
  if (message.length <= MAX_ECHO) return message;
  let kept = '';
  let at = 0;
  for (const { start, end } of findValueSpans(message)) {
    if (end - start <= MAX_ECHO || start < at) continue;
    kept += message.slice(at, start) + sizeText(end - start);
    at = end;
  }
  kept += message.slice(at);
  if (kept.length <= MAX_MESSAGE) return kept;
  const omitted = kept.length - MAX_MESSAGE;
  return `${kept.slice(0, MAX_MESSAGE - TAIL_LENGTH)}… ${sizeText(omitted)} …${kept.slice(-TAIL_LENGTH)}`;
}

/**
 * If a patch does not match the schema, the API server echoes the whole resulting object, however short, including all
 * data of a Secret. For a value of the wrong type, it echoes the value.
 */
function redactPatchedObject(text: string): string {
  const quoted = /^(\s*"" is invalid: patch: )?Invalid value: "(?:[^"\\]|\\.)*": /s.exec(text);
  if (quoted !== null) {
    const rest = text.slice(quoted[0].length);
    if (quoted[1] !== undefined) return `the patch does not match the schema: ${rest}`;
    if (/^(strict decoding error|json): /.test(rest)) return rest;
  }
  const item = / does not contain declared merge key: (.*)$/s.exec(text);
  if (item !== null && text.startsWith('map: ')) return `a list item has no ${item[1]}`;
  return text.replaceAll(/&value\.valueUnstructured\{[^\n]*\}$/gm, 'a value of another type');
}

const sizeText = (characters: number): string => `(${characters} characters)`;

interface Span {
  start: number;
  end: number;
}

/**
 * Finds quoted strings and braced values, outer before inner. Uses a single pass because the text can be megabytes
 * long.
 */
function findValueSpans(text: string): Span[] {
  const found: Span[] = [];
  const open: number[] = [];
  let quote: number | undefined;
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charAt(at);
    if (quote !== undefined) {
      if (character === '\\') at += 1;
      else if (character === '"') {
        found.push({ start: quote, end: at + 1 });
        quote = undefined;
      }
    } else if (character === '"') quote = at;
    else if (character === '{') open.push(at);
    else if (character === '}') {
      const start = open.pop();
      if (start !== undefined) found.push({ start, end: at + 1 });
    }
  }
  // A truncated value still counts as a value, but a stray brace in prose does not.
  const start = Math.min(quote ?? text.length, open[0] ?? text.length);
  if (quote !== undefined || text.length - start > MAX_MESSAGE) found.push({ start, end: text.length });
  return found.sort((a, b) => a.start - b.start || b.end - a.end);
}
