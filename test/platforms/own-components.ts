/** Replaces the stack's bridge and worker with processes whose whole environment the test chooses. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { readKubeconfigFiles } from '../../kube/kubeconfig-files.js';
import { dataPaths } from '../../local/data/paths.js';
import { systemNamespace } from '../../local/control-plane/system-namespace.js';
import { reservePort } from '../../scripts/test-port.js';
import { pollFor } from '../support/poll.js';
import { servers } from '../support/servers.js';
import { componentKubeconfig, identitySettings } from '../support/shipped-rbac.js';
import { stop } from '../support/stack-processes.js';

/**
 * Starts both and waits until they are ready. They stop with the test; the next file gets the stack's own back.
 *
 * @param options.host the address that they listen on
 * @param options.apiServer the address at which they reach the API server, if not the usual one
 */
export async function startOwnComponents(
  env: Record<string, string>,
  { host = '127.0.0.1', apiServer }: { host?: string; apiServer?: string } = {},
) {
  await Promise.all([stop('bridge'), stop('worker')]);
  const inUrl = host.includes(':') ? `[${host}]` : host;
  const start = async (name: string, role: 'bridge' | 'worker', own: Record<string, string>) => {
    const kubeconfig = componentKubeconfig(servers.dataDir, role);
    const port = await reservePort();
    const child = spawn(process.execPath, [`dist/programs/${name}.js`], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        // For --coverage.
        NODE_OPTIONS: process.env.NODE_OPTIONS,
        VERIFY_COVERAGE: process.env.VERIFY_COVERAGE,
        ...identitySettings(servers.dataDir, role),
        DROVER_KUBECONFIG: apiServer ? await writeKubeconfigVia(apiServer, kubeconfig) : kubeconfig,
        DROVER_NAMESPACE: systemNamespace,
        DROVER_SEAL_RING: dataPaths(servers.dataDir).sealKeyring,
        DROVER_HEALTH_HOST: host,
        DROVER_HEALTH_PORT: String(port),
        TEMPORAL_ADDRESS: servers.temporal,
        TEMPORAL_NAMESPACE: servers.temporalNamespace,
        ...own,
        ...env,
      },
    });
    const exited = once(child, 'close');
    onTestFinished(async () => void (child.kill('SIGKILL'), await exited));
    let log = '';
    for (const output of [child.stdout, child.stderr])
      output.on('data', (chunk: Buffer) => (log += chunk.toString()));
    const url = `http://${inUrl}:${port}`;
    await pollFor(
      () => `${name} to be ready; its log: ${log}`,
      () => {
        if (child.exitCode !== null) throw new Error(`${name} exited: ${log}`);
        return fetch(`${url}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        );
      },
    );
    return { url, log: () => log };
  };
  const webhookPort = await reservePort();
  const [bridge, worker] = await Promise.all([
    start('crd-bridge', 'bridge', {
      DROVER_WEBHOOK_HOST: host,
      DROVER_WEBHOOK_PORT: String(webhookPort),
      DROVER_WEBHOOK_URL: `https://${inUrl}:${webhookPort}`,
    }),
    start('worker', 'worker', { DROVER_EGRESS_ALLOW_LOOPBACK: 'true' }),
  ]);
  return { bridge, worker };
}

/** Writes a copy of a kubeconfig that reaches the API server at another address. */
export async function writeKubeconfigVia(authority: string, from = servers.kubeconfig): Promise<string> {
  const document = readKubeconfigFiles([from]);
  Object.assign(document.clusters[0]!.cluster, {
    server: `https://${authority}`,
    'tls-server-name': 'localhost',
  });
  const file = join(await mkdtemp(join(tmpdir(), 'kubeconfig-')), 'config');
  await writeFile(file, JSON.stringify(document));
  return file;
}

export const portOf = (address: string): number => Number(address.split(':').at(-1));
