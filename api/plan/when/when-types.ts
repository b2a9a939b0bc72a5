/** Finds comparisons that can never match, such as of a typed parameter with a value of another type (S2.16). */
import type { ASTNode } from '@marcbachmann/cel-js';
import { COMPARISONS, nodesOf } from '../../core/expressions/when-ast.js';
import type { ParameterType } from '../schema/common.js';

type Types = ReadonlyMap<string, ParameterType>;

/** Returns a message for each comparison whose result does not depend on the parameter's value. */
export function findTypeMismatches(ast: ASTNode, types: Types): string[] {
  return listComparedPairs(ast).flatMap(
    ([a, b]) => describeMismatch(a, b, types) ?? describeMismatch(b, a, types) ?? [],
  );
}

const listComparedPairs = (ast: ASTNode): [ASTNode, ASTNode][] =>
  nodesOf(ast).flatMap((node): [ASTNode, ASTNode][] => {
    if (!COMPARISONS.has(node.op)) return [];
    const [left, right] = node.args as [ASTNode, ASTNode];
    if (node.op !== 'in') return [[left, right]];
    return right.op === 'list' ? right.args.map((item) => [left, item]) : [];
  });

/** The strings with which a condition compares a variable. */
export const listComparedStrings = (ast: ASTNode, variable: string): string[] =>
  listComparedPairs(ast)
    .filter((pair) => pair.some(({ op, args }) => op === 'id' && args === variable))
    .flatMap((pair) =>
      pair.flatMap(({ op, args }) => (op === 'value' && typeof args === 'string' ? args : [])),
    );

const EXAMPLES: Record<ParameterType, string> = {
  string: 'a quoted string',
  number: 'a number without quotes',
  boolean: 'true or false without quotes',
};

function describeMismatch(parameter: ASTNode, other: ASTNode, types: Types): string | undefined {
  const name = parameterNameOf(parameter);
  const [declared, found] = [typeOf(parameter, types), typeOf(other, types)];
  if (name === undefined || declared === undefined || found === undefined || declared === found)
    return undefined;
  const otherName = parameterNameOf(other);
  const shown =
    otherName === undefined
      ? other.input.slice(other.start, other.end).slice(0, 100)
      : `parameter "${otherName}"`;
  return `compares parameter "${name}", which is a ${declared}, with ${shown}, which is a ${found}, so they can never match; compare it with ${EXAMPLES[declared]}, or change the parameter's type`;
}

function parameterNameOf(node: ASTNode): string | undefined {
  if (node.op !== '.' && node.op !== '[]') return undefined;
  const [root, key] = node.args;
  if (root.op !== 'id' || root.args !== 'params') return undefined;
  if (typeof key === 'string') return key;
  return key.op === 'value' && typeof key.args === 'string' ? key.args : undefined;
}

/** The type of a literal or a typed parameter. */
function typeOf(node: ASTNode, types: Types): ParameterType | undefined {
  if (node.op === '-_') return 'number';
  if (node.op !== 'value') return types.get(parameterNameOf(node) ?? '');
  if (typeof node.args === 'string') return 'string';
  if (typeof node.args === 'boolean') return 'boolean';
  return typeof node.args === 'number' || typeof node.args === 'bigint' ? 'number' : undefined;
}
