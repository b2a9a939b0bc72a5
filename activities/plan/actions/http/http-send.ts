/** Sends one HTTP request of an action: checks it against the policies, authorizes it and follows its redirects. */
import type { Redactor } from '../../../../api/core/redact.js';
import { cutText } from '../../../../api/core/text.js';
import type { Policy } from '../../../../api/plan/policy.js';
import { withoutUserInfo } from '../../../../api/plan/template/render.js';
import { portOf } from '../../../core/addresses.js';
import type { EgressPolicy } from '../../../core/egress.js';
import { firstHeaderValue } from '../../../core/http-body.js';
import { sendHttpRequest } from '../../../core/http-exchange.js';
import type { HttpExchange, OutboundDeps, OutgoingRequest } from '../../../core/http-exchange.js';
import type { CallEnd } from '../../attempt/contact.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';

type Failed = Extract<AttemptResult, { kind: 'failed' }>;
export type HttpResponse = Extract<HttpExchange, { kind: 'answered' }>;

/** The result of a request that got no usable response. */
export type Unanswered = Extract<AttemptResult, { kind: 'failed' | 'retry' | 'interrupted' }> & {
  /** The server's certificate or protocol was wrong, which may change while a failover is under way. */
  mayRecover?: true;
};

export interface HttpRequest extends OutgoingRequest {
  /** Lowercase names of the headers set by the action. They must never be sent to another origin. */
  ownHeaders: ReadonlySet<string>;
  auth?: Authorizer | undefined;
  /** For a Service: opens the connection of one request. It checks the policies itself. */
  openTunnel?:
    | ((signal: AbortSignal) => Promise<NonNullable<OutgoingRequest['tunnel']> | Unanswered>)
    | undefined;
}

/** Adds credentials to each request, including those that follow a redirect. */
export interface Authorizer {
  /** Returns the headers to add. */
  authorize(
    request: OutgoingRequest,
    signal: AbortSignal,
  ): Promise<{ headers: Record<string, string> } | Unanswered>;
  /** Discards credentials that the server has rejected. Absent if new ones would be the same. */
  discard?(): void;
}

/** A request, and how to interpret its response. */
export interface HttpSendPlan {
  request: HttpRequest;
  /** Removes secrets from anything that is reported. */
  redact: Redactor;
  isSuccess: (status: number) => boolean;
}

/** The last response to a request. */
export interface Answered {
  kind: 'answered';
  response: HttpResponse;
  /** The request as it appears in messages. */
  shown: string;
  /** Whether an earlier request, which was redirected, may have had an effect. */
  redirected: boolean;
  /** Set if the response is a redirect that was not followed. */
  refusal?: { reason: string; message: string };
}

export type Sender = Pick<Attempt, 'beforeEffect' | 'beginCall' | 'policy' | 'signal'>;

export const MAX_REDIRECTS = 5;
const SHOWN_URL_CHARACTERS = 200;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);

/** Sends a request and follows redirects, checking each against the policies. Throws only errors from `beforeEffect`. */
export async function sendFollowingRedirects(
  { request: first, redact, isSuccess }: HttpSendPlan,
  sender: Sender,
  outgoing: OutboundDeps,
): Promise<Answered | Unanswered> {
  let request = first;
  for (let redirects = 0; ; redirects += 1) {
    const shown = describeRequest(request, redact);
    const redirected = redirects > 0;
    const refused = checkRequestAllowed({ request, redact }, sender.policy, outgoing.egress);
    const sent = refused ?? (await sendAuthorized({ request, redact }, sender, outgoing));
    if (!('exchange' in sent)) return redirected ? { ...sent, effect: 'Unknown' } : sent;
    const { exchange: response } = sent;
    if (response.kind !== 'answered') return toFailureResult(response, shown, redact, redirected);

    const answered: Answered = { kind: 'answered', response, shown, redirected };
    const location = firstHeaderValue(response.headers.location);
    if (!REDIRECTS.has(response.status) || isSuccess(response.status) || location === undefined)
      return answered;
    if (redirects === MAX_REDIRECTS) {
      const message = `${shown} was redirected more than ${MAX_REDIRECTS} times`;
      return { ...answered, refusal: { reason: 'TooManyRedirects', message } };
    }
    const next = followRedirect(request, response.status, location);
    if ('reason' in next) {
      const message = `${shown} returned ${response.status}, but the redirect was not followed: ${redact(next.why)}`;
      return { ...answered, refusal: { reason: next.reason, message } };
    }
    request = next;
  }
}

