/** Assembles the routes of the server's two listeners. */
import type { Server } from 'node:http';
import { authenticateCaller } from './auth/callers.js';
import { resolveComponentCaller } from './auth/pods.js';
import type { ServerContext } from './context.js';
import { createRouteServer } from './http/serve.js';
import { inventoryRoutes } from './inventory/routes.js';
import type { ServerMetrics } from './metrics.js';
import { operationRoutes } from './operations/routes.js';
import { reviewRoutes } from './review/routes.js';
import { runRoutes } from './runs/routes.js';
import { stateRoutes } from './state/routes.js';
import { jsonApiErrors, publicRoutes } from './tasks/public-routes.js';
import { taskRoutes } from './tasks/routes.js';
import { deliveryRoutes } from './runs/delivery-routes.js';

/** The time limit for receiving a run task's callback. */
const CALLBACK_MS = 60_000;

/** Creates the internal server. It is not listening yet. */
export function createDroverServer(
  context: ServerContext,
  { metrics, tls }: { metrics: ServerMetrics; tls?: { cert: string; key: string } },
): Server {
  return createRouteServer({
    routes: [
      ...operationRoutes(context),
      ...runRoutes(context),
      ...taskRoutes(context),
      ...stateRoutes(context),
      ...reviewRoutes(context),
      ...deliveryRoutes(context),
      ...inventoryRoutes(context),
    ],
    authenticate: async (request) =>
      resolveComponentCaller(await authenticateCaller(request, context.keyring), context),
    metrics,
    log: context.log,
    ...(tls !== undefined && { tls }),
  });
}

/**
 * Creates the server that is reachable from other networks. It serves only the callbacks and downloads of run tasks
 * (T2.2), and is not listening yet.
 */
export function createPublicServer(
  context: ServerContext,
  { metrics, tls }: { metrics: ServerMetrics; tls?: { cert: string; key: string } },
): Server {
  return createRouteServer({
    routes: publicRoutes(context),
    authenticate: (request) => authenticateCaller(request, context.keyring),
    errors: jsonApiErrors,
    requestMs: CALLBACK_MS,
    metrics,
    log: context.log,
    ...(tls !== undefined && { tls }),
  });
}
