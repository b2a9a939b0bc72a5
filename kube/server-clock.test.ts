import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { createEndpointClient } from './client.js';
import { createServerClock } from './server-clock.js';

/** Creates a server clock with a fixed local time, so that any use of the local time is detected. */
function setup() {
  const steady = { now: 0 };
  const clock = createServerClock({ own: () => 7, steady: () => steady.now });
  /** Simulates a response with `at` in its Date header, received `delayMs` after it was sent. */
  const receive = (at: number, delayMs = 0): void => {
    steady.now = at - 1_000_000 + delayMs;
    clock.learn(new Date(at).toUTCString());
  };
  return { clock, steady, hear: receive };
}

describe('the server clock', () => {
  it('uses the local time until a response has a valid Date header', () => {
    const { clock } = setup();
    expect(clock.now()).toBe(7);
    for (const date of [undefined, '', 'soon', ['a', 'b']]) clock.learn(date);
    expect(clock.now()).toBe(7);
  });

  it('advances between responses and converges despite whole-second dates and latency', () => {
    const { clock, steady, hear: receive } = setup();
    receive(2_000_900, 200);
    expect(clock.now()).toBe(2_000_000);
    steady.now += 500;
    expect(clock.now()).toBe(2_000_500);
    receive(2_003_000);
    expect(clock.now()).toBe(2_003_000);
    // This header is truncated by almost a second, so the existing estimate is more accurate.
    receive(2_004_999);
    expect(clock.now()).toBe(2_004_999);
  });

  it('follows a server clock that is set forward or back', () => {
    const { clock, hear: receive, steady } = setup();
    receive(2_000_000);
    clock.learn(new Date(2_300_000).toUTCString());
    expect(clock.now()).toBe(2_300_000);
    steady.now += 1_000;
    clock.learn(new Date(2_001_000).toUTCString());
    expect(clock.now()).toBe(2_001_000);
  });
});

describe('a client', () => {
  const closing: (() => void)[] = [];
  afterEach(() => {
    for (const close of closing.splice(0)) close();
  });

  it('tracks the time of its API server and of a proxied API server separately', async () => {
    const [directOffset, proxiedOffset] = [-300_000, 86_400_000];
    const server = createServer(({ url = '' }, response) => {
      const ahead = url.startsWith('/proxy') ? proxiedOffset : directOffset;
      response.setHeader('date', new Date(Date.now() + ahead).toUTCString());
      response.end('{"gitVersion":"v1.30.0"}');
    });
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve);
    });
    closing.push(() => {
      server.closeAllConnections();
      server.close();
    });
    const client = createEndpointClient({
      server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      authenticate: () => Promise.resolve({ headers: {}, dispatcher: undefined }),
    });
    const proxied = client.behind('/proxy', { name: 'child', as: { user: 'u' } });
    expect(Math.abs(client.now() - Date.now())).toBeLessThan(1_000);
    for (const each of [client, proxied]) await each.raw({ method: 'GET', path: '/version' });
    expect(Math.abs(client.now() - Date.now() - directOffset)).toBeLessThan(2_000);
    expect(Math.abs(client.as({ user: 'u' }).now() - Date.now() - directOffset)).toBeLessThan(2_000);
    expect(Math.abs(proxied.now() - Date.now() - proxiedOffset)).toBeLessThan(2_000);
  });
});
