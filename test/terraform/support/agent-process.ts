/** Runs an agent, which can reach Temporal and the state server but no cluster. */
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { clusterId } from '../../../api/core/cluster-id.js';
import { mintServerToken } from '../../../runtime/terraform/server-tokens.js';
import type { KubeClient } from '../../../kube/client.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { dataPaths } from '../../../local/data/paths.js';
import { packageRoot } from '../../../runtime/package-root.js';
import { servers } from '../../support/servers.js';
import { openTestKeyring } from './state-server.js';

/** @param options.folder holds the agent's token and work directory; agents with the same folder are one host */
export async function startAgentProcess(
  kube: KubeClient,
  { pool, folder, env = {} }: { pool: string; folder: string; env?: Record<string, string> },
): Promise<{ kill: () => Promise<void>; stop: () => Promise<number | null> }> {
  const keyring = await openTestKeyring(dataPaths(servers.dataDir).server.keys);
  await writeFile(join(folder, 'token'), await mintServerToken(keyring, { purpose: 'pool', id: pool }));
  const agent = spawn(process.execPath, [join(packageRoot(), 'dist', 'programs', 'worker.js')], {
    env: {
      PATH: process.env.PATH,
      TEMPORAL_ADDRESS: servers.temporal,
      TEMPORAL_NAMESPACE: servers.temporalNamespace,
      DROVER_IAC_POOL: pool,
      DROVER_IAC_CLUSTER: clusterId(await readClusterUid(kube)),
      DROVER_IAC_SERVER_URL: servers.endpoints.server ?? '',
      DROVER_IAC_SERVER_TOKEN: join(folder, 'token'),
      DROVER_IAC_WORK_DIR: join(folder, 'work'),
      ...env,
    },
    stdio: 'ignore',
  });
  const ended = new Promise<number | null>((resolve) => agent.once('exit', resolve));
  return {
    async kill() {
      agent.kill('SIGKILL');
      await ended;
    },
    /** @returns the exit code */
    stop() {
      agent.kill('SIGTERM');
      return ended;
    },
  };
}
