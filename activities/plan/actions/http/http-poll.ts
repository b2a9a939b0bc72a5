/** Repeats a request until its response meets a condition, within one attempt (S8.6, S8.7). */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isMissingFieldError, isNoValueError, quoteCondition } from '../../../../api/core/expressions/cel.js';
import { formatDuration } from '../../../../api/core/duration.js';
import { countOf } from '../../../../api/core/text.js';
import { unproven } from '../../../../api/core/warning.js';
import { pollIntervalOf } from '../../../../api/plan/actions/poll.js';
import type { ActionOutputs, HTTPAction } from '../../../../api/plan/types.js';
import { clampTimerDelay, sleepUnlessAborted } from '../../../../runtime/poll.js';
import { isWorkOfEarlierRelease } from '../../../../workflows/plan/contract.js';
import { withBoundedSignal } from '../../../core/bounded-signal.js';
import type { OutboundDeps } from '../../../core/http-exchange.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isSuccessStatus } from '../../secrets/hide-response.js';
import { createPacedReporter } from '../../attempt/paced-reports.js';
import { evaluateResponseCondition, isReadMethod, rejectResponse } from './http-conditions.js';
import { reportResponse, retryAfterOf, toOutputSource } from './http-response.js';
import type { Disclosure } from './http-response.js';
import { sendFollowingRedirects } from './http-send.js';
import type { Answered, HttpRequest } from './http-send.js';

export interface Poll {
  http: HTTPAction & { until: string };
  request: HttpRequest;
  disclosure: Disclosure;
}

/** A request after which the poll continues. */
interface NotYet {
  kind: 'notYet';
  /** What the server answered, or why it did not. */
  message: string;
  /** Differs between two answers only if a user should hear of the change soon. */
  state: string;
  outputs?: ActionOutputs | undefined;
  afterMs?: number | undefined;
  /** The answer on which both conditions were false. */
  answer?: Answered;
}

/** A server that hangs, as a failing primary does, must not use up the whole timeout. */
export const POLL_REQUEST_TIMEOUT_MS = 30_000;
/** The time for the single request of an attempt that starts after the poll has timed out. */
const LAST_REQUEST_MS = 5000;
/** The poll ends just before its attempt would, so that it can report the last answer. */
const DEADLINE_MARGIN_MS = 100;
const REMEMBER_INTERVAL_MS = 5000;

export async function pollHttp(poll: Poll, attempt: Attempt, outgoing: OutboundDeps): Promise<AttemptResult> {
  const { signal } = attempt;
  const intervalMs = pollIntervalOf(poll.http);
  const end = endOf(poll, attempt);
  const counter = createRequestCounter(attempt);
  const report = createPacedReporter(attempt);
  const waitingFor = quoteCondition(poll.http.until);
  let last: NotYet | undefined;
  for (let start = Date.now(); start < end && !signal.aborted; start = Date.now()) {
    const send = (bounded: AbortSignal): Promise<Ended | NotYet> => {
      counter.add();
      return pollOnce(poll, { ...attempt, signal: bounded }, outgoing, last);
    };
    const leftMs = end - start;
    const mayBeLast = isReadMethod(poll.request.method) && leftMs <= POLL_REQUEST_TIMEOUT_MS;
    const result = await withBoundedSignal(signal, Math.min(POLL_REQUEST_TIMEOUT_MS, leftMs), (bounded) =>
      mayBeLast
        ? sendHedged(send, { afterMs: Math.max(intervalMs, leftMs / 2), intervalMs }, bounded)
        : send(bounded),
    );
    if (result.kind === 'succeeded')
      return { ...result, message: `${result.message} after ${counter.text()}` };
    if (result.kind === 'failed')
      return isReadMethod(poll.request.method) || last === undefined
        ? result
        : { ...result, effect: 'Unknown' };
    // A request that the end of the poll cut short says less than the answer before it.
    if (last === undefined || Date.now() < end) last = result;
    report(
      last.state,
      `waiting for ${waitingFor}; ${counter.text()} by ${new Date().toISOString()}, the last: ${describeLast(last)}`,
    );
    if (isOverdue(attempt)) break;
    const next = Math.max(start + intervalMs, limitRetryAfter(last, end, attempt));
    await sleepUnlessAborted(Math.min(next, end) - Date.now(), signal);
    if (next >= end) break;
  }
  const effect = isReadMethod(poll.request.method) ? 'None' : 'Unknown';
  const outputs = last?.outputs === undefined ? {} : { outputs: last.outputs };
  if (signal.aborted && signal.reason !== 'timeout') return { kind: 'interrupted', effect, ...outputs };
  const message = `${waitingFor} did not hold within ${formatDuration(attempt.task.timeoutMs)}; ${counter.text()}${last === undefined ? '' : `, the last: ${describeLast(last)}`}`;
  return { kind: 'failed', reason: 'Timeout', message, effect, ...outputs };
}

