import {
  runWithCelTimeout,
  createCelEnvironment,
  describeCelError,
  describeValue,
  MAX_CONDITION_LENGTH,
  findForbiddenConstruct,
  quoteCondition,
  toCel,
} from './expressions/cel.js';
import { nodesOf } from './expressions/when-ast.js';
import { LRUCache } from 'lru-cache';

const RESERVED = new Set(['object']);
const RESERVED_FOR_LISTS = new Set(['object', 'objects']);
const ALLOWED =
  'a CEL condition on object (null if it does not exist), such as object.status.phase == "Ready"';

/** Whether a condition on an object is true. `why` is the reason if it could not be evaluated. */
export type ConditionResult = { holds: boolean; why?: string };

/**
 * Returns a user-facing error for an invalid condition, or undefined if it is valid.
 *
 * @param options.allowsList whether the condition may read `objects` instead of `object`
 */
export function checkObjectCondition(expression: string, { allowsList = false } = {}): string | undefined {
  const compiled = compile(expression);
  if ('error' in compiled) return compiled.error;
  return compiled.readsList && !allowsList
    ? `${quoteCondition(expression)} reads objects, which exists only with for.selector; write ${ALLOWED}`
    : undefined;
}

/** Whether a condition reads `objects`, so that it is evaluated once for a whole list. */
export function readsObjectList(expression: string): boolean {
  const compiled = compile(expression);
  return !('error' in compiled) && compiled.readsList;
}

/**
 * Evaluates a condition on an object. A missing field or any result other than true means that the condition does not
 * hold.
 *
 * @param object null if the object does not exist, or the list for a condition that reads `objects`
 */
export function evaluateObjectCondition(expression: string, object: unknown): ConditionResult {
  const compiled = compile(expression);
  if ('error' in compiled) return { holds: false, why: compiled.error };
  const context = { [compiled.readsList ? 'objects' : 'object']: toCel(object) };
  try {
    const value = runWithCelTimeout(() => compiled.evaluate(context));
    if (typeof value === 'boolean') return { holds: value };
    return { holds: false, why: `it returns ${describeValue(value)}; a condition must return true or false` };
  } catch (error) {
    return { holds: false, why: describeCelError(error) };
  }
}

type Compiled = { evaluate: (context: object) => unknown; readsList: boolean } | { error: string };

/** A wait evaluates its condition after every change of every object. */
const compiledConditions = new LRUCache<string, Compiled>({ max: 500, memoMethod: (text) => parse(text) });
const compile = (expression: string): Compiled => compiledConditions.memo(expression);

function parse(expression: string): Compiled {
  const onObject = parseWith(expression, 'object');
  if (!('error' in onObject) || !/\bobjects\b/.test(expression)) return onObject;
  return parseWith(expression, 'objects');
}

function parseWith(expression: string, variable: 'object' | 'objects'): Compiled {
  if (expression.length > MAX_CONDITION_LENGTH) {
    return {
      error: `the condition has ${expression.length} characters; the maximum is ${MAX_CONDITION_LENGTH}`,
    };
  }
  const quoted = quoteCondition(expression);
  try {
    const readsList = variable === 'objects';
    const parsed = createCelEnvironment().registerVariable(variable, 'dyn').parse(expression);
    const forbidden = findForbiddenConstruct(parsed.ast, readsList ? RESERVED_FOR_LISTS : RESERVED);
    if (readsList && nodesOf(parsed.ast).some(({ op, args }) => op === 'id' && args === 'object'))
      return { error: `${quoted} reads both object and objects; use one of them` };
    if (forbidden !== undefined) return { error: `${quoted}: ${forbidden}` };
    const checked = parsed.check();
    if (!checked.valid) return { error: `${quoted}: ${describeCelError(checked.error)}; write ${ALLOWED}` };
    if (checked.type !== 'bool' && checked.type !== 'dyn') {
      return {
        error: `${quoted} returns ${checked.type ?? 'something else'}; a condition must return true or false`,
      };
    }
    return { evaluate: parsed, readsList };
  } catch (error) {
    return { error: `${quoted}: ${describeCelError(error)}; write ${ALLOWED}` };
  }
}
