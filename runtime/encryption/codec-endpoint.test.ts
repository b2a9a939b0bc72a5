import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { request } from 'undici';
import { afterEach, describe, expect, it } from 'vitest';
import { defaultPayloadConverter } from '@temporalio/common';
import { createCodecEndpoint } from './codec-endpoint.js';
import type { CodecEndpointOptions } from './codec-endpoint.js';
import { openKeyring } from './keyring.js';
import { createEncryptionCodec } from './payload-codec.js';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

async function serve(more: Partial<CodecEndpointOptions> = {}) {
  const keys = { a: randomBytes(32).toString('base64') };
  const keyring = await openKeyring({ source: () => Promise.resolve(keys), onFault: () => undefined });
  const codec = createEncryptionCodec(keyring);
  const server = createCodecEndpoint({
    codec,
    authorize: () => Promise.resolve(undefined),
    origins: ['http://localhost:8233'],
    loopbackOnly: true,
    ...more,
  });
  servers.push(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = async (path: string, body: string, headers: Record<string, string> = {}) => {
    const response = await request(`${url}${path}`, { method: 'POST', body, headers });
    return { status: response.statusCode, headers: response.headers, text: await response.body.text() };
  };
  return { codec, url, ask: post };
}

const wire = (
  payloads: { metadata?: Record<string, Uint8Array> | null; data?: Uint8Array | null }[],
): string =>
  JSON.stringify({
    payloads: payloads.map(({ metadata, data }) => ({
      metadata: Object.fromEntries(
        Object.entries(metadata ?? {}).map(([name, value]) => [name, Buffer.from(value).toString('base64')]),
      ),
      data: Buffer.from(data ?? []).toString('base64'),
    })),
  });

describe('createCodecEndpoint', () => {
  it('decodes and encodes payloads in the format of the Web UI', async () => {
    const { codec, ask: post } = await serve();
    const clear = [defaultPayloadConverter.toPayload({ region: 'eu' })];
    const sealed = await codec.encode(clear);
    const opened = await post('/decode', wire(sealed), { origin: 'http://localhost:8233' });
    expect(opened.status).toBe(200);
    expect(JSON.parse(opened.text)).toEqual(JSON.parse(wire(clear)));
    expect(opened.headers['access-control-allow-origin']).toBe('http://localhost:8233');
    const again = await post('/encode', wire(clear));
    expect(again.text).not.toContain(Buffer.from('"eu"').toString('base64').slice(0, 4));
    expect((await post('/decode', again.text)).text).toBe(opened.text);
  });

  it.each([
    [
      'a foreign origin',
      { origin: 'https://evil.example' },
      403,
      'origin https://evil.example is not allowed',
    ],
    ['a non-loopback Host header', { host: 'evil.example' }, 403, 'only loopback host names'],
  ])('rejects %s', async (_, headers, status, text) => {
    const { ask: post } = await serve();
    const reply = await post('/decode', '{"payloads":[]}', headers);
    expect(reply.status).toBe(status);
    expect(reply.text).toContain(text);
    expect(reply.headers['access-control-allow-origin']).toBeUndefined();
  });

  it.each([
    ['invalid JSON', 'x', 400],
    ['invalid base64', '{"payloads":[{"data":"%%"}]}', 400],
    ['an oversized body', `{"payloads":[{"data":"${'A'.repeat(33 * 1024 * 1024)}"}]}`, 413],
  ])('rejects %s', async (_, body, status) => {
    expect((await (await serve()).ask('/decode', body)).status).toBe(status);
  });

  it('reports a payload that cannot be decrypted without revealing it', async () => {
    const { ask: post } = await serve();
    const other = await serve();
    const sealed = await other.codec.encode([defaultPayloadConverter.toPayload('canary')]);
    const reply = await post('/decode', wire(sealed));
    expect(reply.status).toBe(500);
    expect(reply.text).toMatch(/cannot decrypt a payload with the key "a"/);
  });

  it('authorizes the caller before reading the body', async () => {
    const { ask: post } = await serve({
      authorize: ({ token }) =>
        Promise.resolve(token === 'good' ? undefined : { status: 401, message: 'who?' }),
    });
    expect((await post('/decode', 'x')).status).toBe(401);
    expect((await post('/decode', '{"payloads":[]}', { authorization: 'Bearer good' })).status).toBe(200);
  });
});
