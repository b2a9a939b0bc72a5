import { dataPaths } from '../data/paths.js';
import { readState, type PortName } from '../data/state.js';

/** The default port on which the CLI's codec server serves decoded payloads. */
const CODEC_PORT = 8234;

/** The endpoints of a data directory that actions must not reach, as `HOST:PORT`. */
export interface BlockedEndpoints {
  /** Whether the cluster is the local one, where actions may reach loopback except for these endpoints. */
  isLocalCluster: boolean;
  temporal: string;
  temporalUi: string | undefined;
  workerPorts: number[];
  never: string[];
}

/** Returns the endpoints that the worker of a running data directory blocks, or undefined if it was never started. */
export async function readBlockedEndpoints(dataDir: string): Promise<BlockedEndpoints | undefined> {
  const state = await readState(dataPaths(dataDir).state);
  if (state === undefined) return undefined;
  const { ports, mode } = state;
  const temporal = mode.temporal === 'embedded' ? `127.0.0.1:${ports.temporal}` : mode.temporal;
  return {
    isLocalCluster: mode.cluster === 'embedded',
    temporal,
    workerPorts: [ports.workerHealth, ports.workerMetrics].filter((port) => port !== undefined),
    ...listBlockedEndpoints({ ports, temporal }),
  };
}

/** Lists the local endpoints that actions must not reach. The worker has a separate rule for the API server. */
export function listBlockedEndpoints(options: {
  ports: Partial<Record<PortName, number>>;
  temporal: string;
}): Pick<BlockedEndpoints, 'never' | 'temporalUi'> {
  const { ports, temporal } = options;
  const isLocalTemporal = temporal === `127.0.0.1:${ports.temporal}`;
  const ownPorts = (Object.keys(ports) as PortName[]).filter(
    (port) => port !== 'apiserver' && (isLocalTemporal || !port.startsWith('temporal')),
  );
  const codecs = [CODEC_PORT, Number(process.env.DROVER_CODEC_PORT)].filter((port) => port > 0);
  return {
    never: [...ownPorts.map((port) => ports[port]), ...codecs].map((port) => `127.0.0.1:${port}`),
    temporalUi: isLocalTemporal ? `127.0.0.1:${ports.temporalUi}` : undefined,
  };
}
