/** The simulator's HTTP server. docs/operator-kit/oceanbase.md lists the routes. */
import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { isReadStatement } from './database.js';
import type { SimulatedDatabase } from './database.js';
import { FAULT_MODES, faultSchema, matchesScope } from './faults.js';
import type { Faults } from './faults.js';
import type { SqlCall } from './model.js';
import { PAGE } from './page.js';

interface Parts {
  database: SimulatedDatabase;
  faults: Faults;
}

/** Undefined means that the connection is closed without a response. */
type Response = { code?: number; body: unknown } | undefined;

const CALL_FAULT_MODES = [
  'dead',
  'slow',
  'error',
  'refuse',
  'lost',
  'late',
  'hold-before',
  'hold-after',
] as const;

const withoutSecrets = (key: string, value: unknown): unknown =>
  key.startsWith('password') ? undefined : value instanceof Map ? Object.fromEntries(value) : value;

/** Creates the server without starting to listen. */
export const createSimulator = (parts: Parts): Server =>
  createServer({ keepAliveTimeout: 300_000 }, (request, response) => {
    if (request.url === '/') return void response.writeHead(200, { 'content-type': 'text/html' }).end(PAGE);
    void route(parts, request)
      .catch((error: unknown): Response => ({
        code: 400,
        body: { message: error instanceof z.ZodError ? z.prettifyError(error) : String(error) },
      }))
      .then((result) => {
        if (result === undefined) response.destroy();
        else
          response
            .writeHead(result.code ?? 200, { 'content-type': 'application/json' })
            .end(JSON.stringify(result.body, withoutSecrets));
      });
  });

async function route(parts: Parts, request: IncomingMessage): Promise<Response> {
  const { database, faults } = parts;
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost');
  const isRequested = (cluster: string): boolean =>
    matchesScope(cluster, searchParams.get('cluster') ?? undefined);
  switch (`${request.method ?? ''} ${pathname}`) {
    case 'POST /sql':
      return runWithFaults(parts, (await json(request)) as SqlCall);
    case 'GET /log':
      return { body: database.log.filter(({ cluster }) => isRequested(cluster)) };
    case 'GET /violations':
      return { body: database.violations.filter(({ cluster }) => isRequested(cluster)) };
    case 'GET /clusters':
      return { body: [...database.clusters.values()].filter(({ id }) => isRequested(id)) };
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
        body: { message: 'not found; the routes are /sql, /log, /violations, /clusters and /faults' },
      };
  }
}

async function runWithFaults({ database, faults }: Parts, call: SqlCall): Promise<Response> {
  const { cluster, statement, args } = call;
  const fault = faults.hit(CALL_FAULT_MODES, {
    cluster,
    statements: isReadStatement(statement) ? [statement] : [statement, 'writes'],
    name: args.name,
  });
  if (fault?.mode === 'dead') return undefined;
  if (fault?.mode === 'error') return { code: 500, body: {} };
  if (fault?.mode === 'refuse')
    return { body: { error: { code: 'Refused', message: `refused by fault ${fault.id}` } } };
  if (fault?.mode === 'late') {
    fault.cleared.then(() => database.run(call)).catch(() => undefined);
    return undefined;
  }
  if (fault?.mode === 'slow') await sleep(fault.ms ?? 1000);
  if (fault?.mode === 'hold-before') await fault.cleared;
  const body = database.run(call);
  if (fault?.mode === 'hold-after') await fault.cleared;
  return fault?.mode === 'lost' ? undefined : { body };
}
