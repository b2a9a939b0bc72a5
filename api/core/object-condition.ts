import {
  runWithCelTimeout,
  createCelEnvironment,
  describeCelError,
  describeValue,
  MAX_CONDITION_LENGTH,
  findForbiddenConstruct,
  quoteCondition,
  toCel,
} from './cel.js';

const RESERVED = new Set(['object']);
const ALLOWED =
  'a CEL condition on object (null if it does not exist), such as object.status.phase == "Ready"';

/** Whether a condition on an object is true. `why` is the reason if it could not be evaluated. */
export type ConditionResult = { holds: boolean; why?: string };

/** Returns a user-facing error for an invalid condition, or undefined if it is valid. */
export function checkObjectCondition(expression: string): string | undefined {
  const compiled = compile(expression);
  return 'error' in compiled ? compiled.error : undefined;
}

/**
 * Evaluates a condition on an object. A missing field or any result other than true means that the condition does not
 * hold.
 *
 * @param object null if the object does not exist
 */
export function evaluateObjectCondition(expression: string, object: unknown): ConditionResult {
  const compiled = compile(expression);
  if ('error' in compiled) return { holds: false, why: compiled.error };
  const context = { object: toCel(object) };
  try {
    const value = runWithCelTimeout(() => compiled.evaluate(context));
    if (typeof value === 'boolean') return { holds: value };
    return { holds: false, why: `it returns ${describeValue(value)}; a condition must return true or false` };
  } catch (error) {
    return { holds: false, why: describeCelError(error) };
  }
}

type Compiled = { evaluate: (context: { object: unknown }) => unknown } | { error: string };

function compile(expression: string): Compiled {
  if (expression.length > MAX_CONDITION_LENGTH) {
    return {
      error: `the condition has ${expression.length} characters; the maximum is ${MAX_CONDITION_LENGTH}`,
    };
  }
  const quoted = quoteCondition(expression);
  try {
    const parsed = createCelEnvironment().registerVariable('object', 'dyn').parse(expression);
    const forbidden = findForbiddenConstruct(parsed.ast, RESERVED);
    if (forbidden !== undefined) return { error: `${quoted}: ${forbidden}` };
    const checked = parsed.check();
    if (!checked.valid) return { error: `${quoted}: ${describeCelError(checked.error)}; write ${ALLOWED}` };
    if (checked.type !== 'bool' && checked.type !== 'dyn') {
      return {
        error: `${quoted} returns ${checked.type ?? 'something else'}; a condition must return true or false`,
      };
    }
    return { evaluate: parsed };
  } catch (error) {
    return { error: `${quoted}: ${describeCelError(error)}; write ${ALLOWED}` };
  }
}
