import type { ASTNode, Environment } from '@marcbachmann/cel-js';
import {
  runWithCelTimeout,
  createCelEnvironment,
  describeCelError,
  describeValue,
  MAX_CONDITION_LENGTH,
  findForbiddenConstruct,
  quoteCondition,
  toCel,
} from '../../core/expressions/cel.js';
import { mistake, type Problem } from '../../core/problem.js';
import type { OutputViews } from '../snapshot/run.js';
import type { ParameterType, Scalar } from '../schema/common.js';
import { adaptMode, normalizeMode, usesMode, nodesOf } from '../../core/expressions/when-ast.js';
import { toCelOutputs, TruncatedBodyError } from './cel-outputs.js';
import { findCelReferences } from './when-references.js';
import type { WhenReferences } from './when-references.js';
import { normalizeWhen } from './when-syntax.js';
import { findImpossibleValues, findTypeMismatches, listComparedStrings } from './when-types.js';
import { adaptUntyped, registerUntyped, REWRITE_GROWTH, toCelParams } from './when-untyped.js';

/** The variables available to a condition. */
export interface WhenScope {
  /** Merged parameters. */
  params: Record<string, Scalar>;
  /** The parameters that also act as the boolean or number that they spell (S2.15). */
  untyped?: readonly string[] | undefined;
  /** Outputs of the finished actions in the same workflow instance. Empty for a stage. */
  outputs: OutputViews;
  /** Absent if the execution sets no mode. Every comparison on `mode` is then true (S1.18). */
  mode?: string;
  /** `Planned`, `Emergency` or `Drill`. */
  runMode: string;
  /** `Execute` or `Revert`. */
  operation: string;
  /** In a `finally` stage: how the other stages ended. */
  runPhase?: string | undefined;
  /** Phases by name, of the workflow's actions or the plan's stages. */
  phases: Record<string, string>;
}

export type WhenResult = { value: boolean } | { error: string; reason?: 'OutputTruncated' };

const ALLOWED =
  'a CEL condition over params, outputs, mode, runMode, operation and phases, such as outputs["step1"].phase == "Succeeded"';

/**
 * Validates a condition without evaluating it: syntax, names, types and a boolean result. Reports `InvalidWhen` with an
 * empty path, because only the caller knows the field.
 *
 * Accepts CEL, the braces form `{{ .outputs.step1.phase == 'Succeeded' }}`, and `mode == "install"` joined by `||`
 * (S4.7). Rejects `map`, `cel.bind` and more than 32 additions, because they let a short condition use unbounded
 * memory.
 */
export function checkWhen(expression: string): Problem[] {
  const compiled = compile(expression);
  const message = 'ast' in compiled ? describeUnknownRunPhase(compiled.ast) : compiled.error;
  if (message !== undefined) return [{ severity: 'error', path: '', reason: 'InvalidWhen', message }];
  const impossible = 'ast' in compiled ? findImpossibleValues(compiled.ast) : [];
  return impossible.map((text) => mistake('', 'ImpossibleValue', text));
}

const RUN_PHASES = ['Succeeded', 'Failed', 'Cancelled'];

function describeUnknownRunPhase(ast: ASTNode): string | undefined {
  const unknown = listComparedStrings(ast, 'runPhase').find((phase) => !RUN_PHASES.includes(phase));
  return unknown === undefined
    ? undefined
    : `compares runPhase with ${JSON.stringify(unknown)}, which it never is; it is one of ${RUN_PHASES.join(', ')}`;
}

/**
 * Evaluates a condition. Unknown names, missing fields, a non-boolean result and an evaluation longer than one second
 * are errors. Whole numbers are compared as CEL integers.
 */
export function evaluateWhen(expression: string, scope: WhenScope): WhenResult {
  const compiled = compile(expression);
  if ('error' in compiled) return compiled;
  const mode = scope.mode === undefined || scope.mode === '' ? undefined : scope.mode;
  const { untyped = [] } = scope;
  const context = {
    params: toCelParams(scope.params, untyped),
    outputs: toCelOutputs(scope.outputs),
    phases: toCel(scope.phases),
    mode: normalizeMode(mode ?? ''),
    runMode: scope.runMode,
    operation: scope.operation,
    ...(scope.runPhase !== undefined && { runPhase: scope.runPhase }),
  };
  try {
    const adapted = usesMode(compiled.ast) ? adaptMode(compiled.ast, mode === undefined) : compiled.text;
    const evaluate = untyped.length === 0 ? environment().parse(adapted) : parseWithUntyped(adapted);
    const value = runWithCelTimeout(() => evaluate(context) as unknown);
    if (typeof value === 'boolean') return { value };
    return {
      error: `${quoteCondition(expression)} evaluates to ${describeValue(value)}; a condition must be true or false`,
    };
  } catch (error) {
    return {
      error: `${quoteCondition(expression)}: ${describeCelError(error)}${typeHint(expression, error)}`,
      ...(error instanceof TruncatedBodyError && { reason: 'OutputTruncated' }),
    };
  }
}

