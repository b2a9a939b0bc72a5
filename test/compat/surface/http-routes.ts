import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { pino } from 'pino';
import { WEBHOOK_PATHS } from '../../../crd-bridge/webhook/configuration.js';
import { createCompressionCodec } from '../../../runtime/compression.js';
import { createCodecEndpoint } from '../../../runtime/encryption/codec-endpoint.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { serveProfiles } from '../../../runtime/profiles/profile-server.js';
import type { ServerContext } from '../../../components/terraform/server/context.js';
import type { Route } from '../../../components/terraform/server/http/route.js';
import { inventoryRoutes } from '../../../components/terraform/server/inventory/routes.js';
import { operationRoutes } from '../../../components/terraform/server/operations/routes.js';
import { reviewRoutes } from '../../../components/terraform/server/review/routes.js';
import { runRoutes } from '../../../components/terraform/server/runs/routes.js';
import { stateRoutes } from '../../../components/terraform/server/state/routes.js';
import { publicRoutes } from '../../../components/terraform/server/tasks/public-routes.js';
import { taskRoutes } from '../../../components/terraform/server/tasks/routes.js';

const HOST = '127.0.0.1';
/** A capturing group, which may contain groups of its own. */
const PARAMETER = /\((?:[^()]|\([^()]*\))*\)/g;

export async function listHttpRoutes(): Promise<string[]> {
  return [
    ...listStateServerRoutes(),
    ...Object.values(WEBHOOK_PATHS).map((path) => `route webhook POST ${path}`),
    ...(await probeHealthServer()),
    ...(await probeCodecServer()),
    ...(await probeProfileServer()),
  ];
}

function listStateServerRoutes(): string[] {
  // Only the handlers use the context, and none is called.
  const context = { store: {} } as ServerContext;
  const groups = [operationRoutes, runRoutes, taskRoutes, stateRoutes, reviewRoutes, inventoryRoutes];
  const internal = groups.flatMap((routes) => routes(context));
  return [
    ...internal.map((route) => `route server ${formatRoute(route)}`),
    ...publicRoutes(context).map((route) => `route server-public ${formatRoute(route)}`),
  ];
}

const formatRoute = ({ method, pattern }: Route): string =>
  `${method} ${pattern.source.replaceAll(PARAMETER, '{}').replaceAll(/[\\^$]/g, '')}`;

/** The small servers have no route table, so each is started and asked for the paths that are documented. */
async function probe(server: string, port: number, method: string, paths: string[]): Promise<string[]> {
  const routes: string[] = [];
  for (const path of paths) {
    const response = await fetch(`http://${HOST}:${port}${path}`, {
      method,
      headers: { connection: 'close' },
    });
    await response.arrayBuffer();
    if (![404, 405].includes(response.status)) routes.push(`route ${server} ${method} ${path}`);
  }
  return routes;
}

async function probeHealthServer(): Promise<string[]> {
  const server = await serveHealth({
    host: HOST,
    ports: [0],
    metrics: () => Promise.resolve({ text: '', contentType: 'text/plain' }),
    notReady: () => [],
  });
  const paths = ['/healthz', '/readyz', '/metrics'];
  try {
    return await probe('health', server.ports[0] ?? 0, 'GET', paths);
  } finally {
    await server.close();
  }
}

async function probeCodecServer(): Promise<string[]> {
  const server = createCodecEndpoint({
    codec: createCompressionCodec(),
    authorize: () => Promise.resolve(undefined),
    origins: [],
    loopbackOnly: true,
  });
  await once(server.listen(0, HOST), 'listening');
  const { port } = server.address() as AddressInfo;
  try {
    return await probe('codec', port, 'POST', ['/encode', '/decode']);
  } finally {
    server.close();
  }
}

async function probeProfileServer(): Promise<string[]> {
  const server = await serveProfiles({
    port: 0,
    name: 'compat',
    authorize: () => Promise.resolve({ kind: 'refused', status: 403, message: 'no profile is needed' }),
    log: pino({ level: 'silent' }),
  });
  const paths = ['', '/cpu', '/heap', '/heapsnapshot'].map((name) => `/drover/profiles${name}`);
  try {
    return await probe('profiles', server.port, 'GET', paths);
  } finally {
    await server.close();
  }
}
