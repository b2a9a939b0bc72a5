import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { errorMessage } from '../api/core/errors.js';
import { isNotFound, isRetryable } from './error.js';
import { createTransport } from './transport.js';
import type { Transport } from './transport.js';

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

async function serve(answer: RequestListener): Promise<Transport> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  closing.push(() => {
    server.closeAllConnections();
    server.close();
  });
  return createTransport({
    server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    authenticate: () => Promise.resolve({ headers: {}, dispatcher: undefined }),
  });
}

const forbidden = JSON.stringify({ kind: 'Status', code: 403, reason: 'Forbidden', message: 'not yours' });
const notFound = JSON.stringify({
  kind: 'Status',
  code: 404,
  reason: 'NotFound',
  message: 'pods "a" not found',
});
const get = { method: 'GET', path: '/api/v1/namespaces/n/pods/a' } as const;

/** A server that returns the `startupError` response `times` times and is ready after that. */
const starting = (times: number, startupError: { status: number; body: string }): RequestListener => {
  let left = times;
  return ({ url }, response) => {
    if (url === '/readyz') response.writeHead(left > 0 ? 500 : 200).end();
    else if (left-- > 0) response.writeHead(startupError.status).end(startupError.body);
    else response.end('{"kind":"Pod"}');
  };
};

describe('a throttled request [S3.6]', () => {
  const throttling = (times: number, headers: object): RequestListener => {
    let left = times;
    return (_, response) => response.writeHead(left-- > 0 ? 429 : 200, { ...headers }).end('{}');
  };

  it('is sent again when the server asks for that', async () => {
    const transport = await serve(throttling(3, { 'retry-after': '0' }));
    expect(await transport.json({ ...get, method: 'PATCH', body: {} })).toEqual({});
  });

  it.each([
    ['without Retry-After', {}, {}],
    ['if the delay would outlast its timeout', { 'retry-after': '2' }, { timeoutMs: 1000 }],
    ['if it must be sent once', { 'retry-after': '0' }, { once: true }],
  ])('fails %s', async (_, headers, options) => {
    const transport = await serve(throttling(1, headers));
    await expect(transport.json({ ...get, ...options })).rejects.toMatchObject({ code: 429 });
  });

  it("ends with its signal's reason", async () => {
    const transport = await serve(throttling(1, { 'retry-after': '10' }));
    const request = transport.json({ ...get, signal: AbortSignal.timeout(500) });
    await expect(request).rejects.toMatchObject({ name: 'TimeoutError' });
  });
});

it('reuses its connection after a DELETE with a body', async () => {
  const ports = new Set<number | undefined>();
  const transport = await serve(({ socket }, response) => {
    ports.add(socket.remotePort);
    response.end('{}');
  });
  for (let count = 0; count < 10; count += 1)
    await transport.json({ ...get, method: 'DELETE', body: { propagationPolicy: 'Background' } });
  // A connection becomes free shortly after its response, so a second one may be opened.
  expect(ports.size).toBeLessThanOrEqual(2);
});

describe('an API server that has just started', () => {
  it.each([
    ['denies an authorized request', { status: 403, body: forbidden }],
    ['does not serve the path yet', { status: 404, body: '404 page not found\n' }],
  ])('yields a retryable error when it %s', async (_, startupError) => {
    const transport = await serve(starting(2, startupError));
    const error: unknown = await transport.json(get).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 503, reason: 'ServerStarting' });
    expect(errorMessage(error)).toContain('is still starting');
    expect(isRetryable(error)).toBe(true);
  });

  it('gets the request again if it has become ready in the meantime', async () => {
    const transport = await serve(starting(1, { status: 403, body: forbidden }));
    expect(await transport.json(get)).toEqual({ kind: 'Pod' });
  });
});

describe('an API server that is ready', () => {
  it.each([
    [403, forbidden, 'Forbidden', false],
    [404, '404 page not found\n', 'UnknownPath', false],
    [404, notFound, 'NotFound', true],
  ])('has its error treated as final: %i %s', async (status, body, reason, isMissing) => {
    const transport = await serve(({ url }, response) => {
      if (url === '/readyz') response.end('ok');
      else response.writeHead(status).end(body);
    });
    const error: unknown = await transport.json(get).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: status, reason });
    expect(isRetryable(error)).toBe(false);
    expect(isNotFound(error)).toBe(isMissing);
  });

  it('has its error treated as final after a minute if /readyz is forbidden', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    closing.push(() => vi.useRealTimers());
    const transport = await serve((_, response) => {
      response.writeHead(403).end(forbidden);
    });
    await expect(transport.json(get)).rejects.toMatchObject({ code: 503, reason: 'ServerStarting' });
    vi.setSystemTime(Date.now() + 40_000);
    await expect(transport.json(get)).rejects.toMatchObject({ code: 503, reason: 'ServerStarting' });
    vi.setSystemTime(Date.now() + 21_000);
    await expect(transport.json(get)).rejects.toMatchObject({ code: 403, reason: 'Forbidden' });
    vi.setSystemTime(Date.now() + 300_000);
    await expect(transport.json(get)).rejects.toMatchObject({ code: 403, reason: 'Forbidden' });
  });

  it.each([
    ['a broken connection', 5_000, true],
    ['a gap', 100_000, false],
  ])('is treated as starting again after %s, which may indicate a restart', async (_, gap, breaks) => {
    vi.useFakeTimers({ toFake: ['Date'] });
    closing.push(() => vi.useRealTimers());
    let isBroken = false;
    const transport = await serve(({ socket }, response) => {
      if (isBroken) socket.destroy();
      else response.writeHead(403).end(forbidden);
    });
    const starts = { code: 503, reason: 'ServerStarting' };
    await expect(transport.json(get)).rejects.toMatchObject(starts);
    vi.setSystemTime(Date.now() + 58_000);
    await expect(transport.json(get)).rejects.toMatchObject(starts);
    isBroken = breaks;
    if (breaks) await expect(transport.json(get)).rejects.toMatchObject({ reason: 'Unreachable' });
    isBroken = false;
    vi.setSystemTime(Date.now() + gap);
    await expect(transport.json(get)).rejects.toMatchObject(starts);
  });
});
