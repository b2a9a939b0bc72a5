/** The simulator's HTTP server. docs/dev/oceanbase-simulator.md lists the routes. */
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { z } from 'zod';
import { FAULT_MODES, faultSchema, matchesScope } from './faults.js';
import { serveObserver } from './mysql/observer.js';
import type { SimulatorParts } from './mysql/observer.js';
import { PAGE } from './page.js';

interface Response {
  code?: number;
  body: unknown;
}

/** Creates the server without starting to listen. */
export const createSimulator = (parts: SimulatorParts): Server =>
  createServer({ keepAliveTimeout: 300_000 })
    .on('request', (request, response) => void respond(parts, request, response))
    .on('connect', (request, socket) => openTunnel(parts, request.url ?? '', socket));

/** The target only selects a simulated observer. The simulator never opens a connection to it. */
function openTunnel(parts: SimulatorParts, target: string, socket: Duplex): void {
  const close = (): void => void socket.end(() => socket.destroy());
  socket.on('error', () => socket.destroy());
  const address = /^(.+):2881$/.exec(target)?.[1];
  const pod = address === undefined ? undefined : parts.database.findPod(address);
  socket.write(`HTTP/1.1 ${pod ? '200 Connection Established' : '502 Bad Gateway'}\r\n\r\n`);
  if (address === undefined || pod === undefined) close();
  else serveObserver({ ...parts, address, cluster: pod.cluster }, socket).then(close, close);
}

async function respond(
  parts: SimulatorParts,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (request.url === '/') return void response.writeHead(200, { 'content-type': 'text/html' }).end(PAGE);
  const result = await route(parts, request).catch((error: unknown): Response => ({
    code: 400,
    body: { message: error instanceof z.ZodError ? z.prettifyError(error) : String(error) },
  }));
  response.writeHead(result.code ?? 200, { 'content-type': 'application/json' });
  response.end(JSON.stringify(result.body));
}

async function route(parts: SimulatorParts, request: IncomingMessage): Promise<Response> {
  const { database, faults } = parts;
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost');
  const isRequested = (cluster: string): boolean =>
    matchesScope(cluster, searchParams.get('cluster') ?? undefined);
  // A change to the faults must not affect the jobs that were due before it.
  database.advance();
  switch (`${request.method ?? ''} ${pathname}`) {
    case 'GET /log':
      return { body: database.log.filter(({ cluster }) => isRequested(cluster)) };
    case 'GET /violations':
      return { body: database.violations().filter(({ cluster }) => isRequested(cluster)) };
    case 'GET /clusters':
      return { body: database.clusters().filter(({ id }) => isRequested(id)) };
    case 'GET /faults':
      return { body: faults.list() };
    case 'POST /faults':
      return { body: faults.add(faultSchema.parse(await json(request))) };
    case 'DELETE /faults':
      faults.clear(searchParams.has('id') ? Number(searchParams.get('id')) : undefined);
      return { body: faults.list() };
    case 'GET /readyz':
      return { body: { modes: FAULT_MODES, faults: faults.list() } };
    default:
      return {
        code: 404,
        body: { message: 'not found; the routes are /log, /violations, /clusters and /faults' },
      };
  }
}
