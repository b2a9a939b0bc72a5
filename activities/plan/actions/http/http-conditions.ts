/** Evaluates `http.until`, `http.retryWhen` and `http.failWhen` (S8.6, S8.8). */
import { quoteCondition } from '../../../../api/core/expressions/cel.js';
import { evaluateResultCondition } from '../../attempt/declared-outputs.js';
import type { Attempt, AttemptResult, OutputSource } from '../../attempt/handler.js';
import { retryResponse } from './http-response.js';
import type { ResponseReport } from './http-response.js';
import type { Answered } from './http-send.js';
import { isSuccessStatus } from '../../secrets/hide-response.js';

const READ_METHODS = ['GET', 'HEAD', 'OPTIONS'];

export const isReadMethod = (method: string): boolean => READ_METHODS.includes(method);

export const evaluateResponseCondition = (
  text: string,
  source: Required<OutputSource>,
  { scope }: Pick<Attempt, 'scope'>,
): ReturnType<typeof evaluateResultCondition> => evaluateResultCondition(text, ['response'], source, scope);

/**
 * Applies `retryWhen` and then `failWhen` to the response of a request that is not polled. The error page of a failed
 * request rarely has the fields that they read, so an evaluation error counts only if the status is a success.
 */
export function applyResponseConditions(
  { sent, report, source }: { sent: Answered; report: ResponseReport; source: Required<OutputSource> },
  { method, isSuccess }: { method: string; isSuccess: boolean },
  attempt: Pick<Attempt, 'action' | 'scope'>,
): AttemptResult | undefined {
  for (const field of ['retryWhen', 'failWhen'] as const) {
    const text = attempt.action.http?.[field];
    if (text === undefined) continue;
    const { holds, error } = evaluateResponseCondition(text, source, attempt);
    if (!holds && (error === undefined || !isSuccess)) continue;
    const rejected = rejectResponse(sent, report, { method, field, text, error });
    if (!holds || field === 'failWhen') return rejected;
    return retryResponse(sent, {
      reason: rejected.reason,
      message: rejected.message,
      outputs: report.outputs,
    });
  }
  return undefined;
}

/** The result for a response that a condition rejects, or on which it fails with `error`. */
export function rejectResponse(
  { shown, response }: Answered,
  { outputs, answer, successAnswer }: ResponseReport,
  {
    method,
    field,
    text,
    error,
  }: { method: string; field: 'retryWhen' | 'failWhen'; text: string; error?: string | undefined },
): Extract<AttemptResult, { kind: 'failed' }> {
  const condition = `http.${field} ${quoteCondition(text)}`;
  const why = error === undefined ? `${condition} is true` : `${condition} cannot be evaluated: ${error}`;
  return {
    kind: 'failed',
    reason: 'ResponseRejected',
    message: `${shown} returned ${error === undefined && !isSuccessStatus(response.status) ? answer : successAnswer}, and ${why}`,
    outputs,
    effect: isReadMethod(method) ? 'None' : 'Unknown',
  };
}
