/** Configures the CloudEvents transports between the gateway and the agents of local hubs. */
import { createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DataPaths } from '../data/paths.js';
import { writeJson, type PortName } from '../data/state.js';
import type { LocalHub } from './hub.js';

/** Path of the `--kafka-config` or `--http-config` file in a data directory. */
export const transportFile = ({ data }: DataPaths, transport: string): string =>
  join(data, `${transport}.json`);

/** Writes the transport files for the gateway and for each agent. */
export async function writeTransportFiles(
  { paths, ports }: { paths: DataPaths; ports: Record<PortName, number> },
  hubs: readonly LocalHub[],
): Promise<void> {
  // The tokens are derived, not random, so that components that are already running keep working.
  const secret = await readFile(join(paths.pki, 'ca.key'));
  const peer = (hub: string, port: number): object => ({
    url: `http://127.0.0.1:${port}/`,
    token: createHmac('sha256', secret).update(hub).digest('hex'),
  });
  await writeJson(transportFile(paths, 'http'), {
    port: ports.gatewayEvents,
    peers: Object.fromEntries(hubs.map((hub) => [hub.name, peer(hub.name, hub.ports.hubEvents)])),
  });
  for (const hub of hubs)
    await writeJson(transportFile(hub.paths, 'http'), {
      port: hub.ports.hubEvents,
      peers: { 'global-hub': peer(hub.name, ports.gatewayEvents) },
    });
  for (const one of [paths, ...hubs.map((hub) => hub.paths)])
    await writeJson(transportFile(one, 'kafka'), { brokers: [`127.0.0.1:${ports.kafka}`] });
}
