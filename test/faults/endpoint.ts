/**
 * The target of HTTP actions, outside the system under test. It applies one effect per idempotency key and records
 * every request, so that duplicates are detected. It also simulates a load balancer that returns 503 once after each
 * unanswered request. Drover must not treat that 503 as a response from the endpoint itself.
 */
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { findScenarioId } from './boundaries.js';
import type { BoundaryInterceptor } from './boundaries.js';

/** A header whose value is echoed in every response. */
export const ECHOED_HEADER = 'x-token';

export interface EffectEndpoint {
  url: string;
  /** The distinct idempotency keys that a path received, in order of arrival. */
  keys(path: string): string[];
  /** The number of requests that a path received. */
  hits(path: string): number;
  /** The paths of a scenario that received requests. */
  paths(scenario: string): string[];
  close(): Promise<void>;
}

/** Starts the endpoint. `?delay=500` delays the response, and `?status=400` sets its status. */
export async function startEffectEndpoint(intercept: BoundaryInterceptor): Promise<EffectEndpoint> {
  const requests: { path: string; key: string }[] = [];
  /** Paths whose last request arrived but got no response. */
  const unanswered = new Set<string>();

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', 'http://endpoint');
    for await (const chunk of request) void chunk;
    const key = String(request.headers['idempotency-key'] ?? 'none');
    const scenario = findScenarioId(url.pathname);
    const pass = async (side: 'before' | 'after'): Promise<boolean> => {
      if (scenario === undefined) return true;
      const decision = await intercept({
        boundary: 'effect-http',
        side,
        scenario,
        source: 'worker',
        description: `${request.method ?? ''} ${url.pathname}`,
      });
      switch (decision.kind) {
        case 'pass':
          return !response.destroyed;
        case 'cut':
          response.destroy();
          return false;
        case 'half-close':
          response.socket?.end();
          return false;
        case 'answer':
          response.writeHead(decision.status).end();
          return false;
      }
    };
    if (!(await pass('before'))) return;
    if (unanswered.delete(url.pathname)) {
      response.writeHead(503).end('no backend');
      return;
    }
    requests.push({ path: url.pathname, key });
    unanswered.add(url.pathname);
    response.once('finish', () => unanswered.delete(url.pathname));
    await new Promise((resolve) => setTimeout(resolve, Number(url.searchParams.get('delay') ?? 0)));
    if (!(await pass('after'))) return;
    response.writeHead(Number(url.searchParams.get('status') ?? 200), { 'content-type': 'text/plain' });
    response.end(`ok ${String(request.headers[ECHOED_HEADER] ?? '')}`);
  }

  const server = createServer((request, response) => {
    handle(request, response).catch(() => response.destroy());
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const requestsTo = (path: string) => requests.filter((request) => request.path === path);
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    keys: (path) => [...new Set(requestsTo(path).map(({ key }) => key))],
    hits: (path) => requestsTo(path).length,
    paths: (scenario) => [
      ...new Set(requests.map(({ path }) => path).filter((path) => findScenarioId(path) === scenario)),
    ],
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => {
          resolve();
        });
      }),
  };
}
