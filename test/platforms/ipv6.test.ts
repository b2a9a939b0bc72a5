import { connect, createServer, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { listen } from '../../runtime/http-server.js';
import { startRecorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack } from '../support/stack.js';
import { portOf, startOwnComponents } from './own-components.js';

/** Makes a server of the stack reachable on ::1, and returns that address. */
async function forwardFromIpv6(address: string): Promise<string> {
  const server = createServer((socket) => {
    const target = connect({ host: '127.0.0.1', port: portOf(address) });
    socket.on('error', () => target.destroy()).pipe(target);
    target.on('error', () => socket.destroy()).pipe(socket);
  });
  await listen(server, { host: '::1', port: 0, setting: 'test' });
  onTestFinished(() => void server.close());
  return `[::1]:${(server.address() as AddressInfo).port}`;
}

it('runs a plan when the bridge and the worker listen and connect only on ::1', async () => {
  const [stack, recorder] = await Promise.all([openStack('ipv6'), startRecorder()]);
  onTestFinished(async () => void (await Promise.all([stack.close(), recorder.close()])));
  await startOwnComponents(
    {
      TEMPORAL_ADDRESS: await forwardFromIpv6(servers.temporal),
    },
    { host: '::1', apiServer: await forwardFromIpv6(servers.endpoints.kubernetes) },
  );
  await expect(
    stack.workflow('invalid', { actions: [{ ...http('a', recorder.url), dependsOn: ['missing'] }] }),
  ).rejects.toThrow('denied the request');
  await stack.simplePlan('p', [http('a', `http://${await forwardFromIpv6(recorder.url)}/over-ipv6`)]);
  expect((await stack.ended(await stack.execute('p'))).status?.phase).toBe('Succeeded');
  expect(recorder.of('/over-ipv6')).toHaveLength(1);
});
