/** The traffic model: site weights, session draining and the maintenance switch. */
import { badRequest, notFound, ok } from './response.js';
import type { JsonResponse } from './response.js';

export interface TrafficState {
  sites: Record<string, { weight: number; sessions: number }>;
  maintenance: boolean;
}

export interface Traffic {
  state(): TrafficState;
  /** Handles a GET of a site or of its drain status. */
  read(path: string): JsonResponse;
  /** Changes a weight or the maintenance switch. A status of 300 or above means that nothing changed. */
  write(path: string, body: unknown): JsonResponse;
}

interface Site {
  weight: number;
  drainedAt: number;
}

const SESSIONS_PER_WEIGHT = 12;
/** The number of sessions that a site has when its weight is set to 0. */
const DRAINING_SESSIONS = 100;

/**
 * Creates the traffic model.
 *
 * @param weights the weight of each site, 0 to 100
 * @param drainMs how long a site's sessions stay open after its weight is set to 0
 */
export function createTraffic(weights: Record<string, number>, drainMs: number): Traffic {
  const sites = new Map<string, Site>(
    Object.entries(weights).map(([name, weight]) => [name, { weight, drainedAt: 0 }]),
  );
  let maintenance = false;

  const sessionsOf = (site: Site): number => {
    if (site.weight > 0) return site.weight * SESSIONS_PER_WEIGHT;
    const left = Math.max(0, site.drainedAt - Date.now());
    return drainMs === 0 ? 0 : Math.ceil((left / drainMs) * DRAINING_SESSIONS);
  };

  function setMaintenance(enabled: unknown): JsonResponse {
    if (typeof enabled !== 'boolean') return badRequest('"enabled" must be true or false');
    maintenance = enabled;
    return ok({ maintenance });
  }

  function setWeight(name: string, site: Site, weight: unknown): JsonResponse {
    if (typeof weight !== 'number' || !Number.isInteger(weight) || weight < 0 || weight > 100) {
      return badRequest('"weight" must be a whole number from 0 to 100');
    }
    if (weight === 0 && site.weight > 0) site.drainedAt = Date.now() + drainMs;
    site.weight = weight;
    return ok({ name, weight });
  }

  return {
    state: () => ({
      sites: Object.fromEntries(
        [...sites].map(([name, site]) => [name, { weight: site.weight, sessions: sessionsOf(site) }]),
      ),
      maintenance,
    }),
    read(path) {
      const [, name = '', drained] = /^\/sites\/([^/]+)(\/drained)?$/.exec(path) ?? [];
      const site = sites.get(name);
      if (site === undefined) return notFound(path);
      const sessions = sessionsOf(site);
      if (drained === undefined) return ok({ name, weight: site.weight, sessions });
      return sessions === 0
        ? ok({ name, drained: true })
        : { status: 503, body: { name, drained: false, error: `${sessions} sessions are still open` } };
    },
    write(path, body) {
      if (path === '/maintenance') return setMaintenance(field(body, 'enabled'));
      const name = /^\/sites\/([^/]+)\/weight$/.exec(path)?.[1] ?? '';
      const site = sites.get(name);
      return site === undefined ? notFound(path) : setWeight(name, site, field(body, 'weight'));
    },
  };
}

function field(body: unknown, name: string): unknown {
  return typeof body === 'object' && body !== null ? (body as Record<string, unknown>)[name] : undefined;
}
