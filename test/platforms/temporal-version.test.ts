/** The real bridge against a real Temporal behind a proxy that reports an old version. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, constants, createServer } from 'node:http2';
import type { IncomingHttpHeaders } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { Connection } from '@temporalio/client';
import proto from '@temporalio/proto';
import { expect, it, onTestFinished } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { poll } from '../support/poll.js';
import { startSecondTemporal } from '../support/second-temporal.js';
import { servers } from '../support/servers.js';
import { identitySettings } from '../support/shipped-rbac.js';

const OLD_VERSION = '1.24.3';

/** The server's real answer to GetSystemInfo with the old version, as a gRPC message. */
async function buildOldSystemInfo(address: string): Promise<Buffer> {
  const connection = await Connection.connect({ address });
  const info = await connection.workflowService.getSystemInfo({});
  await connection.close();
  info.serverVersion = OLD_VERSION;
  const message = proto.temporal.api.workflowservice.v1.GetSystemInfoResponse.encode(info).finish();
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** Answers GetSystemInfo itself and forwards every other call. @returns the proxy's address */
async function startOldVersionProxy(target: string): Promise<string> {
  const systemInfo = await buildOldSystemInfo(target);
  const upstream = connect(`http://${target}`).on('error', () => undefined);
  const proxy = createServer((request, response) => {
    if (request.url.endsWith('/GetSystemInfo')) {
      response.writeHead(200, { 'content-type': 'application/grpc' }).addTrailers({ 'grpc-status': '0' });
      response.end(systemInfo);
      return;
    }
    const call = request.pipe(upstream.request(request.headers));
    call.on('response', ({ ':status': status = 200, ...headers }, flags) => {
      // A gRPC error consists of headers only.
      if (flags & constants.NGHTTP2_FLAG_END_STREAM) request.stream.respond(headers, { endStream: true });
      else call.pipe(response.writeHead(status, headers));
    });
    call.on('trailers', (trailers: IncomingHttpHeaders) => response.addTrailers(trailers));
    call.on('error', () => response.destroy());
    response.on('close', () => call.destroy());
  }).listen(0, '127.0.0.1');
  onTestFinished(() => {
    upstream.destroy();
    proxy.close();
  });
  await once(proxy, 'listening');
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

function startBridge(address: string): { waitForOutcome: () => Promise<string>; exited: Promise<unknown[]> } {
  const env = {
    ...identitySettings(servers.dataDir, 'bridge'),
    DROVER_SEAL_RING: dataPaths(servers.dataDir).sealKeyring,
    DROVER_HEALTH_PORT: '0',
    TEMPORAL_ADDRESS: address,
    TEMPORAL_NAMESPACE: servers.temporalNamespace,
  };
  const bridge = spawn(process.execPath, ['dist/programs/crd-bridge.js'], { env });
  const exited = once(bridge, 'close');
  let output = '';
  for (const stream of [bridge.stdout, bridge.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  onTestFinished(async () => {
    bridge.kill();
    await exited;
  });
  const waitForOutcome = (): Promise<string> =>
    poll(
      () => Promise.resolve(output),
      (text) => /bridge is ready|bridge has synced its caches|cannot continue/.test(text),
    );
  return { waitForOutcome, exited };
}

it('a new installation exits with the cause and the fix, and claims nothing', async () => {
  const temporal = await startSecondTemporal();
  onTestFinished(() => temporal.stop());
  const address = await startOldVersionProxy(temporal.address);
  // The second start shows that the first has left no claim, which would count as an existing installation.
  for (const attempt of ['first', 'second']) {
    const bridge = startBridge(address);
    expect(await bridge.waitForOutcome()).toContain(
      `Temporal at ${address} is version 1.24.3, but Drover needs 1.25 or newer: upgrade the server, or set TEMPORAL_ADDRESS to a newer one`,
    );
    expect((await bridge.exited)[0], attempt).toBe(1);
  }
});

it('an installation that already uses the server logs a warning and starts', async () => {
  const bridge = startBridge(await startOldVersionProxy(servers.temporal));
  const output = await bridge.waitForOutcome();
  expect(output).toContain('this installation already uses it, so the bridge continues');
  expect(output).not.toContain('cannot continue');
});
