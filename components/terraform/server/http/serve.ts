/** The HTTP listener: routes each request and writes its response. */
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Logger } from 'pino';
import { DIGEST_HEADER } from '../../../../api/terraform/operation/operation.js';
import { requestUrl, createHttpServer } from '../../../../runtime/http-server.js';
import type { ServerCaller } from '../auth/callers.js';
import type { ServerMetrics } from '../metrics.js';
import { RequestRefused, toErrorResponse, type ErrorResponse } from './refusal.js';
import type { RouteResponse, Route } from './route.js';

export interface RouteServerOptions {
  routes: readonly Route[];
  authenticate: (request: IncomingMessage) => Promise<ServerCaller>;
  /** If unset, the server uses plain HTTP. */
  tls?: { cert: string; key: string };
  /** Formats error responses. The default format is `{error: {reason, message}}`. */
  errors?: (answer: ErrorResponse) => { type: string; body: unknown };
  /** The time limit for receiving a request. The default allows for a 256 MiB state over a slow link. */
  requestMs?: number;
  metrics: ServerMetrics;
  log: Logger;
}

const plainErrors = ({ reason, message }: ErrorResponse): { type: string; body: unknown } => ({
  type: JSON_TYPE,
  body: { error: { reason, message } },
});

const JSON_TYPE = 'application/json';

const REQUEST_MS = 30 * 60_000;
/** Longer than any long poll for an operation. */
const IDLE_MS = 120_000;
/** How long an unread request body is drained, so that the client can read the error response. */
const DRAIN_MS = 5000;

/** Creates a server that is not listening yet. */
export function createRouteServer(options: RouteServerOptions): Server {
  const listener: RequestListener = (request, response) => {
    void serve(request, response, options);
  };
  const { tls, requestMs = REQUEST_MS } = options;
  const server = createHttpServer(listener, { tls, requestTimeout: requestMs });
  server.timeout = IDLE_MS;
  return server;
}

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  { routes, authenticate, errors = plainErrors, metrics, log }: RouteServerOptions,
): Promise<void> {
  const refuse = (answer: ErrorResponse): void => sendError(request, response, answer.status, errors(answer));
  const disconnected = new AbortController();
  response.once('close', () => disconnected.abort());
  const began = performance.now();
  const url = requestUrl(request);
  const route = routes.find(({ method, pattern }) => method === request.method && pattern.test(url.pathname));
  const name = route?.name ?? 'unknown';
  try {
    if (route === undefined) {
      refuse({ status: 404, reason: 'UnknownRequest', message: 'not found', isFault: false });
      return;
    }
    const caller = await authenticate(request);
    const parts = route.pattern.exec(url.pathname)!.slice(1).map(decodePart);
    const answer = await route.handle({
      request,
      parts,
      query: url.searchParams,
      caller,
      signal: disconnected.signal,
    });
    await send(response, answer);
  } catch (error) {
    const answer = toErrorResponse(error);
    if (answer.isFault && !disconnected.signal.aborted)
      log.error({ err: error, route: name }, 'request failed');
    // The response has already started, so abort the connection to show the client that it is incomplete.
    if (response.headersSent) response.destroy();
    else refuse(answer);
  } finally {
    metrics.recordRequest(name, response.statusCode, (performance.now() - began) / 1000);
  }
}

function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw new RequestRefused('BadRequest', 'the path contains invalid percent-encoding');
  }
}

async function send(response: ServerResponse, answer: RouteResponse): Promise<void> {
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
      // Read the first chunk before sending the headers, so that missing or corrupt content yields an error response.
      const chunks = source[Symbol.asyncIterator]();
      const first = await chunks.next();
      response.writeHead(200, {
        'content-type': type,
        'cache-control': 'no-store',
        ...(digest !== undefined && { [DIGEST_HEADER]: digest }),
        ...(bytes !== undefined && { 'content-length': bytes }),
      });
      await pipeline(Readable.from(resumeStream(first, chunks)), response);
    }
  }
}

async function* resumeStream(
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
