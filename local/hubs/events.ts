/** What carries CloudEvents between the gateway and the agents of local hubs. */
import { createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DataPaths } from '../paths.js';
import { writeJson, type PortName } from '../state.js';
import type { LocalHub } from './hub.js';

/** The file of `--kafka-config` or `--http-config` in a data dir. */
export const transportFile = ({ data }: DataPaths, transport: string): string =>
  join(data, `${transport}.json`);

/** Writes those files for the gateway and for each agent. */
export async function writeTransportFiles(
  { paths, ports }: { paths: DataPaths; ports: Record<PortName, number> },
  hubs: readonly LocalHub[],
): Promise<void> {
  // Derived, so that programs that run already keep working.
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
