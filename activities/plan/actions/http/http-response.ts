/** Turns the response to an HTTP request into the result of an attempt. */
import { parseJsonForCel } from '../../../../api/core/expressions/cel-json.js';
import { redactSecretFields } from '../../../../api/core/redact.js';
import type { Redactor } from '../../../../api/core/redact.js';
import { withoutControls } from '../../../../api/core/text.js';
import { quoteLiveText } from '../../../../api/plan/quote-live-value.js';
import { withBodyExcerpt } from '../../../../api/plan/snapshot/body-excerpt.js';
import { SECRET_NAME } from '../../../../api/plan/template/secret-names.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { firstHeaderValue, MAX_BODY_BYTES } from '../../../core/http-body.js';
import type { OutboundDeps } from '../../../core/http-exchange.js';
import type { Attempt, AttemptResult, OutputSource } from '../../attempt/handler.js';
import { findAwsError } from './aws-errors.js';
import { sendFollowingRedirects } from './http-send.js';
import type { Answered, HttpResponse, HttpSendPlan, Sender } from './http-send.js';

/** What may be reported of a response. */
export interface Disclosure {
  redact: Redactor;
  /** Nothing of the body is reported. */
  isSensitive?: boolean | undefined;
  /** The size up to which the body is kept whole. */
  bodyBytes?: number | undefined;
}

/** A response as status shows it. */
export interface ResponseReport {
  outputs: ActionOutputs;
  /** The status code and the beginning of the body, such as `200 ("ok")`. */
  answer: string;
}

/** Status codes for transient failures (S3.6). */
export const isRetryableStatus = (status: number): boolean =>
  status === 408 || status === 425 || status === 429 || status >= 500;

/** Sends a request and evaluates the status code of its response. Throws only errors from `beforeEffect`. */
export async function sendWithRedirects(
  plan: HttpSendPlan,
  attempt: Sender & Pick<Attempt, 'bodyBytes'>,
  outgoing: OutboundDeps,
): Promise<AttemptResult> {
  const sent = await sendFollowingRedirects(plan, attempt, outgoing);
  if (sent.kind !== 'answered') return sent;
  const report = reportResponse(sent.response, { redact: plan.redact, bodyBytes: attempt.bodyBytes });
  return evaluateStatus(sent, report, plan.isSuccess);
}

export function reportResponse(
  response: HttpResponse,
  { redact, isSensitive, bodyBytes = 0 }: Disclosure,
): ResponseReport {
  const { status, text, isUndecodable } = response;
  if (isSensitive === true)
    return { outputs: { httpResponse: { statusCode: status } }, answer: String(status) };
  const body = withoutControls(redact(text));
  const whole = { httpResponse: { statusCode: status, body, ...(isUndecodable && { truncated: true }) } };
  const excerpt = withBodyExcerpt(whole);
  const quoted = quoteLiveText(redactSecretFields(excerpt.httpResponse.body, SECRET_NAME));
  // The XML before the code is longer than the quote.
  const code = redact(findAwsError(response)?.code ?? '');
  return {
    outputs: Buffer.byteLength(body) <= bodyBytes ? whole : excerpt,
    answer: `${status}${quoted.includes(code) ? '' : ` ${code}`}${quoted === '' ? '' : ` (${JSON.stringify(quoted)})`}`,
  };
}

export function evaluateStatus(
  sent: Answered,
  { outputs, answer }: ResponseReport,
  isSuccess: HttpSendPlan['isSuccess'],
): AttemptResult {
  const { response, shown, redirected, refusal } = sent;
  if (refusal !== undefined) return { kind: 'failed', ...refusal, outputs, effect: 'Unknown' };
  const message = `${shown} returned ${answer}`;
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
  { redact, isSensitive }: Disclosure,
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
    return isSensitive === true ? withoutBodyValues(error, expression) : redact(error);
  };
  return { variables: { response }, redact, explain };
}

const UNREADABLE = 'the response body';
class UnreadableBody extends Error {}

/** An evaluation error can quote any value. It is shown only if it has nothing but a key that the expression names. */
export function withoutBodyValues(error: string, expression: string): string {
  const key = /^No such key: (\w+)$/.exec(error)?.[1];
  const isSafe = error.startsWith(UNREADABLE) || (key !== undefined && expression.includes(key));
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