/** A 401 may only mean that a cached token was revoked, so the request is repeated once with a new one. */
async function sendAuthorized(
  { request, redact }: Pick<HttpSendPlan, 'request' | 'redact'>,
  sender: Sender,
  outgoing: OutboundDeps,
  mayRepeat = true,
): Promise<{ exchange: HttpExchange } | Unanswered> {
  const { auth } = request;
  const marked = {
    ...request,
    headers: new Map([...request.headers, ...Object.entries(sender.policy.headers ?? {})]),
  };
  const granted = (await auth?.authorize(marked, sender.signal)) ?? { headers: {} };
  if ('kind' in granted) return granted;
  const tunnel = await request.openTunnel?.(sender.signal);
  if (tunnel !== undefined && 'kind' in tunnel) return tunnel;
  const headers = new Map([...marked.headers, ...Object.entries(granted.headers)]);
  const exchange = await sendTracked({ request: { ...request, headers, tunnel }, redact }, sender, outgoing);
  const isRejected = exchange.kind === 'answered' && exchange.status === 401;
  if (!isRejected || !mayRepeat || auth?.discard === undefined) return { exchange };
  auth.discard();
  return sendAuthorized({ request, redact }, sender, outgoing, false);
}

async function sendTracked(
  { request, redact }: Pick<HttpSendPlan, 'request' | 'redact'>,
  sender: Sender,
  outgoing: OutboundDeps,
): Promise<HttpExchange> {
  try {
    sender.beforeEffect();
    // The client of a tunnel tracks its cluster instead.
    const endCall = request.tunnel
      ? undefined
      : sender.beginCall?.({ kind: 'Host', name: redact(request.url.host) });
    const exchange = await sendHttpRequest(request, outgoing, sender.signal);
    endCall?.(toCallEnd(exchange, redact));
    return exchange;
  } finally {
    request.tunnel?.destroy();
  }
}

function toCallEnd(exchange: HttpExchange, redact: Redactor): CallEnd {
  if (exchange.kind === 'aborted') return { kind: 'abandoned' };
  return exchange.kind === 'broken' &&
    (exchange.reason === 'Unreachable' || exchange.reason === 'ConnectionLost')
    ? { kind: 'failed', cause: redact(exchange.detail) }
    : { kind: 'answered' };
}

/** Returns a failure if the request is not allowed, as far as that is known before DNS resolution. */
export function checkRequestAllowed(
  { request, redact }: Pick<HttpSendPlan, 'request' | 'redact'>,
  policy: Policy,
  egress: EgressPolicy,
): Failed | undefined {
  if (request.openTunnel !== undefined) return undefined;
  const shown = describeRequest(request, redact);
  const refused = egress.refuse(request.url);
  if (refused !== undefined) return egressFailure(shown, redact(refused), false);
  const forbidden = policy.refuseHost(request.url.hostname, portOf(request.url));
  if (forbidden === undefined) return undefined;
  const message = `${shown} is not allowed: ${redact(forbidden)}`;
  return refuseAction('PolicyRefused', message);
}

function egressFailure(shown: string, why: string, redirected: boolean): Failed {
  return {
    kind: 'failed',
    reason: 'EgressRefused',
    message: `${shown} is not allowed: ${why}`,
    effect: redirected ? 'Unknown' : 'None',
  };
}

