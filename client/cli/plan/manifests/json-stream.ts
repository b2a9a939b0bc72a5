/** Splits a file that has several JSON objects in a row, as `jq` prints them. kubectl reads that, but it is not YAML. */

/** A part of a file that can be parsed as YAML. */
export interface TextPart {
  offset: number;
  text: string;
}

/** Returns one part for each JSON object that another one follows, and one part for the rest of the text. */
export function splitJsonStream(text: string): TextPart[] {
  const parts: TextPart[] = [];
  let offset = 0;
  for (let end = findNextObject(text, 0); end !== undefined; end = findNextObject(text, offset)) {
    parts.push({ offset, text: text.slice(offset, end) });
    offset = end;
  }
  return [...parts, { offset, text: text.slice(offset) }];
}

/** If a JSON object starts at `from` and another object follows it, returns the offset of that one. */
function findNextObject(text: string, from: number): number | undefined {
  const start = findObjectStart(text, from);
  const end = start === undefined ? undefined : findObjectEnd(text, start);
  if (end === undefined) return undefined;
  const next = findObjectStart(text, end);
  return next !== undefined && isJson(text.slice(start, end)) ? next : undefined;
}

function findObjectStart(text: string, from: number): number | undefined {
  const opening = /[ \t\r\n]*\{/y;
  opening.lastIndex = from;
  return opening.test(text) ? opening.lastIndex - 1 : undefined;
}

function findObjectEnd(text: string, start: number): number | undefined {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < text.length; at += 1) {
    const char = text[at];
    if (char === '"') isInString = !isInString;
    else if (isInString) at += char === '\\' ? 1 : 0;
    else if (char === '{') depth += 1;
    else if (char === '}' && (depth -= 1) === 0) return at + 1;
  }
  return undefined;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
