/** The routes that `api/terraform/deliveries.ts` defines. */
import { z } from 'zod';
import { isObject } from '../../../../api/core/json.js';
import type { DeliveryAttempt } from '../../../../api/terraform/deliveries.js';
import { requirePurpose } from '../auth/callers.js';
import { createLogReviewer, requireLogReader } from '../auth/users.js';
import type { ServerContext } from '../context.js';
import { readJsonBody } from '../http/bodies.js';
import { jsonResponse, type Route, type RouteRequest } from '../http/route.js';
import { readPinnedRun } from './plans.js';
import { orNotStored, readPinBody, runRoutePattern } from './routes.js';

/** Passed through, because only workers write it and it is only displayed. */
const ATTEMPT_BODY = { schema: z.custom<DeliveryAttempt>(isObject), maxBytes: 128 * 1024 };

const route = (
  method: string,
  path: string,
  handle: (run: string, call: RouteRequest) => Promise<unknown>,
): Route => ({
  method,
  name: `run ${method} ${path}`,
  pattern: runRoutePattern(path),
  handle: async (call) => jsonResponse((await handle(call.parts[0] ?? '', call)) ?? {}),
});

export function deliveryRoutes(context: ServerContext): Route[] {
  const { store } = context;
  return [
    route('PUT', 'notice', async (_, call) => store.notices.put(await readPinBody(call))),
    route('GET', 'notice', (run, { caller }) => {
      requirePurpose(caller, 'worker');
      return orNotStored(store.notices.get(run), `run ${run} has no notice`);
    }),
    route('POST', 'deliveries', async (run, { caller, request }) => {
      requirePurpose(caller, 'worker');
      await store.notices.record(run, await readJsonBody(request, ATTEMPT_BODY));
    }),
    route('GET', 'deliveries', async (run, { caller }) => {
      const pin = (await store.notices.get(run)) ?? (await readPinnedRun(store, run)).pin;
      await requireLogReader(createLogReviewer(context), caller, pin);
      return store.notices.log(run);
    }),
  ];
}
