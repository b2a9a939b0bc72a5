import type { ASTNode } from '@marcbachmann/cel-js';

/** Modes that are case-insensitive, because bcs-drplan-controller lowercases them. */
const MODES = new Set(['install', 'upgrade', 'delete', 'rollback']);
export const COMPARISONS = new Set(['==', '!=', '<', '<=', '>', '>=', 'in']);
/** The macros that a condition may use to iterate. */
export const MACROS = new Set(['all', 'exists', 'exists_one', 'filter']);

/** The operands of a node, in order. */
export function childrenOf(node: ASTNode): ASTNode[] {
  switch (node.op) {
    case 'value':
    case 'id':
      return [];
    case '.':
    case '.?':
      return [node.args[0]];
    case 'call':
      return node.args[1];
    case 'rcall':
      return [node.args[1], ...node.args[2]];
    case 'list':
      return node.args;
    case 'map':
      return node.args.flat();
    case '!_':
    case '-_':
      return [node.args];
    case '?:':
      return node.args;
    default:
      return node.args;
  }
}

export function nodesOf(ast: ASTNode): ASTNode[] {
  const nodes: ASTNode[] = [];
  const open = [ast];
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    nodes.push(node);
    open.push(...childrenOf(node));
  }
  return nodes;
}

/** Whether a condition reads `mode`. */
export function usesMode(ast: ASTNode): boolean {
  return nodesOf(ast).some((node) => isMode(node) || isLegacyMode(node));
}

const isMode = (node: ASTNode): boolean => node.op === 'id' && node.args === 'mode';

/** In bcs-drplan-controller, `operation == "install"` tests the mode. No Drover operation is named like a mode. */
export function isLegacyMode(node: ASTNode): boolean {
  if (node.op !== '==' && node.op !== '!=') return false;
  const [left, right] = node.args;
  const [name, value] = left.op === 'id' ? [left, right] : [right, left];
  const text = value.op === 'value' && typeof value.args === 'string' ? value.args.toLowerCase() : '';
  return name.op === 'id' && name.args === 'operation' && MODES.has(text);
}

/** Operators with lower precedence than member access. They are parenthesized whenever they are an operand. */
const COMPOUND = new Set(['||', '&&', '?:', '+', '-', '*', '/', '%', '!_', '-_', ...COMPARISONS]);

/**
 * Writes a node as CEL, with `plain` supplying the text of its operands. The CEL library's `serialize` cannot be used:
 * it rounds fractions and drops significant parentheses.
 */
export function writeNode(node: ASTNode, plain: (child: ASTNode) => string): string {
  const operand = (child: ASTNode): string => (COMPOUND.has(child.op) ? `(${plain(child)})` : plain(child));
  switch (node.op) {
    case 'value':
      return node.input.slice(node.start, node.end);
    case 'id':
      return node.args;
    case '.':
    case '.?':
      return `${operand(node.args[0])}${node.op}${node.args[1]}`;
    case '[]':
      return `${operand(node.args[0])}[${plain(node.args[1])}]`;
    case '[?]':
      return `${operand(node.args[0])}[?${plain(node.args[1])}]`;
    case 'call':
      return `${node.args[0]}(${node.args[1].map(plain).join(', ')})`;
    case 'rcall':
      return `${operand(node.args[1])}.${node.args[0]}(${node.args[2].map(plain).join(', ')})`;
    case 'list':
      return `[${node.args.map(plain).join(', ')}]`;
    case 'map':
      return `{${node.args.map(([key, value]) => `${plain(key)}: ${plain(value)}`).join(', ')}}`;
    case '!_':
      return `!${operand(node.args)}`;
    case '-_':
      return `-${operand(node.args)}`;
    case '?:':
      return `${operand(node.args[0])} ? ${operand(node.args[1])} : ${operand(node.args[2])}`;
    default:
      return `${operand(node.args[0])} ${node.op} ${operand(node.args[1])}`;
  }
}

/** Rewrites a condition so that comparisons on `mode` ignore the case of known modes, or are true if no mode is set. */
export function adaptMode(ast: ASTNode, unset: boolean): string {
  const write = (node: ASTNode, compared: boolean): string => {
    const legacy = isLegacyMode(node);
    const onMode = legacy || (COMPARISONS.has(node.op) && childrenOf(node).some(isMode));
    if (onMode && unset) return 'true';
    const text = compared && node.op === 'value' && typeof node.args === 'string' ? node.args : '';
    if (text !== normalizeMode(text)) return JSON.stringify(normalizeMode(text));
    return writeNode(node, (child) =>
      legacy && child.op === 'id' ? 'mode' : write(child, onMode || (compared && node.op === 'list')),
    );
  };
  return write(ast, false);
}

/** Lowercases a known mode and returns any other string unchanged. */
export function normalizeMode(text: string): string {
  const lower = text.toLowerCase();
  return MODES.has(lower) ? lower : text;
}
