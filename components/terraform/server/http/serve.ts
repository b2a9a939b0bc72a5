/** The listener: finds the route of a request, and writes its answer. */
import { createServer as createHttpServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Logger } from 'pino';
import { DIGEST_HEADER } from '../../../../api/terraform/operation.js';
import type { Caller } from '../auth/callers.js';
import type { ServerMetrics } from '../metrics.js';
import { Refusal, answerOf, type ErrorAnswer } from './refusal.js';
import type { Answer, Route } from './route.js';
import { requestUrl } from '../../../../runtime/request-url.js';

/** What is served, and how. */
export interface ServeOptions {
  routes: readonly Route[];
  callerOf: (request: IncomingMessage) => Promise<Caller>;
  /** Absent: in the clear. */
  tls?: { cert: string; key: string };
  /** How errors are written (default: as `{error: {reason, message}}`). */
  errors?: (answer: ErrorAnswer) => { type: string; body: unknown };
  /** Longest time that a request may take to come in (default: for a state of 256 MiB over a slow line). */
  requestMs?: number;
  metrics: ServerMetrics;
  log: Logger;
}

const plainErrors = ({ reason, message }: ErrorAnswer): { type: string; body: unknown } => ({
  type: JSON_TYPE,
  body: { error: { reason, message } },
});

const JSON_TYPE = 'application/json';

const REQUEST_MS = 30 * 60_000;
const HEADERS_MS = 10_000;
/** Longer than any wait for an operation. */
const IDLE_MS = 120_000;
/** A body that nobody reads is let in for this long, so that the client can read why. */
const DRAIN_MS = 5000;

/** A server that does not listen yet. */
export function createRouteServer(options: ServeOptions): Server {
  const listener: RequestListener = (request, response) => {
    void serve(request, response, options);
  };
  const { tls, requestMs = REQUEST_MS } = options;
  const times = { requestTimeout: requestMs, headersTimeout: HEADERS_MS };
  const server =
    tls === undefined
      ? createHttpServer(times, listener)
      : createTlsServer({ ...times, ...tls, minVersion: 'TLSv1.2' }, listener);
  server.timeout = IDLE_MS;
  return server;
}

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  { routes, callerOf, errors = plainErrors, metrics, log }: ServeOptions,
): Promise<void> {
  const refuse = (answer: ErrorAnswer): void => sendError(request, response, answer.status, errors(answer));
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  const began = performance.now();
  const url = requestUrl(request);
  const route = routes.find(({ method, pattern }) => method === request.method && pattern.test(url.pathname));
  const name = route?.name ?? 'unknown';
  try {
    if (route === undefined) {
      refuse({ status: 404, reason: 'UnknownRequest', message: 'there is nothing here', isFault: false });
      return;
    }
    const caller = await callerOf(request);
    const parts = route.pattern.exec(url.pathname)!.slice(1).map(decodePart);
    const answer = await route.handle({
      request,
      parts,
      query: url.searchParams,
      caller,
      signal: gone.signal,
    });
    await send(response, answer);
  } catch (error) {
    const answer = answerOf(error);
    if (answer.isFault && !gone.signal.aborted)
      log.error({ err: error, route: name }, 'a request cannot be carried out');
    // What has begun to be sent cannot be taken back: the client sees that it breaks off.
    if (response.headersSent) response.destroy();
    else refuse(answer);
  } finally {
    metrics.answered(name, response.statusCode, (performance.now() - began) / 1000);
  }
}

function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw new Refusal('BadRequest', 'the path has a % that does not encode UTF-8');
  }
}

async function send(response: ServerResponse, answer: Answer): Promise<void> {
  switch (answer.kind) {
    case 'nothing':
      response.writeHead(204).end();
      return;
    case 'empty':
      response.writeHead(200, { 'content-length': 0 }).end();
      return;
    case 'json':
      sendJson(response, answer.status ?? 200, answer.body);
      return;
    case 'bytes': {
      const { source, digest, bytes, type = 'application/octet-stream' } = answer;
      // The first bytes are read before the head is sent: what is not there or damaged is an error, not a body.
      const chunks = source[Symbol.asyncIterator]();
      const first = await chunks.next();
      response.writeHead(200, {
        'content-type': type,
        'cache-control': 'no-store',
        ...(digest !== undefined && { [DIGEST_HEADER]: digest }),
        ...(bytes !== undefined && { 'content-length': bytes }),
      });
      await pipeline(Readable.from(resumed(first, chunks)), response);
    }
  }
}

async function* resumed(
  first: IteratorResult<Uint8Array>,
  chunks: AsyncIterator<Uint8Array>,
): AsyncIterable<Uint8Array> {
  try {
    for (let next = first; next.done !== true; next = await chunks.next()) yield next.value;
  } finally {
    await chunks.return?.();
  }
}

function sendJson(response: ServerResponse, status: number, body: unknown, type = JSON_TYPE): void {
  const text = JSON.stringify(body);
  response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(text) }).end(text);
}

function sendError(
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  { type, body }: { type: string; body: unknown },
): void {
  if (response.destroyed) return;
  if (!request.complete) {
    response.setHeader('connection', 'close');
    request.resume();
    setTimeout(() => request.destroy(), DRAIN_MS).unref();
  }
  sendJson(response, status, body, type);
}
