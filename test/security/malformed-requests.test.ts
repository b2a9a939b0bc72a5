/** Whoever reaches a port of ours, without any token, must not be able to end the program behind it. */
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { dataPaths } from '../../local/paths.js';
import { readState } from '../../local/state.js';
import { servers } from '../support/servers.js';

const TARGETS = ['//', '//[', 'http://[', 'http://host:99999/', '/%', '*'];

/** The status line of the answer; empty where the connection ends without one. */
async function statusLine(port: number, target: string): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.write(`GET ${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
  return (await socket.setEncoding('utf8').toArray()).join('').split('\r\n')[0] ?? '';
}

it.each(['bridgeHealth', 'workerHealth', 'serverHealth', 'server', 'serverPublic'] as const)(
  'port %s refuses a target that is no URL, and goes on serving',
  async (name) => {
    const state = await readState(dataPaths(servers.dataDir).state);
    for (const target of TARGETS)
      expect(await statusLine(state?.ports[name] ?? 0, target), target).toMatch(/^HTTP\/1.1 40[04] /);
  },
);
