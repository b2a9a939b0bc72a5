/** All routes of the server, on its two listeners. */
import type { Server } from 'node:http';
import { callerOf } from './auth/callers.js';
import { callerOrProgram } from './auth/pods.js';
import type { ServerContext } from './context.js';
import { createRouteServer } from './http/serve.js';
import type { ServerMetrics } from './metrics.js';
import { operationRoutes } from './operations/routes.js';
import { runRoutes } from './runs/routes.js';
import { stateRoutes } from './state/routes.js';
import { jsonApiErrors, publicRoutes } from './tasks/public-routes.js';
import { taskRoutes } from './tasks/routes.js';

/** Longest time that what a task says may take to come in. */
const CALLBACK_MS = 60_000;

/** A server that does not listen yet. */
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
    ],
    callerOf: async (request) => callerOrProgram(await callerOf(request, context.ring), context),
    metrics,
    log: context.log,
    ...(tls !== undefined && { tls }),
  });
}

/** The listener that other networks reach: what tasks say and read, and nothing else (T2.2). It does not listen yet. */
export function createPublicServer(
  context: ServerContext,
  { metrics, tls }: { metrics: ServerMetrics; tls?: { cert: string; key: string } },
): Server {
  return createRouteServer({
    routes: publicRoutes(context),
    callerOf: (request) => callerOf(request, context.ring),
    errors: jsonApiErrors,
    requestMs: CALLBACK_MS,
    metrics,
    log: context.log,
    ...(tls !== undefined && { tls }),
  });
}
