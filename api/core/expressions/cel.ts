/** Code shared by all CEL conditions: size limits, the time limit and JSON conversion. */
import vm from 'node:vm';
import { Environment, EvaluationError, ParseError, TypeError as CelTypeError } from '@marcbachmann/cel-js';
import type { ASTNode } from '@marcbachmann/cel-js';
import { errorMessage } from '../errors.js';
import { MACROS, nodesOf } from './when-ast.js';

/** Maximum length of a condition, in characters. */
export const MAX_CONDITION_LENGTH = 4096;
/** Time limit for one evaluation. A typical evaluation takes microseconds. */
const TIMEOUT_MS = 1000;
/** Concatenation would let a short condition build a huge string. */
const MAX_ADDITIONS = 32;

/**
 * Creates a CEL environment with size limits and no variables.
 *
 * @param growth the factor by which a rewrite may have enlarged a condition that was within the limits
 */
export const createCelEnvironment = (growth = 1): Environment =>
  withMixedArithmetic(
    new Environment({
      limits: {
        maxAstNodes: 1000 * growth,
        maxDepth: growth === 1 ? 50 : 1000 * growth,
        maxListElements: 500,
        maxMapEntries: 100,
      },
      // `params.n * 2` may be an int or a double, and must still be allowed in a list of ints.
      homogeneousAggregateLiterals: false,
    }),
  );

const ARITHMETIC: Record<string, (a: number, b: number) => number> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
};

/** JSON has one type of number, so the same field is an int in one response and a double in the next. */
function withMixedArithmetic(environment: Environment): Environment {
  for (const [operator, apply] of Object.entries(ARITHMETIC)) {
    const handler = (a: number | bigint, b: number | bigint): number => apply(Number(a), Number(b));
    environment.registerOperator(`int ${operator} double: double`, handler);
    environment.registerOperator(`double ${operator} int: double`, handler);
    if (operator === '%') environment.registerOperator('double % double: double', handler);
  }
  return environment;
}

/** Runs a function under a V8 timeout, which also interrupts loops in the CEL library and its regular expressions. */
export function runWithCelTimeout<T>(run: () => T): T {
  // Creating a context takes longer than most evaluations.
  timer ??= { script: new vm.Script('run()'), context: vm.createContext({}) };
  timer.context.run = run;
  try {
    return timer.script.runInContext(timer.context, { timeout: TIMEOUT_MS }) as T;
  } finally {
    timer.context.run = undefined;
  }
}

let timer: { script: vm.Script; context: vm.Context } | undefined;

/**
 * Returns the reason why a valid CEL condition is not allowed, if any. `map`, `cel.bind` and many additions would let a
 * short condition use unbounded memory.
 *
 * @param reserved names that a macro's variable must not shadow
 * @param options.allowsFieldMap allows a `map` that only selects a field of each entry, because that allocates nothing
 */
export function findForbiddenConstruct(
  ast: ASTNode,
  reserved: ReadonlySet<string>,
  { allowsFieldMap = false } = {},
): string | undefined {
  let additions = 0;
  for (const node of nodesOf(ast)) {
    if (node.op === '+') additions += 1;
    const macro = node.op === 'rcall' ? node.args[0] : undefined;
    if (macro === 'map' && allowsFieldMap) {
      if (!isFieldMap(node)) return 'map may only select a field, as in objects.map(o, o.metadata.name)';
    } else if (macro === 'map' || macro === 'bind') {
      return `${macro} is not allowed in a condition; use exists, all or exists_one`;
    }
    const iterates = macro !== undefined && (MACROS.has(macro) || macro === 'map');
    if (iterates && node.op === 'rcall' && node.args[2].length > 1) {
      const [variable] = node.args[2];
      if (variable?.op === 'id' && reserved.has(variable.args)) {
        return `"${variable.args}" cannot be the variable of ${macro}; use another name`;
      }
    }
  }
  return additions > MAX_ADDITIONS
    ? `it has ${additions} additions; a condition may have at most ${MAX_ADDITIONS}`
    : undefined;
}

function isFieldMap(node: ASTNode): boolean {
  const [, transform, ...more] = node.op === 'rcall' ? node.args[2] : [];
  const isSelection = ({ op }: ASTNode): boolean => ['id', 'value', '.', '[]'].includes(op);
  return transform !== undefined && more.length === 0 && nodesOf(transform).every(isSelection);
}

/** Converts JSON to CEL values: whole numbers become integers, and objects have no prototype. */
export function toCel(value: unknown): unknown {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map(toCel);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, item]) => item !== undefined)
      .map(([key, item]) => [key, toCel(item)]),
  );
}

/** Returns a user-facing message for a CEL parse, type-check or evaluation error. */
export function describeCelError(error: unknown): string {
  if (error instanceof ParseError || error instanceof EvaluationError || error instanceof CelTypeError) {
    return error.summary;
  }
  const code = (error as { code?: unknown } | undefined)?.code;
  if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') {
    return `the evaluation took longer than ${TIMEOUT_MS} ms; simplify the condition`;
  }
  return errorMessage(error);
}

/** Whether a message of {@link describeCelError} only reports that a field is absent. */
export const isMissingFieldError = (message: string): boolean => message.includes('No such key');

/** Whether an expression has failed for lack of a value, and not on a value that it could not test. */
export const isNoValueError = (message: string): boolean =>
  isMissingFieldError(message) || /\bnull\b/.test(message);

/** Describes a non-boolean result for an error message. */
export function describeValue(value: unknown): string {
  if (value === null) return 'null';
  return typeof value === 'bigint' ? 'a number' : `a ${typeof value}`;
}

/** Formats a condition for a message, truncated and quoted. */
export function quoteCondition(expression: string, noun = 'condition'): string {
  const text = expression.trim();
  return `${noun} ${JSON.stringify(text.length > 200 ? `${text.slice(0, 200)}…` : text)}`;
}
