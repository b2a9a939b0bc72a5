/**
 * Startup errors of the bridge and the worker: each exits immediately, with one message that gives the cause and the
 * fix.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { request } from 'undici';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { startDetached, stopProcess } from '../../local/processes/processes.js';
import { reservePort } from '../../scripts/test-port.js';
import { listen } from '../../runtime/http-server.js';
import { createCertificateAuthority, validFor } from '../../runtime/keys/x509.js';
import { drover } from '../support/drover.js';
import { recordServer } from '../support/leftovers.js';
import { servers } from '../support/servers.js';
import { poll } from '../support/poll.js';
import { startTlsTemporal } from '../support/tls-temporal.js';
import type { TlsTemporal } from '../support/tls-temporal.js';

const HOUR_MS = 3_600_000;
const COMPONENTS = ['crd-bridge', 'worker'] as const;
const portHolder = createServer();

let temporal: TlsTemporal;
let folder: string;
beforeAll(async () => {
  temporal = await startTlsTemporal();
  folder = await mkdtemp(join(tmpdir(), 'drover-surroundings-'));
  await listen(portHolder, { host: '127.0.0.1', port: 0, setting: 'test' });
  const now = new Date();
  const past = {
    notBefore: new Date(now.getTime() - 2 * HOUR_MS),
    notAfter: new Date(now.getTime() - HOUR_MS),
  };
  const [client, expired, otherCa] = await Promise.all([
    temporal.client(),
    temporal.client(past),
    createCertificateAuthority('stranger', validFor(now, HOUR_MS)),
  ]);
  const files = {
    ca: temporal.authority.cert,
    'strange-ca': otherCa.cert,
    'strange-key': otherCa.key,
    cert: client.cert,
    key: client.key,
    'expired-cert': expired.cert,
    'expired-key': expired.key,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
});
afterAll(() => {
  temporal.close();
  portHolder.close();
});

/** Returns environment variables that work here. The certificate settings are file names in the test directory. */
const buildEnv = (tls: { ca?: string; cert?: string; key?: string }): Record<string, string> => ({
  DROVER_KUBECONFIG: servers.kubeconfig,
  DROVER_SEAL_RING: dataPaths(servers.dataDir).sealKeyring,
  TEMPORAL_ADDRESS: temporal.address,
  TEMPORAL_NAMESPACE: servers.temporalNamespace,
  ...(tls.ca !== undefined && { TEMPORAL_TLS_SERVER_CA_CERT_PATH: join(folder, tls.ca) }),
  ...(tls.cert !== undefined && { TEMPORAL_TLS_CLIENT_CERT_PATH: join(folder, tls.cert) }),
  ...(tls.key !== undefined && { TEMPORAL_TLS_CLIENT_KEY_PATH: join(folder, tls.key) }),
});
const GOOD = { ca: 'ca', cert: 'cert', key: 'key' };

/** Runs a component until it exits. */
async function runUntilExit(
  component: (typeof COMPONENTS)[number],
  env: Record<string, string>,
): Promise<{ code: number | null; message: string }> {
  const health = { DROVER_HEALTH_PORT: String(await reservePort()) };
  const child = spawn(process.execPath, [`dist/programs/${component}.js`], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { PATH: process.env.PATH, ...health, ...env },
  });
  let out = '';
  child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve));
  const last = out.trim().split('\n').at(-1) ?? '';
  return { code, message: (JSON.parse(last) as { msg: string }).msg };
}

describe('the bridge and the worker exit with a clear message', () => {
  it.each<[string, () => Record<string, string>, RegExp]>([
    [
      'if the Temporal namespace does not exist',
      () => ({ ...buildEnv(GOOD), TEMPORAL_NAMESPACE: 'nowhere' }),
      /Temporal at localhost:\d+ has no namespace "nowhere": create it \("temporal operator namespace create --namespace nowhere"\), or set TEMPORAL_NAMESPACE/,
    ],
    [
      'with the CA of another Temporal',
      () => buildEnv({ ...GOOD, ca: 'strange-ca' }),
      /Temporal at localhost:\d+ cannot be reached: .*signed by an untrusted CA: set TEMPORAL_TLS_SERVER_CA_CERT_PATH/,
    ],
    [
      'without a client certificate',
      () => buildEnv({ ca: 'ca' }),
      /cannot be reached: the server requires a client certificate: set TEMPORAL_TLS_CLIENT_CERT_PATH/,
    ],
    [
      'with a client certificate that does not match its key',
      () => buildEnv({ ...GOOD, key: 'strange-key' }),
      /Temporal client certificate \(.*\/cert\) does not match the Temporal client key \(.*strange-key\): provide/,
    ],
    [
      'with a client certificate that has expired',
      () => buildEnv({ ...GOOD, cert: 'expired-cert', key: 'expired-key' }),
      /Temporal client certificate \(.*expired-cert\) expired on .*: renew it/,
    ],
    [
      'if the connection to Temporal is refused',
      () => ({ ...buildEnv({}), TEMPORAL_ADDRESS: 'localhost:1' }),
      /Temporal at localhost:1 cannot be reached: connection to localhost:1 refused: check TEMPORAL_ADDRESS/,
    ],
    [
      'if the metrics port is in use',
      () => ({
        ...buildEnv(GOOD),
        DROVER_METRICS_PORT: String((portHolder.address() as AddressInfo).port),
      }),
      /127\.0\.0\.1:\d+ \(--health-port or --metrics-port\) is already in use: stop the process that listens on it, or set another port/,
    ],
  ])('%s', async (_, env, message) => {
    for (const end of await Promise.all(COMPONENTS.map((component) => runUntilExit(component, env())))) {
      expect(end.message).toMatch(message);
      expect(end.message).toMatch(/^(bridge|worker) cannot continue: /);
      expect(end.code).toBe(1);
    }
  });

  it('but not if the configuration is correct', async () => {
    const port = await reservePort();
    const worker = await startDetached({
      name: 'worker',
      command: process.execPath,
      args: ['dist/programs/worker.js'],
      env: { ...buildEnv(GOOD), DROVER_HEALTH_PORT: String(port) },
      log: join(folder, 'worker.log'),
    });
    await recordServer(folder, 'worker', worker);
    try {
      const ready = async (): Promise<string> => {
        const { body } = await request(`http://127.0.0.1:${port}/readyz`);
        return body.text();
      };
      const response = await poll(
        () => ready().catch(String),
        (text) => text === 'ok\n',
      );
      expect(response).toBe('ok\n');
    } finally {
      await stopProcess(worker, 0);
    }
  });
});

it('the CLI reports the same Temporal connection errors', async () => {
  const check = (...args: string[]) => drover('upgrade', '--check', ...args);
  const refused = await check('--temporal', 'localhost:1');
  expect(refused.code).toBe(3);
  expect(refused.err).toMatch(/cannot reach Temporal at localhost:1: connection to localhost:1 refused/);
  const plain = await check('--temporal', temporal.address);
  expect(plain.err).toMatch(/cannot reach Temporal at \S+: the server requires TLS.*set TEMPORAL_TLS=true/);
});