function parseWithUntyped(text: string): ReturnType<Environment['parse']> {
  const extended = registerUntyped(environment(REWRITE_GROWTH));
  return extended.parse(adaptUntyped(extended.parse(text).ast));
}

/** Finds comparisons of a typed parameter with a value of another type (S2.16). */
export function checkComparedTypes(
  expression: string,
  types: ReadonlyMap<string, ParameterType>,
  path: string,
): Problem[] {
  if (types.size === 0) return [];
  const compiled = compile(expression);
  const messages = 'ast' in compiled ? findTypeMismatches(compiled.ast, types) : [];
  return messages.map((message) => mistake(path, 'TypeMismatch', message));
}

/** CEL cannot order a string and a number. */
function typeHint(expression: string, error: unknown): string {
  const isMismatch = describeCelError(error).startsWith('no such overload') && /\bparams\b/.test(expression);
  return isMismatch
    ? '; a parameter is a string unless the workflow declares it with type number or boolean, or it has no type and its value is one: correct the value or the type, or compare with a string'
    : '';
}

/** The names that a condition uses. Empty if the condition is invalid, which {@link checkWhen} reports. */
export function whenReferences(expression: string): WhenReferences {
  const compiled = compile(expression);
  return findCelReferences('ast' in compiled ? compiled.ast : undefined);
}

/** Whether a condition reads `mode`. */
export function readsMode(expression: string): boolean {
  const compiled = compile(expression);
  return 'ast' in compiled && usesMode(compiled.ast);
}

export function readsRunPhase(expression = ''): boolean {
  if (!expression.includes('runPhase')) return false;
  const compiled = compile(expression);
  return (
    'ast' in compiled && nodesOf(compiled.ast).some(({ op, args }) => op === 'id' && args === 'runPhase')
  );
}

type Compiled = { ast: ASTNode; text: string } | { error: string };

/** Shared, because creating an environment takes longer than checking a condition. */
let checker: Environment | undefined;

function compile(expression: string): Compiled {
  if (expression.length > MAX_CONDITION_LENGTH) {
    return {
      error: `the condition has ${expression.length} characters, but the limit is ${MAX_CONDITION_LENGTH}`,
    };
  }
  const normal = normalizeWhen(expression);
  if ('error' in normal)
    return { error: `${quoteCondition(expression)}: ${normal.error}; expected ${ALLOWED}` };
  try {
    const parsed = (checker ??= environment()).parse(normal.text);
    const refused = findForbiddenConstruct(parsed.ast, RESERVED);
    if (refused !== undefined) return { error: `${quoteCondition(expression)}: ${refused}` };
    const checked = parsed.check();
    if (!checked.valid)
      return {
        error: `${quoteCondition(expression)}: ${describeCelError(checked.error)}; expected ${ALLOWED}`,
      };
    if (checked.type !== 'bool' && checked.type !== 'dyn') {
      return {
        error: `${quoteCondition(expression)} evaluates to ${checked.type ?? 'something else'}; a condition must be true or false`,
      };
    }
    return { ast: parsed.ast, text: normal.text };
  } catch (error) {
    return { error: `${quoteCondition(expression)}: ${describeCelError(error)}; expected ${ALLOWED}` };
  }
}

function environment(growth?: number): Environment {
  return createCelEnvironment(growth)
    .registerVariable('params', 'map<string, dyn>')
    .registerVariable('outputs', 'map<string, dyn>')
    .registerVariable('phases', 'map<string, string>')
    .registerVariable('mode', 'string')
    .registerVariable('runMode', 'string')
    .registerVariable('runPhase', 'string')
    .registerVariable('operation', 'string');
}

const RESERVED = new Set(['params', 'outputs', 'phases', 'mode', 'runMode', 'operation']);
