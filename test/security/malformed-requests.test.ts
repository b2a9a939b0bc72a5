/** An unauthenticated client must not be able to crash a component with a malformed request. */
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { readState } from '../../local/data/state.js';
import { servers } from '../support/servers.js';

const TARGETS = ['//', '//[', 'http://[', 'http://host:99999/', '/%', '*'];

/** Returns the status line of the response, or an empty string if the connection closes without one. */
async function statusLine(port: number, target: string): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.write(`GET ${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
  return (await socket.setEncoding('utf8').toArray()).join('').split('\r\n')[0] ?? '';
}

it.each(['bridgeHealth', 'workerHealth', 'serverHealth', 'server', 'serverPublic'] as const)(
  'port %s rejects a request target that is not a URL, and keeps serving',
  async (name) => {
    const state = await readState(dataPaths(servers.dataDir).state);
    for (const target of TARGETS)
      expect(await statusLine(state?.ports[name] ?? 0, target), target).toMatch(/^HTTP\/1.1 40[04] /);
  },
);
