/** Finds the parameters, outputs and phases that a CEL expression reads. */
import type { ASTNode } from '@marcbachmann/cel-js';
import { nodesOf } from '../../core/expressions/when-ast.js';
import { findOutputReads } from './when-outputs.js';
import type { OutputReads } from './when-outputs.js';

/** Names that an expression uses. */
export interface WhenReferences {
  params: Set<string>;
  /** The `params` that are not guarded by `has(params.x)` or `"x" in params`. They must have a value. */
  requiredParams: Set<string>;
  outputs: Set<string>;
  /** The paths read within those outputs. */
  outputReads: OutputReads;
  phases: Set<string>;
  /** Roots that are used as a whole or with a computed name, so that every entry may be read. */
  dynamic: Set<'params' | 'outputs' | 'phases'>;
}

const ROOTS = ['params', 'outputs', 'phases'] as const;

/** @param ast undefined for an invalid expression, which uses no names */
export function findCelReferences(ast: ASTNode | undefined): WhenReferences {
  const references: WhenReferences = {
    params: new Set(),
    requiredParams: new Set(),
    outputs: new Set(),
    outputReads: ast === undefined ? { named: new Map(), any: new Set() } : findOutputReads(ast),
    phases: new Set(),
    dynamic: new Set(),
  };
  if (ast !== undefined) collect(ast, references);
  return references;
}

function collect(ast: ASTNode, into: WhenReferences): void {
  const root = (node: ASTNode) => ROOTS.find((name) => node.op === 'id' && node.args === name);
  const named = new Set<ASTNode>();
  const guarded = new Set<string>();
  for (const node of nodesOf(ast)) {
    if (node.op === '.' || node.op === '.?' || node.op === '[]' || node.op === '[?]') {
      const name = root(node.args[0]);
      const key = typeof node.args[1] === 'string' ? node.args[1] : literal(node.args[1]);
      if (name === undefined || key === undefined) continue;
      into[name].add(key);
      named.add(node.args[0]);
    } else if (node.op === 'call' && node.args[0] === 'has') {
      const [field] = node.args[1];
      if (field?.op === '.' && root(field.args[0]) === 'params') guarded.add(field.args[1]);
    } else if (node.op === 'in') {
      const name = root(node.args[1]);
      const key = literal(node.args[0]);
      if (name === undefined || key === undefined) continue;
      into[name].add(key);
      if (name === 'params') guarded.add(key);
      named.add(node.args[1]);
    }
  }
  for (const name of into.params) if (!guarded.has(name)) into.requiredParams.add(name);
  for (const node of nodesOf(ast)) {
    const name = root(node);
    if (name !== undefined && !named.has(node)) into.dynamic.add(name);
  }
}

function literal(node: ASTNode): string | undefined {
  return node.op === 'value' && typeof node.args === 'string' ? node.args : undefined;
}
