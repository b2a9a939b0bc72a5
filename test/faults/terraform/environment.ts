/** The system under test: a persistent local environment, plus the operation directories on its host. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadKubeConfig } from '../../../kube/config.js';
import type { KubeClient } from '../../../kube/client.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { down, up } from '../../../local/index.js';
import { dataPaths } from '../../../local/data/paths.js';
import { isRecordedProcessAlive, readState } from '../../../local/data/state.js';
import { startPostgres } from '../../terraform/support/postgres-server.js';
import type { Victim } from './cells.js';

/** An operation's progress, as read from its directory. */
export interface ObservedOperation {
  id: string;
  runner?: number;
  engine?: number;
  hasBegun: boolean;
  isSpawning: boolean;
  hasResult: boolean;
}

export interface TerraformFaultEnv {
  kube: KubeClient;
  server: { url: string; token: string };
  /** Lists the operations in the work directory. */
  operations(): Promise<ObservedOperation[]>;
  /**
   * Kills a component.
   * @returns false if it is not currently running
   */
  kill(victim: Exclude<Victim, 'runner' | 'engine'>): Promise<boolean>;
  /** Restarts dead components. Calls are serialized. */
  heal(): Promise<void>;
  close(): Promise<void>;
}

/** Shorter intervals than the defaults, so that the bridge repairs the effects of a fault during the session. */
const BRIDGE_ENV = {
  DROVER_SILENCE: '10s',
  DROVER_RESYNC: '15s',
  DROVER_ORPHAN_INTERVAL: '15s',
  DROVER_ORPHAN_CONFIRM: '5s',
};

/** PostgreSQL can restart only after the killed server's sessions have ended. */
const STORE_DOWNTIME_MS = 1500;

export async function startTerraformFaultEnv({
  dataDir,
  store,
}: {
  dataDir: string;
  store: 'files' | 'postgres';
}): Promise<TerraformFaultEnv> {
  const postgres = store === 'postgres' ? await startPostgres() : undefined;
  const database = postgres && { DROVER_STORE_URL: await postgres.database() };
  const component = (name: string, env: Record<string, string> = {}) => ({
    command: process.execPath,
    args: [`dist/programs/${name}.js`],
    env,
  });
  const start = () =>
    up({
      dataDir,
      crdDir: 'deploy/crds',
      bridge: component('crd-bridge', BRIDGE_ENV),
      worker: component('worker'),
      server: component('drover-server', database),
      progress: () => undefined,
    });
  const { kubeconfig, endpoints } = await start();
  const paths = dataPaths(dataDir);
  let healing: Promise<unknown> = Promise.resolve();
  return {
    kube: createKubeClient(loadKubeConfig({ file: kubeconfig })),
    server: {
      url: endpoints.server ?? '',
      token: (await readFile(paths.server.tokens.bridge, 'utf8')).trim(),
    },
    operations: () => operationsIn(join(paths.server.work, 'ops')),
    async kill(victim) {
      if (victim === 'store' && postgres !== undefined) {
        await postgres.kill();
        healing = healing.then(() => sleep(STORE_DOWNTIME_MS)).then(postgres.start);
        return true;
      }
      const record = (await readState(paths.state))?.processes[victim === 'store' ? 'server' : victim];
      if (record === undefined || !kill(record.pid)) return false;
      // Wait for the process to exit, or the restart would find it still running.
      while (await isRecordedProcessAlive(record)) await sleep(20);
      return true;
    },
    async heal() {
      const next = healing.then(start, start);
      healing = next.catch(() => undefined);
      await next;
    },
    async close() {
      await healing;
      await down({ dataDir, progress: () => undefined, graceMs: 5000 });
      await postgres?.close();
    },
  };
}

/**
 * Sends SIGKILL.
 * @returns false if the process does not exist
 */
export function kill(pid: number): boolean {
  try {
    process.kill(pid, 'SIGKILL');
    return true;
  } catch {
    return false;
  }
}

async function operationsIn(root: string): Promise<ObservedOperation[]> {
  const ids = await namesIn(root);
  return Promise.all(
    ids.map(async (id) => {
      const folder = join(root, id);
      const files = await namesIn(folder);
      const [lock, engine] = await Promise.all(
        ['runner.lock', 'engine.json'].map((name) => pidIn(join(folder, name))),
      );
      return {
        id,
        ...(lock !== undefined && { runner: lock }),
        ...(engine !== undefined && { engine }),
        hasBegun: files.includes('nonce'),
        isSpawning: files.includes('spawning'),
        hasResult: files.includes('result.json'),
      };
    }),
  );
}

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch((): string[] => []);

async function pidIn(file: string): Promise<number | undefined> {
  const text = await readFile(file, 'utf8').catch(() => '');
  const pid = /"pid":\s*(\d+)/.exec(text)?.[1];
  return pid === undefined ? undefined : Number(pid);
}
