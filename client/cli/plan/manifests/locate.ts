import { isAlias, isMap, isScalar, isSeq, Scalar } from 'yaml';
import type { Document } from 'yaml';

/** A 1-based position in a file. */
export interface FilePosition {
  line: number;
  column: number;
}

/** Converts a text offset to a position. */
export type OffsetToPosition = (offset: number) => FilePosition;

/** Splits a field path such as `spec.stages[2].params["a b"]` into segments. */
export function splitFieldPath(path: string): (string | number)[] {
  const pattern = /\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]|([^.[\]]+)/y;
  const segments: (string | number)[] = [];
  let at = 0;
  while (at < path.length) {
    if (path[at] === '.') at += 1;
    pattern.lastIndex = at;
    const match = pattern.exec(path);
    if (match === null) break;
    const [, index, quoted, name] = match;
    if (index !== undefined) segments.push(Number(index));
    else if (quoted !== undefined) segments.push(JSON.parse(quoted) as string);
    else if (name !== undefined) segments.push(name);
    at = pattern.lastIndex;
  }
  return segments;
}

/**
 * Returns the position of a field in a document, or of its parent if the field is missing. A message that starts with
 * `line N` refers to a line of the field's value. If the value is a literal block, the position is that line in the
 * file.
 */
export function locateField(
  document: Document,
  path: readonly (string | number)[],
  positionOf: OffsetToPosition,
  message = '',
): FilePosition {
  let node: unknown = document.contents;
  let offset = offsetOf(node) ?? 0;
  for (const segment of path) {
    const next = step(document, node, segment);
    if (next === undefined) break;
    offset = next.offset ?? offset;
    node = next.node;
  }
  const inner = /^(?:document \d+: )?line (\d+)(?:, column (\d+))?/.exec(message);
  const start = offsetOf(node);
  if (inner !== null && start !== undefined && isScalar(node) && node.type === Scalar.BLOCK_LITERAL) {
    return { line: positionOf(start).line + Number(inner[1]), column: Number(inner[2] ?? 1) };
  }
  return positionOf(offset);
}

function step(
  document: Document,
  from: unknown,
  segment: string | number,
): { node: unknown; offset: number | undefined } | undefined {
  const node = isAlias(from) ? from.resolve(document) : from;
  if (isMap(node)) {
    // For a duplicate key, the last one wins.
    const pair = node.items.findLast(({ key }) => isScalar(key) && String(key.value) === String(segment));
    return pair && { node: pair.value, offset: offsetOf(pair.key) };
  }
  if (isSeq(node) && typeof segment === 'number' && segment < node.items.length) {
    const item = node.items[segment];
    return { node: item, offset: offsetOf(item) };
  }
  return undefined;
}

function offsetOf(node: unknown): number | undefined {
  return (node as { range?: readonly number[] | null } | null | undefined)?.range?.[0];
}
