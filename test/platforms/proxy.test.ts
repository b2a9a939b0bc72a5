/** Outbound connections through tinyproxy. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { createServer as createTlsServer } from 'node:https';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Client, request } from 'undici';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { HostResolver } from '../../activities/core/addresses.js';
import { createEgressPolicy } from '../../activities/core/egress.js';
import type { EgressOptions } from '../../activities/core/egress-rules.js';
import { createSelfSignedCertificate } from '../../activities/core/testing/self-signed.js';
import { reservePort } from '../../scripts/test-port.js';
import { listen } from '../../runtime/http-server.js';
import { ensureDebianTool } from '../support/debian-packages.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack } from '../support/stack.js';
import { portOf, startOwnComponents, writeKubeconfigVia } from './own-components.js';

let tinyproxy: ChildProcess;
let proxy: URL;
let log = '';
let recorder: Recorder;

beforeAll(async () => {
  await ensureDebianTool('tinyproxy', 'tinyproxy-bin');
  const port = await reservePort();
  const config = join(await mkdtemp(join(tmpdir(), 'tinyproxy-')), 'config');
  await writeFile(
    config,
    `Listen 127.0.0.1\nPort ${port}\nTimeout 600\nLogLevel Connect\nBasicAuth drover canary\n`,
  );
  tinyproxy = spawn('tinyproxy', ['-d', '-c', config], { stdio: ['ignore', 'pipe', 'inherit'] });
  tinyproxy.stdout?.on('data', (chunk: Buffer) => (log += chunk.toString()));
  proxy = new URL(`http://drover:canary@127.0.0.1:${port}`);
  await poll(() =>
    request(proxy.origin).then(
      ({ body }) => body.dump().then(() => true),
      () => false,
    ),
  );
  recorder = await startRecorder();
});
afterAll(async () => {
  tinyproxy.kill('SIGKILL');
  await recorder.close();
});
beforeEach(() => void (log = ''));

const expectTunnel = (authority: string) =>
  poll(
    () => log,
    (text) => text.includes(`CONNECT ${authority} `),
  );

describe('the egress policy with a proxy', () => {
  const toLoopback: HostResolver = () => Promise.resolve([{ address: '127.0.0.1', family: 4 }]);
  const unresolvable: HostResolver = () =>
    Promise.reject(Object.assign(new Error('no DNS'), { code: 'ENOTFOUND' }));
  const policyWith = (resolve: HostResolver, options: EgressOptions = {}) =>
    createEgressPolicy({ allowLoopback: true, proxy: { url: proxy, except: [] }, ...options }, resolve);

  async function get(
    origin: string,
    policy: ReturnType<typeof policyWith>,
    insecure = false,
  ): Promise<number> {
    const client = new Client(origin, {
      connect: policy.connector({ insecure, onConnect: () => undefined }),
    });
    try {
      const { statusCode, body } = await client.request({ method: 'GET', path: '/direct' });
      await body.dump();
      return statusCode;
    } finally {
      await client.destroy();
    }
  }
  const atRecorder = () => `http://localhost:${portOf(recorder.url)}`;

  it('tunnels to the address that it checked, not to the name', async () => {
    expect(await get(atRecorder(), policyWith(toLoopback))).toBe(200);
    await expectTunnel(`127.0.0.1:${portOf(recorder.url)}`);
    await expect(get(atRecorder(), policyWith(toLoopback, { allowLoopback: false }))).rejects.toThrow(
      'loopback',
    );
  });

  it('lets the proxy resolve a name only if the allow list names it', async () => {
    await expect(get(atRecorder(), policyWith(unresolvable))).rejects.toMatchObject({
      name: 'EgressRefused',
      message: expect.stringContaining('DROVER_EGRESS_ALLOW'),
    });
    expect(await get(atRecorder(), policyWith(unresolvable, { allow: ['localhost'] }))).toBe(200);
    await expectTunnel(`localhost:${portOf(recorder.url)}`);
  });

  it('reports a rejected login without the password, and skips the proxy for exceptions', async () => {
    const url = new URL(`http://drover:wrong@${proxy.host}`);
    await expect(get(atRecorder(), policyWith(toLoopback, { proxy: { url, except: [] } }))).rejects.toThrow(
      /^proxy 127\.0\.0\.1:\d+ did not open a tunnel to 127\.0\.0\.1:\d+: it returned HTTP 40[17]$/,
    );
    expect(await get(atRecorder(), policyWith(toLoopback, { proxy: { url, except: ['localhost'] } }))).toBe(
      200,
    );
  });

  it("verifies the server's certificate inside the tunnel", async () => {
    const server = createTlsServer(await createSelfSignedCertificate(), (_, response) => response.end());
    await listen(server, { host: '127.0.0.1', port: 0, setting: 'test' });
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    await expect(get(`https://localhost:${port}`, policyWith(toLoopback))).rejects.toThrow(/certificate/);
    expect(await get(`https://localhost:${port}`, policyWith(toLoopback), true)).toBe(200);
    await expectTunnel(`127.0.0.1:${port}`);
  });

  it('keeps the greeting of a server that speaks first, as SMTP does', async () => {
    const server = createServer((socket) => socket.on('error', () => socket.destroy()).end('220 ready\r\n'));
    await listen(server, { host: '127.0.0.1', port: 0, setting: 'test' });
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const socket = await policyWith(toLoopback).connect({
      host: 'localhost',
      port,
      signal: AbortSignal.timeout(30_000),
    });
    expect(await text(socket)).toBe('220 ready\r\n');
  });
});

it('runs a plan with the API server, Temporal and the action all behind the proxy', async () => {
  const stack = await openStack('proxy');
  onTestFinished(() => stack.close());
  // HTTPS_PROXY never applies to loopback. The unspecified address reaches the same servers.
  const apiServer = `0.0.0.0:${portOf(servers.endpoints.kubernetes)}`;
  const temporal = `0.0.0.0:${portOf(servers.temporal)}`;
  const kubeconfig = await writeKubeconfigVia(apiServer);
  await startOwnComponents(
    {
      HTTPS_PROXY: proxy.href,
      DROVER_EGRESS_PROXY: proxy.href,
      TEMPORAL_ADDRESS: temporal,
    },
    { apiServer },
  );
  await stack.simplePlan('p', [http('a', `${recorder.url}/proxied`)]);
  const execution = await stack.ended(await stack.execute('p'));
  expect(execution.status?.phase).toBe('Succeeded');
  for (const authority of [apiServer, temporal, `127.0.0.1:${portOf(recorder.url)}`])
    await expectTunnel(authority);

  log = '';
  const args = ['logs', execution.metadata.name, '-n', stack.namespace, '--kubeconfig', kubeconfig];
  await promisify(execFile)(process.execPath, ['bin/drover.js', ...args, '--temporal', temporal], {
    env: { ...process.env, HTTPS_PROXY: proxy.href, NO_PROXY: '', no_proxy: '' },
  });
  for (const authority of [apiServer, temporal]) await expectTunnel(authority);
});
