/**
 * A test environment with a hub and two managed clusters. It has its own data directory, because placements leave
 * workflows open and no other test stack serves them.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import type { KubeClient } from '../../../kube/client.js';
import { applyObject } from '../../../local/apply.js';
import { down } from '../../../local/index.js';
import { openLocalCluster } from '../../../local/open-cluster.js';
import { dataPaths } from '../../../local/data/paths.js';
import { DEFAULT_SIM_SETTINGS, type SimSettings } from '../../../local/placement/settings.js';
import { samplePolicies } from '../../../local/placement/sample.js';
import { openSimCluster, type SimClusterHandle } from '../../../local/placement/cluster-handle.js';
import { stopProcess } from '../../../local/processes/processes.js';
import { readState, type ProcessName } from '../../../local/data/state.js';
import { compressingConverter } from '../../../runtime/compression.js';
import { recordHubHistory, type HubHistory } from './hub-history.js';
import { recordRuns } from './record-runs.js';

export {
  findLostLines,
  type SimClusterHandle as TestSite,
  type SimClusterName,
  type SimClusterProcess,
} from '../../../local/placement/cluster-handle.js';
import { upWithShippedRbac } from '../../support/shipped-rbac.js';

export interface PlacementTestEnv {
  dataDir: string;
  /** The timeout for every wait. */
  timeoutMs: number;
  hub: KubeClient;
  temporal: Client;
  temporalAddress: string;
  history: HubHistory;
  east: SimClusterHandle;
  west: SimClusterHandle;
  /** Kills processes of the hub. */
  kill(...parts: ProcessName[]): Promise<void>;
  /** Restarts the processes that were killed. @returns their names */
  restartKilled(): Promise<string[]>;
  /** Restarts the processes that were killed, and restores the initial simulator settings. */
  reset(): Promise<void>;
  /** While a release is being recorded, saves the histories of a workflow. */
  record(name: string, workflowId: string): Promise<void>;
  close(): Promise<void>;
}

/** One minute of simulated storage time lasts three seconds, and the application writes a line every 200 ms. */
const SIM_SETTINGS: Partial<SimSettings> = { timeScale: 1 / 20, write: 200 };
const WAITS = ['ANSWER', 'APPLIED', 'GATE', 'SECONDARY', 'FINAL_SYNC', 'RESTORE', 'DELETE'];
const BRIDGE_ENV = {
  DROVER_ORPHAN_INTERVAL: '5s',
  DROVER_ORPHAN_CONFIRM: '3s',
  DROVER_SILENCE: '3s',
  DROVER_PLACEMENT_MINUTE: '20s',
  ...Object.fromEntries(WAITS.map((wait) => [`DROVER_PLACEMENT_${wait}_WAIT`, '5s'])),
};

/**
 * Starts the test environment.
 *
 * @param options.isDurable whether Temporal keeps its data when it is killed
 * @param options.bridge additional environment variables for the bridge
 */
export async function startPlacementTestEnv(
  options: {
    isDurable?: boolean;
    timeoutMs?: number;
    settings?: Partial<SimSettings>;
    bridge?: Record<string, string>;
  } = {},
): Promise<PlacementTestEnv> {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-hub-'));
  const settings = { ...SIM_SETTINGS, ...options.settings };
  const component = (name: string, env: Record<string, string>) => ({
    command: process.execPath,
    args: [`dist/programs/${name}.js`],
    env,
  });
  const start = (crdDir?: string) =>
    upWithShippedRbac({
      dataDir,
      ephemeral: options.isDurable !== true,
      crdDir,
      bridge: component('crd-bridge', { ...BRIDGE_ENV, ...options.bridge }),
      worker: component('worker', { DROVER_PLACEMENT_SERVICE_ACCOUNT: 'drover-system/drover-placement' }),
      placement: { knobs: settings, leaseMs: 2500 },
      progress: () => undefined,
    });
  const { endpoints, kubeconfig } = await start('deploy/crds');
  const hub = await openLocalCluster(kubeconfig);
  for (const object of samplePolicies()) await applyObject(hub, object);
  const [east, west] = [await openSimCluster(dataDir, 'east'), await openSimCluster(dataDir, 'west')];
  const connection = Connection.lazy({ address: endpoints.temporal });
  const temporal = new Client({ connection, dataConverter: compressingConverter() });
  const history = await recordHubHistory(dataDir);
  return {
    dataDir,
    timeoutMs: options.timeoutMs ?? Number(process.env.DROVER_TEST_PATIENCE_MS ?? 150_000),
    hub,
    east,
    west,
    history,
    temporalAddress: endpoints.temporal,
    temporal,
    async kill(...parts) {
      const state = await readState(dataPaths(dataDir).state);
      for (const part of parts) await stopProcess(state?.processes[part], 0);
    },
    restartKilled: async () => (await start()).started,
    async reset() {
      await start();
      await Promise.all(
        [east, west].map((site) => site.updateSettings({ ...DEFAULT_SIM_SETTINGS, ...settings })),
      );
    },
    record: (name, workflowId) => recordRuns(temporal, name, workflowId),
    async close() {
      await history.close();
      await connection.close();
      await down({ dataDir, progress: () => undefined, graceMs: 0 });
      await rm(dataDir, { recursive: true, force: true });
    },
  };
}