function toFailureResult(
  response: Exclude<HttpExchange, HttpResponse>,
  shown: string,
  redact: Redactor,
  redirected: boolean,
): Unanswered {
  const unclear = response.sent || redirected;
  const effect = unclear ? 'Unknown' : 'None';
  const outputs =
    response.status === undefined ? {} : { outputs: { httpResponse: { statusCode: response.status } } };
  if (response.kind === 'aborted') {
    const message =
      response.status === undefined ? `${shown} has not responded` : `${shown} has not finished responding`;
    return { kind: 'interrupted', effect, message, ...outputs };
  }
  const detail = redact(response.detail);
  switch (response.reason) {
    case 'EgressRefused':
      return egressFailure(shown, detail, redirected);
    case 'InvalidRequest':
      return {
        kind: 'failed',
        reason: response.reason,
        message: `${shown} cannot be sent: ${detail}`,
        effect,
      };
    case 'InvalidResponse':
      return {
        kind: 'failed',
        reason: response.reason,
        message: `${shown} got an invalid HTTP response: ${detail}`,
        effect,
        mayRecover: true,
        ...outputs,
      };
    case 'TLSError':
      return {
        kind: 'failed',
        reason: response.reason,
        message: `${shown}: ${detail}`,
        effect,
        ...(response.rejectsClient !== true && { mayRecover: true }),
      };
    case 'Unreachable':
      return {
        kind: 'retry',
        reason: response.reason,
        message: `${shown} cannot be reached: ${detail}`,
        round: unclear ? 'Unclear' : 'Refused',
      };
    case 'ConnectionLost':
      return {
        kind: 'retry',
        reason: response.reason,
        message: `${shown}: the connection was lost before the response was complete: ${detail}`,
        round: 'Unclear',
        ...outputs,
      };
  }
}

interface NotFollowed {
  reason: 'EgressRefused' | 'RedirectRefused';
  why: string;
}

/** Builds the request for a redirect, or returns why it is not followed (S3.20, S3.21). */
function followRedirect(request: HttpRequest, status: number, location: string): HttpRequest | NotFollowed {
  let url: URL;
  try {
    url = new URL(location, request.url);
  } catch {
    const quoted = JSON.stringify(withoutUserInfo(location).slice(0, SHOWN_URL_CHARACTERS));
    return { reason: 'RedirectRefused', why: `its Location ${quoted} is not a URL` };
  }
  url.hash = '';
  if (url.username !== '' || url.password !== '') {
    return {
      reason: 'RedirectRefused',
      why: `its Location at ${url.host} contains a user name or password`,
    };
  }
  const to = cutText(url.href, SHOWN_URL_CHARACTERS, '…');
  if (request.url.protocol === 'https:' && url.protocol === 'http:') {
    return { reason: 'EgressRefused', why: `${url.origin} is not encrypted, but the original request was` };
  }
  // Browsers and most clients would switch to GET here, so the original request would never be executed.
  const { method } = request;
  const asGet = status === 303 ? method !== 'HEAD' && method !== 'GET' : status < 303 && method === 'POST';
  if (asGet) {
    return {
      reason: 'RedirectRefused',
      why: `following it would send GET ${to} instead of ${method}, so the request would not be executed; use the final URL, or list ${status} in successCodes`,
    };
  }
  if (url.origin === request.url.origin) return { ...request, url };
  if (request.openTunnel !== undefined)
    return {
      reason: 'RedirectRefused',
      why: `${to} is outside the Service; call the Service of that server, or list ${status} in successCodes`,
    };
  const carried = [
    ...(request.body === undefined ? [] : ['its body']),
    ...[...request.ownHeaders].map((name) => `header ${name}`),
    ...(request.auth === undefined ? [] : ['the credentials of http.auth']),
    ...(request.tls?.cert === undefined ? [] : ['the client certificate']),
  ];
  if (carried.length > 0) {
    return {
      reason: 'RedirectRefused',
      why: `${to} is a different origin and would receive ${carried.join(', ')}; use that URL in the action, or list ${status} in successCodes`,
    };
  }
  // The expected server name applies only to the original host.
  return { ...request, url, tls: request.tls?.ca === undefined ? undefined : { ca: request.tls.ca } };
}

/** Formats a request for messages, always without a user name or password. */
function describeRequest(request: HttpRequest, redact: Redactor): string {
  const bare = new URL(request.url);
  bare.username = '';
  bare.password = '';
  const url = redact(bare.href);
  return `${request.method} ${url.length <= SHOWN_URL_CHARACTERS ? url : `${url.slice(0, SHOWN_URL_CHARACTERS)}…`}`;
}