const describeLast = ({ message, afterMs = 0 }: NotYet): string =>
  afterMs === 0 ? message : `${message}, with Retry-After ${formatDuration(afterMs)}`;

/** Returns when the server may be asked again. If that is too late, it is asked once more shortly before the end. */
function limitRetryAfter({ afterMs = 0 }: NotYet, end: number, { task }: Attempt): number {
  const marginMs = Math.min(LAST_REQUEST_MS, task.timeoutMs / 4);
  const [now, lastChance] = [Date.now(), end - marginMs];
  return now + afterMs >= end && now < lastChance - DEADLINE_MARGIN_MS ? lastChance : now + afterMs;
}

/** Sends further requests if the first hangs. The first stays open, because the server may only be slow. */
async function sendHedged(
  send: (signal: AbortSignal) => Promise<Ended | NotYet>,
  { afterMs, intervalMs }: { afterMs: number; intervalMs: number },
  signal: AbortSignal,
): Promise<Ended | NotYet> {
  const both = new AbortController();
  const abort = (): void => both.abort('ended');
  signal.addEventListener('abort', abort, { once: true });
  const first = send(both.signal);
  const pause = (ms: number): Promise<boolean> =>
    sleep(clampTimerDelay(ms), true, { signal: both.signal }).catch(() => false);
  async function sendOthers(): Promise<Ended | NotYet> {
    for (let ms = afterMs; await pause(ms);) {
      const result = await send(both.signal);
      if (result.kind === 'succeeded') return result;
      // The server may reject a request only because the first is still open.
      if (result.kind === 'failed') break;
      ms = Math.max(intervalMs, result.afterMs ?? 0);
    }
    return first;
  }
  try {
    return await Promise.race([first, sendOthers()]);
  } finally {
    abort();
  }
}

/** Whether the timeout passed before this attempt started. */
const isOverdue = ({ task, elapsedMs = 0 }: Attempt): boolean => elapsedMs >= task.timeoutMs;

/** The timeout covers all attempts. A read gets one more request, because it may have come true during an outage. */
function endOf({ request }: Poll, { task, deadline, elapsedMs = 0 }: Attempt): number {
  const left = task.timeoutMs - elapsedMs;
  const allowed = left <= 0 && isReadMethod(request.method) ? LAST_REQUEST_MS : left;
  return Math.min(Date.now() + allowed, deadline) - DEADLINE_MARGIN_MS;
}

/** Counts requests across attempts. The count is saved only now and then, so after a crash it is a lower bound. */
function createRequestCounter(attempt: Attempt): { add: () => void; text: () => string } {
  let count = Number(attempt.remembered?.requests ?? 0);
  let savedAt = Date.now();
  return {
    add() {
      count += 1;
      if (Date.now() - savedAt < REMEMBER_INTERVAL_MS) return;
      savedAt = Date.now();
      attempt.remember({ requests: count });
    },
    text: () => `${(attempt.elapsedMs ?? 0) > 0 ? 'at least ' : ''}${countOf(count, 'request')}`,
  };
}

type Ended = Extract<AttemptResult, { kind: 'succeeded' | 'failed' }>;

