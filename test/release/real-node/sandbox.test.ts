/** The namespaces of a real node keep it away from the host, and do not outlive their test. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { hostname, networkInterfaces } from 'node:os';
import { basename, join } from 'node:path';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { BUILD_TIMEOUT_MS } from '../../support/image/tools.js';
import { setUpNetwork } from '../../support/real-node/network.js';
import { ensureNodePrograms } from '../../support/real-node/programs.js';
import { findSkipReason } from '../../support/real-node/requirements.js';
import { openSandbox } from '../../support/real-node/sandbox.js';
import type { Sandbox } from '../../support/real-node/sandbox.js';

const skipReason = await findSkipReason();
beforeAll(async () => {
  if (skipReason === undefined) await ensureNodePrograms();
}, BUILD_TIMEOUT_MS);
beforeEach((context) => context.skip(skipReason !== undefined, skipReason));

async function open(): Promise<Sandbox> {
  const sandbox = await openSandbox((await ensureNodePrograms()).env);
  onTestFinished(() => sandbox.stop());
  await setUpNetwork(sandbox);
  return sandbox;
}

const listRemains = ({ folder, cgroups }: Sandbox): string[] =>
  [folder, ...cgroups].filter((path) => existsSync(path));

async function describeHost(): Promise<unknown[]> {
  const files = ['/etc/hosts', '/etc/resolv.conf', '/proc/sys/net/ipv4/ip_forward', '/proc/sys/kernel/panic'];
  return [hostname(), networkInterfaces(), await Promise.all(files.map((file) => readFile(file, 'utf8')))];
}

it('has no route to the outside, and changes nothing on the host', async () => {
  const before = await describeHost();
  const { folder, output, run } = await open();
  const routes = JSON.parse(await output(['ip', '-json', 'route'])) as { dst: string; dev: string }[];
  expect(routes.map(({ dst, dev }) => `${dst} ${dev}`)).toEqual(['10.0.0.0/24 node0', '10.1.0.0/24 node0']);
  expect(await output(['ip', 'link', 'show', 'master', 'node0'])).toBe('');
  expect(await run(['test', '-w', '/proc/sys/vm/swappiness'])).toMatchObject({ code: 1 });
  const files = ['/etc', '/run', '/var/lib', '/var/log'].map((path) => join(path, basename(folder)));
  await output(['touch', ...files]);
  expect(files.filter((file) => existsSync(file))).toEqual([]);
  expect(await readFile('/proc/self/mountinfo', 'utf8')).not.toContain(basename(folder));
  expect(await describeHost()).toEqual(before);
});

it('removes itself when the pipe from its test process closes', async () => {
  const sandbox = await open();
  const daemon = sandbox.spawn(['sh', '-c', 'echo started; sleep 1d']);
  await once(daemon.stdout!, 'data');
  expect(listRemains(sandbox)).not.toEqual([]);
  sandbox.guard.stdin!.destroy();
  await Promise.all([once(daemon, 'close'), once(sandbox.guard, 'exit')]);
  expect(listRemains(sandbox)).toEqual([]);
});

it('is removed by the next one if its guard was killed too', async () => {
  const abandoned = await open();
  process.kill(-abandoned.guard.pid!, 'SIGKILL');
  await once(abandoned.guard, 'exit');
  await open();
  expect(listRemains(abandoned)).toEqual([]);
});
