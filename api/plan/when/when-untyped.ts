/**
 * Lets a parameter without a declared type act both as its text and as the boolean or number that the text spells
 * (S2.15). A CEL value has one type, so the condition is rewritten: each operator and function first selects the form
 * that it needs.
 */
import type { ASTNode, Environment } from '@marcbachmann/cel-js';
import { createCelEnvironment, toCel } from '../../core/expressions/cel.js';
import { COMPARISONS, MACROS, writeNode } from '../../core/expressions/when-ast.js';
import type { Scalar } from '../schema/common.js';
import { inferYamlScalar } from '../template/render-scope.js';

/** Both forms of a parameter. It has no fields that a condition could read. */
class Untyped {
  readonly text: string;
  readonly value: unknown;
  constructor(text: string, value: unknown) {
    this.text = text;
    this.value = value;
  }
}

/** Whether a value is text that spells a boolean or a number exactly, as `true` and `1.5` do and `007` does not. */
export const hasTwoForms = (value: Scalar | undefined): value is string =>
  typeof value === 'string' && typeof inferYamlScalar(value) !== 'string';

/** Converts parameters to CEL values for a condition that {@link adaptUntyped} has rewritten. */
export function toCelParams(params: Record<string, Scalar>, untyped: readonly string[]): unknown {
  return Object.fromEntries(
    Object.entries(params).map(([name, value]) => [
      name,
      untyped.includes(name) && hasTwoForms(value)
        ? new Untyped(value, toCel(inferYamlScalar(value)))
        : toCel(value),
    ]),
  );
}

const NUMERIC_CONVERSIONS = new Set(['int', 'uint', 'double']);

/** The rewrite adds at most three nodes for each node of the condition. */
export const REWRITE_GROWTH = 4;

/**
 * Rewrites an expression to call the functions of {@link registerUntyped}.
 *
 * @param result the form to use if the whole expression evaluates to an untyped parameter
 */
export function adaptUntyped(ast: ASTNode, result: 'value' | 'text' = 'value'): string {
  const asValue = (node: ASTNode): string => `asValue(${write(node)})`;
  const asText = (node: ASTNode): string => `asText(${write(node)})`;
  function write(node: ASTNode): string {
    if (COMPARISONS.has(node.op) || node.op === '+' || node.op === '[]') {
      const [left, right] = node.args as [ASTNode, ASTNode];
      return `operate("${node.op}", ${write(left)}, ${write(right)})`;
    }
    switch (node.op) {
      case 'call':
        if (node.args[0] === 'has') return writeNode(node, write);
        return writeNode(node, NUMERIC_CONVERSIONS.has(node.args[0]) ? asValue : asText);
      case 'rcall': {
        const [name, receiver, args] = node.args;
        if (name === 'map') return writeNode(node, write);
        if (MACROS.has(name)) return writeNode(node, (one) => (one === args.at(-1) ? asValue : write)(one));
        return writeNode(node, (one) => (name === 'substring' && one !== receiver ? asValue : asText)(one));
      }
      case '?:':
        return writeNode(node, (one) => (one === node.args[0] ? asValue : write)(one));
      case 'map': {
        const isKey = (one: ASTNode): boolean => node.args.some(([key]) => key === one);
        return writeNode(node, (one) => (isKey(one) || result === 'text' ? asText : write)(one));
      }
      case '.':
      case 'list':
        // An untyped item keeps both forms until it is used.
        return writeNode(node, node.op === 'list' ? (one) => `dyn(${write(one)})` : write);
      default:
        return writeNode(node, asValue);
    }
  }
  return result === 'value' ? asValue(ast) : asText(ast);
}

/** Adds what a rewritten condition needs. Validation does not use it, so a user cannot call these functions. */
export function registerUntyped(environment: Environment): Environment {
  const operands = registerType(createCelEnvironment())
    .registerVariable('a', 'dyn')
    .registerVariable('b', 'dyn');
  const apply: Apply = (op, a, b) =>
    operands.evaluate(op === '[]' ? 'a[b]' : `a ${op} b`, { a, b }) as unknown;
  return registerType(environment)
    .registerFunction('asValue(dyn): dyn', valueOf)
    .registerFunction('asText(dyn): dyn', textOf)
    .registerFunction('operate(string, dyn, dyn): dyn', (op: string, a: unknown, b: unknown) =>
      operate(op, a, b, apply),
    );
}

const registerType = (environment: Environment): Environment =>
  environment.registerType('Untyped', { ctor: Untyped, fields: {} });

/** Applies a CEL operator to plain values. */
type Apply = (op: string, a: unknown, b: unknown) => unknown;

function operate(op: string, a: unknown, b: unknown, apply: Apply): unknown {
  if (op === 'in' && Array.isArray(b)) return b.some((item) => operate('==', a, item, apply));
  if (op === 'in') return apply(op, textOf(a), textOf(b));
  if (op === '[]') return apply(op, a, Array.isArray(a) ? valueOf(b) : textOf(b));
  if (op === '+' && Array.isArray(a) && Array.isArray(b)) return [...(a as unknown[]), ...(b as unknown[])];
  if (op === '+' && a instanceof Untyped && b instanceof Untyped) {
    const isSum = typeof a.value !== 'boolean' && typeof b.value !== 'boolean';
    return isSum ? new Untyped(a.text + b.text, apply(op, a.value, b.value)) : a.text + b.text;
  }
  return apply(op, formLike(a, b), formLike(b, a));
}

/** Selects the text next to a string, and otherwise the boolean or number. */
function formLike(own: unknown, other: unknown): unknown {
  if (own instanceof Untyped) return typeof other === 'string' ? own.text : own.value;
  const peer = (key: string | number): unknown => (other as Record<string, unknown> | null)?.[key];
  if (Array.isArray(own)) return own.map((item, index) => formLike(item, peer(index)));
  if (typeof own !== 'object' || own?.constructor !== Object) return own;
  return Object.fromEntries(Object.entries(own).map(([key, item]) => [key, formLike(item, peer(key))]));
}

const valueOf = (operand: unknown): unknown => (operand instanceof Untyped ? operand.value : operand);

function textOf(operand: unknown): unknown {
  if (Array.isArray(operand)) return operand.map(textOf);
  return operand instanceof Untyped ? operand.text : operand;
}
