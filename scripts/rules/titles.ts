import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { childNodesOf, isSyntaxNode, parseTypeScript } from '../syntax.js';
import type { SyntaxNode } from '../syntax.js';
import { listRepositoryFiles } from './files.js';

/**
 * Lists the titles of all tests under a folder as `<file> > <describe> > <title>`, by parsing the source. This includes
 * `.suite.ts` files, which hold tests shared by several test files.
 */
export function readTestTitles(root: string): Set<string> {
  const titles = new Set<string>();
  for (const name of listRepositoryFiles(root).filter((file) => /\.(test|suite)\.ts$/.test(file))) {
    visit(parseTypeScript(readFileSync(join(root, name), 'utf8')), [name], titles);
  }
  return titles;
}

function visit(node: SyntaxNode, at: readonly string[], titles: Set<string>): void {
  const kind =
    node.type === 'CallExpression' && isSyntaxNode(node.callee) ? classifyCall(node.callee) : undefined;
  if (kind === 'skipped') return;
  const title = kind === undefined ? undefined : titleOf((node.arguments as unknown[])[0]);
  const path = title === undefined ? at : [...at, title];
  if (title !== undefined && kind === 'test') titles.add(path.join(' > '));
  for (const child of childNodesOf(node)) visit(child, path, titles);
}

/** Returns a literal title, with `…` in place of each template expression. */
function titleOf(node: unknown): string | undefined {
  if (!isSyntaxNode(node)) return undefined;
  if (node.type === 'Literal' && typeof node.value === 'string') return node.value;
  if (node.type !== 'TemplateLiteral') return undefined;
  return (node.quasis as { value: { cooked: string } }[]).map(({ value }) => value.cooked).join('…');
}

/**
 * Recognizes calls such as `it(…)`, `it.skipIf(…)(…)`, `test.each(…)(…)` and `describe(…)`. Tests marked `skip` or
 * `todo` do not count.
 */
function classifyCall(callee: SyntaxNode): 'test' | 'describe' | 'skipped' | undefined {
  const [first, ...rest] = listCalleeNames(callee);
  if (first !== 'it' && first !== 'test' && first !== 'describe') return undefined;
  if (rest.includes('skip') || rest.includes('todo')) return 'skipped';
  return first === 'describe' ? 'describe' : 'test';
}

/** Turns `it.each(rows)` into `['it', 'each']`. */
function listCalleeNames(node: unknown): string[] {
  if (!isSyntaxNode(node)) return [];
  switch (node.type) {
    case 'CallExpression':
      return listCalleeNames(node.callee);
    case 'TaggedTemplateExpression':
      return listCalleeNames(node.tag);
    case 'MemberExpression':
      return [...listCalleeNames(node.object), ...listCalleeNames(node.property)];
    case 'Identifier':
      return [node.name as string];
    default:
      return [];
  }
}
