/** Finds comparisons that can never match, such as of a typed parameter with a value of another type (S2.16). */
import type { ASTNode } from '@marcbachmann/cel-js';
import { COMPARISONS, isLegacyMode, nodesOf, normalizeMode } from '../../core/expressions/when-ast.js';
import { ITEM_PHASES } from '../../core/phase.js';
import { formatFieldValue } from '../../core/schemas/fields.js';
import { findSimilarNames } from '../../core/similar-names.js';
import { MODES, modeText } from '../order/hooks.js';
import type { ParameterType } from '../schema/common.js';

type Types = ReadonlyMap<string, ParameterType>;

/** Returns a message for each comparison whose result does not depend on the parameter's value. */
export function findTypeMismatches(ast: ASTNode, types: Types): string[] {
  return listComparedPairs(ast).flatMap(
    ([a, b]) => describeMismatch(a, b, types) ?? describeMismatch(b, a, types) ?? [],
  );
}

function pairsOf(node: ASTNode): [ASTNode, ASTNode][] {
  if (!COMPARISONS.has(node.op)) return [];
  const [left, right] = node.args as [ASTNode, ASTNode];
  if (node.op !== 'in') return [[left, right]];
  return right.op === 'list' ? right.args.map((item) => [left, item]) : [];
}

const listComparedPairs = (ast: ASTNode): [ASTNode, ASTNode][] => nodesOf(ast).flatMap(pairsOf);

const VARIABLE_VALUES = new Map<string, readonly string[]>([
  ['runMode', ['Planned', 'Emergency', 'Drill', 'Preview']],
  ['operation', ['Execute', 'Revert']],
  ['mode', MODES.map(modeText)],
]);

/** Returns a message for each test of a run mode, an operation, a mode or a phase for a value that it never has (S17.7). */
export const findImpossibleValues = (ast: ASTNode): string[] =>
  nodesOf(ast)
    .filter((node) => ['==', '!=', 'in'].includes(node.op) && !isLegacyMode(node))
    .flatMap(pairsOf)
    .flatMap(([a, b]) => describeImpossibleValue(a, b) ?? describeImpossibleValue(b, a) ?? []);

function describeImpossibleValue(subject: ASTNode, literal: ASTNode): string | undefined {
  const values = listValuesOf(subject);
  if (values === undefined || literal.op !== 'value' || typeof literal.args !== 'string') return undefined;
  const isMode = subject.args === 'mode';
  const value = isMode ? normalizeMode(literal.args) : literal.args;
  if (values.includes(value) || (isMode && value === '')) return undefined;
  const [near] = findSimilarNames(value, values, 1);
  const owner = [...VARIABLE_VALUES].find(([, own]) => own.includes(normalizeMode(value)))?.[0];
  const meant = owner === undefined ? near && `"${near}"` : `${owner} instead`;
  const name = subject.input.slice(subject.start, subject.end).slice(0, 100);
  return `compares ${name} with ${formatFieldValue(value)}, which it never is; it is one of ${values.join(', ')}${meant === undefined ? '' : `; did you mean ${meant}?`}`;
}

function listValuesOf(node: ASTNode): readonly string[] | undefined {
  if (node.op === 'id') return VARIABLE_VALUES.get(node.args);
  const { holder, key } = readMember(node) ?? {};
  const isPhase =
    isVariable(holder, 'phases') || (key === 'phase' && isVariable(readMember(holder)?.holder, 'outputs'));
  return isPhase ? ITEM_PHASES : undefined;
}

const isVariable = (node: ASTNode | undefined, name: string): boolean =>
  node?.op === 'id' && node.args === name;

/** Splits `a.b` or `a["b"]`. A computed key is undefined. */
function readMember(node: ASTNode | undefined): { holder: ASTNode; key: string | undefined } | undefined {
  if (node?.op !== '.' && node?.op !== '[]') return undefined;
  const [holder, key] = node.args;
  if (typeof key === 'string') return { holder, key };
  return { holder, key: key.op === 'value' && typeof key.args === 'string' ? key.args : undefined };
}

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
  const member = readMember(node);
  return isVariable(member?.holder, 'params') ? member?.key : undefined;
}

/** The type of a literal or a typed parameter. */
function typeOf(node: ASTNode, types: Types): ParameterType | undefined {
  if (node.op === '-_') return 'number';
  if (node.op !== 'value') return types.get(parameterNameOf(node) ?? '');
  if (typeof node.args === 'string') return 'string';
  if (typeof node.args === 'boolean') return 'boolean';
  return typeof node.args === 'number' || typeof node.args === 'bigint' ? 'number' : undefined;
}
