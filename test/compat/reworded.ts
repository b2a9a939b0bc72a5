/** Replaces Drover's sentences with other text, to show that nothing depends on their wording. */
import { childNodesOf, parseTypeScript, type SyntaxNode } from '../../scripts/syntax.js';

/** Values of ob-operator's API that look like prose. */
const STORED_VALUES = /^.?retry (over|from current).?$/;
const PROSE_KEYS = new Set(['message', 'explanation', 'summary', 'cause', 'remedy', 'ofPeer']);

const reword = (text: string): string => text.replace(/(?<![\\\w])[a-z]+/gi, (word) => `x${word}x`);

/** Rewords every message in an object. */
export const rewordMessages = <T>(value: T): T =>
  JSON.parse(JSON.stringify(value), (key, inner: unknown) =>
    PROSE_KEYS.has(key) && typeof inner === 'string' ? reword(inner) : inner,
  ) as T;

/** Rewords every string with a space between words in our own modules of a workflow bundle. */
export function rewordBundle(code: string): string {
  const parts: string[] = [];
  let copied = 0;
  const visit = (node: SyntaxNode): void => {
    const { start, end, key, value } = node as SyntaxNode & { start: number; end: number; key?: SyntaxNode };
    if (String(key?.value).includes('node_modules') || node.directive) return;
    const isText = node.type === 'TemplateElement' || (node.type === 'Literal' && typeof value === 'string');
    const text = isText ? code.slice(start, end) : '';
    if (/[a-z] [a-z]/.test(text) && !STORED_VALUES.test(text)) {
      parts.push(code.slice(copied, start), reword(text));
      copied = end;
    }
    for (const child of childNodesOf(node).sort((a, b) => Number(a.start) - Number(b.start))) visit(child);
  };
  visit(parseTypeScript(code));
  if (parts.length < 50) throw new Error('the bundle has almost no sentences to reword');
  return parts.join('') + code.slice(copied);
}
