import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client } from '@temporalio/client';
import { openSimulatedHubs, type HubControl } from '../../local/hubs/control.js';
import { hubPaths } from '../../local/hubs/records.js';
import { down, up, type ChildCommand } from '../../local/index.js';
import { buildNodeCommand } from '../../local/processes/node-program.js';
import { dataPaths } from '../../local/data/paths.js';
import { readState, type HubsOptions, type ProcessRecord } from '../../local/data/state.js';
import { packageRoot } from '../../runtime/package-root.js';
import { readProcessUsage } from './processes.js';
import { countApiWrites } from './own-writes.js';
import { sum } from './statistics.js';
import { connectTemporal } from './system.js';

/** Cumulative CPU seconds, the agents' successful writes, and the highest peak memory of any agent. */
type HubUsage = Record<'temporal' | 'bridge and worker' | 'agents' | 'writes' | 'agentPeakMiB', number>;

/** The hubs under measurement. */
export interface BenchHubs extends HubControl {
  temporal: Client;
  usage(): Promise<HubUsage>;
}

/**
 * Starts a global hub with its hubs, runs `work`, and removes them.
 * @param env environment variables for the bridge and the worker
 */
export async function withHubs<T>(
  hubs: HubsOptions,
  env: Record<string, string>,
  work: (hubs: BenchHubs) => Promise<T>,
): Promise<T> {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-bench-hubs-'));
  const quietly = { dataDir, progress: () => undefined };
  const program = (name: 'crd-bridge' | 'worker'): ChildCommand => {
    const command = buildNodeCommand(name, join(packageRoot(), 'dist', 'programs', `${name}.js`));
    return { ...command, env: { ...command.env, ...env } };
  };
  try {
    const { endpoints } = await up({
      ...quietly,
      hubs,
      ephemeral: true,
      crdDir: join(packageRoot(), 'deploy', 'crds'),
      bridge: program('crd-bridge'),
      worker: program('worker'),
    });
    const { client, connection } = await connectTemporal(endpoints);
    return await work({
      ...(await openSimulatedHubs(dataDir)),
      temporal: client,
      usage: () => readHubUsage(dataDir, hubs.names),
    }).finally(() => void connection.close());
  } finally {
    await down({ ...quietly, graceMs: 0 });
    await rm(dataDir, { recursive: true, force: true });
  }
}

async function readHubUsage(dataDir: string, names: string[]): Promise<HubUsage> {
  const paths = dataPaths(dataDir);
  const { temporal, bridge, worker } = (await readState(paths.state))?.processes ?? {};
  const hubs = await Promise.all(names.map((name) => readState(hubPaths(paths, name).state)));
  const agents = hubs.map((hub) => hub?.processes.hubAgent);
  const read = (records: (ProcessRecord | undefined)[], what: 'cpuSeconds' | 'peakMiB'): Promise<number[]> =>
    Promise.all(
      records.map(async (record) => (await readProcessUsage(record?.pid ?? 0))?.[what] ?? Number.NaN),
    );
  return {
    temporal: sum(await read([temporal], 'cpuSeconds')),
    'bridge and worker': sum(await read([bridge, worker], 'cpuSeconds')),
    agents: sum(await read(agents, 'cpuSeconds')),
    agentPeakMiB: Math.max(...(await read(agents, 'peakMiB'))),
    writes: await countApiWrites(hubs.map((hub) => `http://127.0.0.1:${hub?.ports.hubAgent}`)),
  };
}
