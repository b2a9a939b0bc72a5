/**
 * A small traffic manager for the examples and tests. It has weighted sites, a maintenance switch, and a ledger of
 * every effect by `Idempotency-Key`. All state is in memory, and it listens only on loopback.
 *
 * It stands in for the global load balancer or DNS service of a real installation and gives the same guarantee: a
 * request that is resent with the same key takes effect once and receives the first response.
 */
import { realpathSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { badRequest, ok } from './response.js';
import type { JsonResponse } from './response.js';
import { createLedger } from './ledger.js';
import type { Effects, Ledger } from './ledger.js';
import { createTraffic } from './traffic.js';
import type { Traffic, TrafficState } from './traffic.js';
import { createFaultInjector, parseMilliseconds } from './faults.js';

export type { LedgerEffect, Effects } from './ledger.js';
export type { TrafficState } from './traffic.js';

export interface TrafficManagerOptions {
  /** Port on 127.0.0.1; 0 (default) chooses a free one. */
  port?: number;
  /** Sites and their weights, 0 to 100. Default: site-a 100, site-b 0. */
  sites?: Record<string, number>;
  /** How long the sessions of a site stay open after its weight went to 0, in milliseconds (default 1500). */
  drainMs?: number;
  /** Called with one line per request. */
  log?: (line: string) => void;
}

/** A running traffic manager. */
export interface TrafficManager {
  url: string;
  port: number;
  state(): TrafficState;
  effects(): Effects;
  /** Stops listening and aborts open requests. */
  close(): Promise<void>;
}

/** Computes the response to a request. `drop` closes the connection. Rejects if the client disconnects. */
type Responder = (
  request: IncomingMessage,
  url: URL,
  disconnected: AbortSignal,
) => Promise<JsonResponse | 'drop'>;

const MAX_BODY_BYTES = 64 * 1024;

/** Starts a traffic manager. @throws Error when the port is taken. */
export async function startTrafficManager(options: TrafficManagerOptions = {}): Promise<TrafficManager> {
  const { sites = { 'site-a': 100, 'site-b': 0 }, drainMs = 1500, log = () => undefined } = options;
  const traffic = createTraffic(sites, drainMs);
  const ledger = createLedger();
  const answer = createResponder(traffic, ledger);
  const server = createServer((request, response) => {
    handle(request, response, { answer, log }).catch((error: unknown) => {
      log(`${request.method} ${request.url}: ${String(error)}`);
      response.destroy();
    });
  });
  const port = await listen(server, options.port ?? 0);
  return {
    url: `http://127.0.0.1:${port}`,
    port,
    state: () => traffic.state(),
    effects: () => ledger.effects(),
    close: () =>
      new Promise((resolve, reject) => {
        server.close((error) => (error === undefined ? resolve() : reject(error)));
        server.closeAllConnections();
      }),
  };
}

function createResponder(traffic: Traffic, ledger: Ledger): Responder {
  const getFaults = createFaultInjector();

  function read(path: string): JsonResponse {
    switch (path) {
      case '/healthz':
        return ok({ ok: true });
      case '/state':
        return ok(traffic.state());
      case '/effects':
        return ok(ledger.effects());
      default:
        return traffic.read(path);
    }
  }

  /** Returns the function that executes a request, or an error response if the request is invalid. */
  function parseRequest(
    request: IncomingMessage,
    path: string,
    text: string,
  ): (() => JsonResponse) | JsonResponse {
    const { method = 'GET' } = request;
    if (method === 'GET' || method === 'HEAD') return () => read(path);
    if (method !== 'PUT' && method !== 'POST') {
      return { status: 405, body: { error: `${method} is not allowed; use GET, PUT or POST` } };
    }
    const body = parseJson(text);
    if (body === undefined) return badRequest('the body must be JSON');
    const change = { key: keyOf(request), method, path, body };
    return () => ledger.once(change, () => traffic.write(path, body));
  }

  return async (request, url, disconnected) => {
    const text = await readBody(request);
    if (text === undefined)
      return { status: 413, body: { error: `the body must not exceed ${MAX_BODY_BYTES} bytes` } };
    const faults = getFaults(request.method ?? 'GET', url);
    await faults.delay(disconnected);
    if (faults.before !== undefined) return faults.before;
    const work = parseRequest(request, url.pathname, text);
    if (typeof work !== 'function') return work;
    const answer = work();
    await faults.hold(disconnected);
    return faults.after ?? answer;
  };
}

async function handle(
  request: IncomingMessage,
  response: ServerResponse,
  { answer, log }: { answer: Responder; log: (line: string) => void },
): Promise<void> {
  const url = new URL(request.url ?? '/', 'http://127.0.0.1');
  const disconnected = new AbortController();
  response.once('close', () => disconnected.abort());
  const key = keyOf(request);
  const line = (outcome: string): void =>
    log(`${request.method} ${url.pathname}${url.search} ${outcome}${key === undefined ? '' : ` key=${key}`}`);
  try {
    const result = await answer(request, url, disconnected.signal);
    if (result === 'drop') {
      line('dropped');
      request.socket.destroy();
      return;
    }
    line(String(result.status));
    response.writeHead(result.status, { 'content-type': 'application/json', ...result.headers });
    response.end(`${JSON.stringify(result.body)}\n`);
  } catch (error) {
    if (disconnected.signal.aborted) return line('client disconnected');
    throw error;
  }
}

async function listen(server: Server, port: number): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', resolve);
  });
  return (server.address() as AddressInfo).port;
}

/** Returns the request's idempotency key, or undefined if it is missing or empty. */
function keyOf(request: IncomingMessage): string | undefined {
  const key = request.headers['idempotency-key'];
  return typeof key === 'string' && key !== '' ? key : undefined;
}

async function readBody(request: IncomingMessage): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request) {
    size += (chunk as Buffer).length;
    if (size > MAX_BODY_BYTES) return undefined;
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks).toString('utf8');
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

// Compare real paths, because the script may be started through a symlink.
if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(realpathSync(process.argv[1])).href) {
  const { values } = parseArgs({
    options: { port: { type: 'string', default: '8088' }, drain: { type: 'string', default: '1500ms' } },
  });
  const manager = await startTrafficManager({
    port: Number(values.port),
    drainMs: parseMilliseconds(values.drain),
    log: (line) => console.log(`${new Date().toISOString()} ${line}`),
  });
  console.log(`traffic manager on ${manager.url} (GET /state, GET /effects)`);
  for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => void manager.close());
}
