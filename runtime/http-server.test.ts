import { EventEmitter } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { listen } from './http-server.js';

it('reports why a port cannot be bound and how to fix it', async () => {
  const at = { host: '127.0.0.1', port: 0, setting: '--metrics-port' };
  const first = createServer();
  await listen(first, at);
  const { port } = first.address() as AddressInfo;
  try {
    await expect(listen(createServer(), { ...at, port })).rejects.toThrow(
      `127.0.0.1:${port} (--metrics-port) is already in use: stop the process that listens on it, or set another port`,
    );
    await expect(listen(createServer(), { ...at, host: '192.0.2.1' })).rejects.toThrow(
      '192.0.2.1 is not an address of this machine',
    );
  } finally {
    first.close();
  }
});

it('listens on all IPv4 addresses instead of :: if the kernel has no IPv6', async () => {
  const hosts: string[] = [];
  const server = Object.assign(new EventEmitter(), {
    listen(_port: number, host: string, onListening: () => void) {
      hosts.push(host);
      if (host === '::') server.emit('error', Object.assign(new Error('no IPv6'), { code: 'EAFNOSUPPORT' }));
      else onListening();
    },
  });
  await listen(server as never, { host: '::', port: 8081, setting: '--health-port' });
  expect(hosts).toEqual(['::', '0.0.0.0']);
});
