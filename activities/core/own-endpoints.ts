import { parseEndpoint, THIS_MACHINE } from './endpoints.js';
import type { ProtectedEndpoint } from './endpoints.js';

type Address = Pick<ProtectedEndpoint, 'host' | 'port'>;

/** Drover's own endpoints, as far as the worker knows them. */
export interface OwnEndpoints {
  /** `HOST:PORT` of Temporal's frontend. */
  temporal: string;
  /** Temporal's Web UI, if its address was configured. */
  temporalUi?: Address | undefined;
  /** Ports that the worker itself listens on. */
  workerPorts: readonly number[];
  /** Additional endpoints from the configuration. */
  never: readonly Address[];
}

/** A frontend serves gRPC and its HTTP API. */
const FRONTEND_PORTS = [7233, 7243];
/** Default Web UI ports, used when no address is configured: the dev server's and the container image's. */
const UI_PORTS = [8233, 8080];

/**
 * Lists the endpoints that no action may reach. Access to Temporal allows terminating and replaying runs, and its Web
 * UI forwards any request it receives.
 *
 * @throws Error if `temporal` is not `HOST:PORT`
 */
export function listOwnEndpoints({
  temporal,
  temporalUi,
  workerPorts,
  never,
}: OwnEndpoints): ProtectedEndpoint[] {
  const frontend = parseEndpoint(temporal);
  if (frontend === undefined) {
    throw new Error(`the Temporal address ${JSON.stringify(temporal)} is not in the form HOST:PORT`);
  }
  const { host, port } = frontend;
  const uis = temporalUi === undefined ? UI_PORTS.map((at) => ({ host, port: at })) : [temporalUi];
  return [
    ...[port, ...FRONTEND_PORTS].map((at) => ({ host, port: at, what: "Temporal's frontend" })),
    ...uis.map((ui) => ({ ...ui, what: "Temporal's Web UI" })),
    ...workerPorts.map((at) => ({ host: THIS_MACHINE, port: at, what: 'a port of the worker' })),
    ...never.map((endpoint) => ({ ...endpoint, what: 'an endpoint of Drover (DROVER_EGRESS_NEVER)' })),
  ];
}
