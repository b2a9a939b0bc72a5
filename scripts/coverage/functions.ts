/** Finds the functions of a file, and maps the called functions of generated code back to their sources. */
import { parseAst } from 'rolldown/parseAst';
import { SourceMapConsumer } from 'source-map';
import { groupBy } from '../../api/core/group-by.js';
import { childNodesOf, isSyntaxNode, type SyntaxNode } from '../syntax.js';

/** Both count from 0. */
export type Position = readonly [line: number, column: number];

export interface FoundFunction {
  name: string;
  /** Offsets in the code. */
  start: number;
  end: number;
  body: { start: Position; end: Position };
  /** The first name or literal of its body. Source maps are exact for those, but not for signatures or brackets. */
  entry: Position;
}

const FUNCTIONS = new Set(['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression']);

function createLocator(code: string): (offset: unknown) => Position {
  const starts = [0, ...Array.from(code.matchAll(/\n/g), ({ index }) => index + 1)];
  return (offset) => {
    let [low, high] = [0, starts.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((starts[middle] ?? 0) <= Number(offset)) low = middle;
      else high = middle - 1;
    }
    return [low, Number(offset) - (starts[low] ?? 0)];
  };
}

function nameOf(node: SyntaxNode, parent: SyntaxNode): string {
  const name = [node.id, parent.id, parent.key].find(isSyntaxNode)?.name;
  return typeof name === 'string' ? name : '(anonymous)';
}

function findFirstLeaf(node: SyntaxNode): SyntaxNode {
  const [first] = FUNCTIONS.has(node.type) ? [] : childNodesOf(node);
  return first === undefined ? node : findFirstLeaf(first);
}

/** A function comes before those inside it. */
export function listFunctions(code: string, lang: 'js' | 'ts'): FoundFunction[] {
  const locate = createLocator(code);
  const found: FoundFunction[] = [];
  const visit = (parent: SyntaxNode): void => {
    for (const node of childNodesOf(parent)) {
      const { body } = node;
      if (FUNCTIONS.has(node.type) && isSyntaxNode(body))
        found.push({
          name: nameOf(node, parent),
          start: Number(node.start),
          end: Number(node.end),
          body: { start: locate(body.start), end: locate(body.end) },
          entry: locate(findFirstLeaf(body).start),
        });
      visit(node);
    }
  };
  visit(parseAst(code, { lang, preserveParens: true }) as unknown as SyntaxNode);
  return found;
}

const compare = (a: Position, b: Position): number => a[0] - b[0] || a[1] - b[1];

/** The functions around a position, outermost first. */
export const listEnclosing = (functions: readonly FoundFunction[], at: Position): FoundFunction[] =>
  functions.filter(({ body }) => compare(body.start, at) <= 0 && compare(at, body.end) < 0);

/** @param ranges `START-END` of each called function, as V8 reports them: a method starts at its name */
export function mapCalls(
  code: string,
  map: string,
  ranges: Iterable<string>,
): Promise<{ source: string; at: Position }[]> {
  const byEnd = groupBy(listFunctions(code, 'js'), ({ end }) => end);
  return SourceMapConsumer.with(map, null, (consumer) =>
    [...ranges].flatMap((range) => {
      const [start = 0, end = 0] = range.split('-').map(Number);
      const entry = byEnd.get(end)?.find((one) => one.start >= start)?.entry;
      if (entry === undefined) return [];
      const { source, line, column } = consumer.originalPositionFor({ line: entry[0] + 1, column: entry[1] });
      return source === null ? [] : [{ source, at: [(line ?? 1) - 1, column ?? 0] as const }];
    }),
  );
}
