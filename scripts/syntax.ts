import { parseAst } from 'rolldown/parseAst';

/** A syntax tree node (ESTree with TypeScript). Its other properties depend on its type. */
export interface SyntaxNode {
  readonly type: string;
  readonly [key: string]: unknown;
}

/** Parses a TypeScript file. Throws on a syntax error. */
export const parseTypeScript = (code: string): SyntaxNode =>
  parseAst(code, { lang: 'ts' }) as unknown as SyntaxNode;

/** Returns the direct children of a node, in source order. */
export const childNodesOf = (node: SyntaxNode): SyntaxNode[] =>
  Object.values(node).flatMap((value): SyntaxNode[] =>
    Array.isArray(value) ? value.filter(isSyntaxNode) : isSyntaxNode(value) ? [value] : [],
  );

/** Whether a property value of a node is itself a node. */
export const isSyntaxNode = (value: unknown): value is SyntaxNode =>
  typeof value === 'object' && value !== null && typeof (value as { type?: unknown }).type === 'string';