async function pollOnce(
  poll: Poll,
  attempt: Attempt,
  outgoing: OutboundDeps,
  last?: NotYet,
): Promise<Ended | NotYet> {
  const plan = { request: withOwnKey(poll.request), redact: poll.disclosure.redact, isSuccess: () => false };
  const sent = await sendFollowingRedirects(plan, attempt, outgoing);
  if (sent.kind === 'answered')
    return last?.answer !== undefined && isSameAnswer(poll, last.answer, sent)
      ? { ...last, afterMs: retryAfterOf(sent.response) }
      : evaluateAnswer(poll, sent, attempt);
  if (sent.kind === 'failed' && sent.mayRecover !== true) return sent;
  const { message = 'there was no response' } = sent;
  return {
    kind: 'notYet',
    message,
    state: message,
    afterMs: sent.kind === 'retry' ? sent.afterMs : undefined,
  };
}

/** Any other use of `response` may read its headers. */
const MAY_READ_HEADERS = /response(?!\.(?:status|json|body)\b)/;

/** Whether the conditions cannot tell two answers apart. Evaluating them costs more than the request. */
function isSameAnswer({ http }: Poll, a: Answered, b: Answered): boolean {
  const readsHeaders = MAY_READ_HEADERS.test(`${http.until} ${http.failWhen ?? ''}`);
  const [first, second] = [a, b].map(({ response, ...rest }) => ({
    ...rest,
    response: { ...response, headers: readsHeaders ? response.headers : undefined },
  }));
  return isDeepStrictEqual(first, second);
}

const READS_STATUS = /\bresponse\s*(\.\s*status\b|\[\s*['"]status['"])/;

function evaluateAnswer(
  { http, request, disclosure }: Poll,
  sent: Answered,
  attempt: Attempt,
): Ended | NotYet {
  const { response, shown, refusal } = sent;
  const source = toOutputSource(response, disclosure);
  const report = reportResponse(response, disclosure);
  const { outputs } = report;
  const { failWhen, until } = http;
  const guard = failWhen === undefined ? undefined : evaluateResponseCondition(failWhen, source, attempt);
  if (failWhen !== undefined && guard?.holds === true)
    return rejectResponse(sent, report, { method: request.method, field: 'failWhen', text: failWhen });
  const { holds, error } = evaluateResponseCondition(until, source, attempt);
  const isErrorStatus = !isSuccessStatus(response.status);
  // An error page can meet a condition such as `!has(response.json.pending)`.
  const isUnasked = isErrorStatus && !READS_STATUS.test(until);
  const message = `${shown} returned ${isErrorStatus && (!holds || isUnasked) ? report.answer : report.successAnswer}`;
  // A field that reports an error is usually absent from a good response, but it may also be misspelled.
  const note = guard?.error === undefined ? '' : ` (http.failWhen could not be evaluated: ${guard.error})`;
  // The error that is shown may lack its cause, which must not change the result.
  const { error: cause } =
    failWhen === undefined || guard?.error === undefined
      ? {}
      : evaluateResponseCondition(failWhen, toOutputSource(response, { redact: disclosure.redact }), attempt);
  const isUnproven = cause !== undefined && !isMissingFieldError(cause);
  const isUnguarded = cause !== undefined && !isNoValueError(cause);
  if (holds && (!(isUnasked || isUnguarded) || isWorkOfEarlierRelease(attempt.task.run)))
    return {
      kind: 'succeeded',
      outputs,
      message: message + note,
      source,
      ...(isUnproven && { isUnproven: unproven('NoEvidence.failWhen') }),
    };
  // A service that is not ready may redirect to a maintenance page.
  const objection = isUnasked ? ' (that status counts only if http.until tests response.status)' : note;
  const why = refusal?.message ?? message + (holds ? objection : error === undefined ? '' : ` (${error})`);
  return {
    kind: 'notYet',
    message: why,
    state: `${response.status} ${error}`,
    outputs,
    afterMs: retryAfterOf(response),
    // An error may be a timeout, which need not recur.
    ...(error === undefined && guard?.error === undefined && { answer: sent }),
  };
}

/** A server that honors the key would otherwise repeat its first response for ever. */
function withOwnKey(request: HttpRequest): HttpRequest {
  if (request.ownHeaders.has('idempotency-key')) return request;
  const key = `${request.headers.get('idempotency-key')}/${randomUUID()}`;
  return { ...request, headers: new Map(request.headers).set('idempotency-key', key) };
}
