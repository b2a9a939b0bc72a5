/** Computes the outputs that an action declares, once it has succeeded (S8.1, S8.3, S8.4). */
import { quoteCondition } from '../../../api/core/expressions/cel.js';
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import { listDeclaredOutputs } from '../../../api/plan/actions/result-expressions.js';
import { MAX_ACTION_VALUE_BYTES, MAX_VALUE_BYTES } from '../../../api/plan/snapshot/kept-values.js';
import { evaluateResultExpression } from '../../../api/plan/when/result-expression.js';
import type { ResultExpression } from '../../../api/plan/when/result-expression.js';
import { fromCel } from './from-cel.js';
import { declaresOutputs } from './handler.js';
import type { Attempt, AttemptResult, OutputSource } from './handler.js';

/**
 * Adds the declared outputs to a successful result. If one cannot be computed, the action fails but keeps its effect
 * and its other values, so that a revert can undo it.
 */
export function withDeclaredOutputs(result: AttemptResult, attempt: Attempt): AttemptResult {
  if (result.kind !== 'succeeded' || !declaresOutputs(attempt)) return result;
  const { source, ...succeeded } = result;
  const { values, failures } =
    source === undefined
      ? {
          values: {},
          failures: ['the outputs cannot be computed, because the result is no longer available'],
        }
      : computeValues(source, attempt);
  const keptValues = attempt.values?.kept;
  const outputs = { ...result.outputs, values, ...(keptValues !== undefined && { keptValues }) };
  if (failures.length === 0) return { ...succeeded, outputs };
  const message = [...failures, ...(result.message === undefined ? [] : [result.message])].join('; ');
  const effect = changesNothing(attempt.action) ? 'None' : 'Done';
  return { kind: 'failed', reason: 'OutputFailed', message, outputs, effect };
}

function computeValues(
  source: OutputSource,
  attempt: Attempt,
): { values: Record<string, unknown>; failures: string[] } {
  const values: Record<string, unknown> = {};
  const failures: string[] = [];
  let available = MAX_ACTION_VALUE_BYTES;
  for (const { name, expression } of listDeclaredOutputs(attempt.action)) {
    const computed = computeValue(expression, source, attempt);
    const failure = `outputs.${name}: ${quoteCondition(expression.text, 'expression')}`;
    if ('error' in computed) {
      failures.push(`${failure} ${computed.error}`);
    } else if (computed.bytes > available) {
      failures.push(
        `${failure} exceeds the ${MAX_ACTION_VALUE_BYTES} bytes for all outputs of an action; select less`,
      );
    } else {
      available -= computed.bytes;
      values[name] = computed.value;
    }
  }
  return { values, failures };
}

/** @returns the value, or a phrase that follows the expression in a message */
function computeValue(
  expression: ResultExpression,
  { variables, redact, explain = (error) => error }: OutputSource,
  { scope, values }: Attempt,
): { value: unknown; bytes: number } | { error: string } {
  const evaluated = evaluateResultExpression(expression, variables, scope);
  if ('error' in evaluated) return { error: `failed: ${explain(evaluated.error, expression.text)}` };
  const converted = fromCel(evaluated.value, values?.maxBytes ?? MAX_VALUE_BYTES);
  if ('error' in converted) return converted;
  const text = JSON.stringify(converted.value);
  return redact === undefined || redact(text) === text
    ? converted
    : { error: 'contains a credential of the request, which must not be stored; select another field' };
}
