/** Turns the response to an HTTP request into the result of an attempt. */
import { parseJsonForCel } from '../../../../api/core/expressions/cel-json.js';
import type { Redactor } from '../../../../api/core/redact.js';
import { withoutControls } from '../../../../api/core/text.js';
import { quoteLiveText } from '../../../../api/plan/quote-live-value.js';
import { withBodyExcerpt } from '../../../../api/plan/snapshot/body-excerpt.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { firstHeaderValue, MAX_BODY_BYTES } from '../../../core/http-body.js';
import type { AttemptResult, OutputSource } from '../../attempt/handler.js';
import { redactFailureText } from '../../secrets/failure-text.js';
import { isSuccessStatus } from '../../secrets/hide-response.js';
import { findAwsError } from './aws-errors.js';
import type { Answered, HttpResponse, HttpSendPlan } from './http-send.js';

/** What may be reported of a response. */
export interface Disclosure {
  redact: Redactor;
  /** Hides the earlier responses that the request has sent, and that a failure may echo. */
  redactHidden?: Redactor | undefined;
  /** Nothing of the body is reported. */
  isSensitive?: boolean | undefined;
  /** Only the body of a failure is quoted. */
  hidesSuccess?: boolean | undefined;
  /** The size up to which the body is kept whole. */
  bodyBytes?: number | undefined;
}

/** A response as status shows it. */
export interface ResponseReport {
  /** They have the body for later steps, which `hideResponse` takes out. */
  outputs: ActionOutputs;
  /** The status code and the redacted beginning of the body, such as `503 ("busy")`. */
  answer: string;
  /** The same for a response that is a success, or may be one. */
  successAnswer: string;
}

/** Status codes for transient failures (S3.6). */
export const isRetryableStatus = (status: number): boolean =>
  status === 408 || status === 425 || status === 429 || status >= 500;

export function reportResponse(
  response: HttpResponse,
  { redact, redactHidden = String, isSensitive, hidesSuccess, bodyBytes = 0 }: Disclosure,
): ResponseReport {
  const { status, text, isUndecodable } = response;
  if (isSensitive === true)
    return {
      outputs: { httpResponse: { statusCode: status } },
      answer: String(status),
      successAnswer: String(status),
    };
  const body = withoutControls(redact(status >= 400 ? redactHidden(text) : text));
  const whole = { httpResponse: { statusCode: status, body, ...(isUndecodable && { truncated: true }) } };
  const excerpt = withBodyExcerpt(whole);
  const quoted = quoteLiveText(redactFailureText(excerpt.httpResponse.body));
  // The XML before the code is longer than the quote.
  const code = redact(findAwsError(response)?.code ?? '');
  const answer = `${status}${quoted.includes(code) ? '' : ` ${code}`}${quoted === '' ? '' : ` (${JSON.stringify(quoted)})`}`;
  return {
    outputs: Buffer.byteLength(body) <= bodyBytes ? whole : excerpt,
    answer,
    successAnswer: hidesSuccess === true ? String(status) : answer,
  };
}

export function evaluateStatus(
  sent: Answered,
  { outputs, answer, successAnswer }: ResponseReport,
  isSuccess: HttpSendPlan['isSuccess'],
): AttemptResult {
  const { response, shown, redirected, refusal } = sent;
  if (refusal !== undefined) return { kind: 'failed', ...refusal, outputs, effect: 'Unknown' };
  const mayBeSuccess = isSuccess(response.status) || isSuccessStatus(response.status);
  const message = `${shown} returned ${mayBeSuccess ? successAnswer : answer}`;
  if (isSuccess(response.status)) return { kind: 'succeeded', outputs, message };
  if (isRetryableStatus(response.status) || findAwsError(response)?.isThrottling === true)
    return retryResponse(sent, { reason: 'HTTPStatus', message, outputs });
  const effect = redirected || response.status < 400 ? 'Unknown' : 'None';
  return { kind: 'failed', reason: 'HTTPStatus', message, outputs, effect };
}

/** The result for a response after which the request is sent again. */
export function retryResponse(
  { response, redirected }: Answered,
  failure: { reason: string; message: string; outputs: ActionOutputs },
): Extract<AttemptResult, { kind: 'retry' }> {
  const { status } = response;
  const afterMs = retryAfterOf(response);
  return {
    kind: 'retry',
    ...failure,
    // A server can fail after it has acted, and a gateway does not know whether it has.
    round: redirected || status >= 500 ? 'Unclear' : 'Refused',
    effect: redirected || status < 400 || status >= 500 ? 'Unknown' : 'None',
    ...(afterMs !== undefined && { afterMs }),
  };
}

/** Makes a response available to CEL as `response`. The body is parsed only if an expression reads it. */
export function toOutputSource(
  { status, headers, text, isCut, isUndecodable }: HttpResponse,
  { redact, isSensitive, hidesSuccess }: Disclosure,
): Required<OutputSource> {
  let parsed: { json: unknown } | undefined;
  const wholeBody = (): string => {
    if (isCut)
      throw new UnreadableBody(
        `${UNREADABLE} is larger than ${MAX_BODY_BYTES / 1024 ** 2} MiB; request less`,
      );
    if (isUndecodable) throw new UnreadableBody(`${UNREADABLE} cannot be decompressed`);
    return text;
  };
  const response = {
    status: BigInt(status),
    headers: Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [name, [value].flat().join(', ')]),
    ),
    get body(): string {
      return wholeBody();
    },
    get json(): unknown {
      return (parsed ??= { json: parseJsonForCel(wholeBody()) }).json ?? null;
    },
  };
  const explain = (error: string, expression: string): string => {
    const notJson = parsed !== undefined && parsed.json === undefined && /\bjson\b/.test(expression);
    if (notJson)
      return `the response body is not JSON (Content-Type: ${redact(response.headers['content-type'] ?? 'none')}), so response.json is null`;
    return isSensitive === true || hidesSuccess === true
      ? withoutBodyValues(error, expression)
      : redact(error);
  };
  return { variables: { response }, redact, explain };
}

const UNREADABLE = 'the response body';
class UnreadableBody extends Error {}

/** An evaluation error can quote any value. It is shown only if it has nothing but types, or a key that the expression names. */
export function withoutBodyValues(error: string, expression: string): string {
  const key = /^No such key: (\w+)$/.exec(error)?.[1];
  const isSafe =
    error.startsWith(UNREADABLE) ||
    error.startsWith('no such overload: ') ||
    (key !== undefined && expression.includes(key));
  return isSafe ? error : 'the cause is not shown, because the response is sensitive';
}

export const retryAfterOf = ({ headers }: HttpResponse): number | undefined =>
  parseRetryAfter(firstHeaderValue(headers['retry-after']), Date.now());

/** Parses `Retry-After`, given as seconds or a date, into milliseconds. */
export function parseRetryAfter(value: string | undefined, now: number): number | undefined {
  if (value === undefined) return undefined;
  if (/^\d{1,9}$/.test(value.trim())) return Number(value) * 1000;
  const date = Date.parse(value);
  return Number.isNaN(date) ? undefined : Math.max(0, date - now);
}
