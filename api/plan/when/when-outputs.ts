/** Finds the action outputs that a condition reads, so that a task includes only those. */
import type { ASTNode } from '@marcbachmann/cel-js';
import { childrenOf, MACROS } from '../../core/expressions/when-ast.js';

/**
 * Paths under `outputs.<action>`, such as `httpResponse.statusCode` or `resourceRefs.0.name`. `''` means everything.
 * The phase is not listed, because it is always included.
 */
export interface OutputReads {
  /** Paths by action name. The set is empty if only the action's phase or presence is read. */
  named: Map<string, Set<string>>;
  /** Paths read through a computed action name, which may refer to any action. */
  any: Set<string>;
}

/** `outputs.a.httpResponse.body.contains("x")` reads `httpResponse.body` of `a`. */
export function findOutputReads(ast: ASTNode): OutputReads {
  const reads: OutputReads = { named: new Map(), any: new Set() };
  const read = (name: string | undefined, path: string | undefined): void => {
    const paths = name === undefined ? reads.any : (reads.named.get(name) ?? new Set<string>());
    if (name !== undefined) reads.named.set(name, paths);
    if (path !== undefined && path !== 'phase') paths.add(path);
  };
  const visit = (node: ASTNode): void => {
    const chain = parseAccessChain(node);
    if (chain !== undefined) {
      const [name, ...steps] = chain.steps;
      const end = steps.indexOf(undefined);
      read(name, steps.slice(0, end === -1 ? steps.length : end).join('.'));
      chain.computed.forEach(visit);
      return;
    }
    const present = findPresenceTest(node);
    if (present !== undefined) {
      read(present, undefined);
      return;
    }
    const keys = findKeysOnlyOperand(node);
    for (const child of childrenOf(node)) if (child !== keys) visit(child);
  };
  visit(ast);
  return reads;
}

/**
 * Parses a chain of accesses that starts at `outputs`. Returns undefined for any other node. A computed step is
 * undefined.
 */
function parseAccessChain(node: ASTNode): { steps: (string | undefined)[]; computed: ASTNode[] } | undefined {
  const steps: (string | undefined)[] = [];
  const computed: ASTNode[] = [];
  let at = node;
  while (at.op === '.' || at.op === '.?' || at.op === '[]' || at.op === '[?]') {
    const key: ASTNode | string = at.args[1];
    const step = typeof key === 'string' ? key : fixedStep(key);
    steps.unshift(step);
    if (step === undefined && typeof key !== 'string') computed.push(key);
    at = at.args[0];
  }
  return isOutputs(at) ? { steps, computed } : undefined;
}

/** A literal field name or list index. */
function fixedStep(node: ASTNode): string | undefined {
  if (node.op !== 'value') return undefined;
  const { args } = node;
  return typeof args === 'string' || typeof args === 'number' || typeof args === 'bigint'
    ? String(args)
    : undefined;
}

/** The action name in `has(outputs.a)`. */
function findPresenceTest(node: ASTNode): string | undefined {
  if (node.op !== 'call' || node.args[0] !== 'has') return undefined;
  const [field] = node.args[1];
  const steps = field === undefined ? undefined : parseAccessChain(field)?.steps;
  return steps?.length === 1 ? steps[0] : undefined;
}

/** Returns the `outputs` operand if the node reads only its keys, which are the action names. */
function findKeysOnlyOperand(node: ASTNode): ASTNode | undefined {
  let operand: ASTNode | undefined;
  if (node.op === 'in') operand = node.args[1];
  // With two variables, a macro also iterates over the values.
  else if (node.op === 'rcall' && MACROS.has(node.args[0]) && node.args[2].length <= 2)
    operand = node.args[1];
  else if (node.op === 'rcall' && node.args[0] === 'size') operand = node.args[1];
  else if (node.op === 'call' && node.args[0] === 'size') operand = node.args[1][0];
  return operand !== undefined && isOutputs(operand) ? operand : undefined;
}

const isOutputs = (node: ASTNode): boolean => node.op === 'id' && node.args === 'outputs';
