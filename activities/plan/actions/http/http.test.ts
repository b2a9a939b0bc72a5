import { createServer as createTcpServer } from 'node:net';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { afterEach, describe, expect, it } from 'vitest';
import type { HTTPAction } from '../../../../api/plan/types.js';
import { parseRetryAfter } from './http-response.js';
import { dispatchToHandler } from '../../attempt/prepare.js';
import { createEgressPolicy } from '../../../core/egress.js';
import { createHttpHandler } from './http.js';
import { closeServers, createHttpAttempt, listen, send, serve, serveTls } from './testing/requests.js';

afterEach(closeServers);

describe('requests', () => {
  it('sends the method, headers, body and idempotency key, and records the response [S3.7]', async () => {
    const { url, seen } = await serve((_request, response) => response.end('drained'));
    const result = await send(
      {
        url: `${url}/sites/{{ .params.site }}`,
        method: 'post',
        headers: { 'Content-Type': 'application/json', 'X-Site': '$(params.site)' },
        body: '{"site": "{{ .params.site }}"}',
      },
      { params: { site: 'a"b/c' } },
    );
    expect(result).toMatchObject({
      kind: 'succeeded',
      outputs: { httpResponse: { statusCode: 200, body: 'drained' } },
    });
    expect(seen[0]).toMatchObject({ method: 'POST', url: '/sites/a%22b%2Fc', body: '{"site": "a\\"b/c"}' });
    expect(seen[0]?.headers).toMatchObject({
      'x-site': 'a"b/c',
      'idempotency-key': 'uid/s0/w0/a0/forward/0',
    });
  });

  it.each([
    ['Planned', '{"a": 1,}', 'failed'],
    ['Planned', '{"a": 1}', 'succeeded'],
    ['Emergency', '{"a": 1,}', 'succeeded'],
  ])('in a %s run, the JSON body %s has %s [S8.11]', async (runMode, body, kind) => {
    const { url, seen } = await serve((_request, response) => response.end());
    const attempt = createHttpAttempt(
      { url, method: 'POST', headers: { 'Content-Type': 'application/json' }, body },
      {},
    );
    Object.assign(attempt.task.run, { runMode, revision: 5 });
    const handler = createHttpHandler(createEgressPolicy({ allowLoopback: true }));
    expect(await dispatchToHandler(handler, 'act', attempt)).toMatchObject({ kind });
    expect(seen).toHaveLength(kind === 'failed' ? 0 : 1);
  });

  it("keeps an action's own idempotency key", async () => {
    const { url, seen } = await serve((_request, response) => response.end());
    await send({ url, headers: { 'idempotency-KEY': 'mine' } });
    expect(seen[0]?.headers['idempotency-key']).toBe('mine');
  });

  it.each([
    [{ method: 'CONNECT' }, 'InvalidMethod'],
    [{ headers: { 'Transfer-Encoding': 'chunked' } }, 'InvalidHeader'],
    [{ headers: { 'bad name': 'x' } }, 'InvalidHeader'],
  ] as [Partial<HTTPAction>, string][])('rejects %j before sending', async (part, reason) => {
    const { url, seen } = await serve((_request, response) => response.end());
    expect(await send({ url, ...part })).toMatchObject({ kind: 'failed', reason, effect: 'None' });
    expect(seen).toEqual([]);
  });

  it('ignores proxy environment variables [SEC5]', async () => {
    const before = process.env.http_proxy;
    process.env.http_proxy = 'http://127.0.0.1:9';
    try {
      const { url } = await serve((_request, response) => response.end('direct'));
      expect(await send({ url })).toMatchObject({ kind: 'succeeded' });
    } finally {
      if (before === undefined) delete process.env.http_proxy;
      else process.env.http_proxy = before;
    }
  });
});

describe('responses', () => {
  const answering = async (
    status: number,
    headers: Record<string, string> = {},
    body = 'why',
  ): Promise<string> =>
    (await serve((_request, response) => response.writeHead(status, headers).end(body))).url;

  it.each([
    [200, undefined, 'succeeded'],
    [299, [], 'succeeded'],
    [404, undefined, 'failed'],
    [304, undefined, 'failed'],
    [404, [404], 'succeeded'],
    [503, [503], 'succeeded'],
    [200, [201], 'failed'],
    [408, undefined, 'retry'],
    [425, undefined, 'retry'],
    [429, undefined, 'retry'],
    [500, undefined, 'retry'],
    [503, undefined, 'retry'],
  ] as [number, number[] | undefined, string][])(
    '%i with successCodes %j is %s [S3.6] [S3.19]',
    async (status, codes, kind) => {
      const url = await answering(status);
      expect(await send({ url, ...(codes !== undefined && { successCodes: codes }) })).toMatchObject({
        kind,
      });
    },
  );

  it('reports and records the response on failure too [S3.19]', async () => {
    const url = await answering(503, { 'retry-after': '7' }, 'maintenance\n\u001b[31m');
    expect(await send({ url: `${url}/x`, method: 'POST' })).toEqual({
      kind: 'retry',
      reason: 'HTTPStatus',
      message: `POST ${url}/x returned 503 ("maintenance")`,
      outputs: { httpResponse: { statusCode: 503, body: 'maintenance\n' } },
      round: 'Unclear',
      effect: 'Unknown',
      afterMs: 7000,
    });
  });

  it('treats the effect of a gateway timeout as unknown', async () => {
    expect(await send({ url: await answering(504) })).toMatchObject({ kind: 'retry', round: 'Unclear' });
  });

  it('keeps 1000 characters and never splits one [S3.19]', async () => {
    const url = await answering(200, {}, 'é🚒'.repeat(100_000));
    const result = await send({ url });
    const body = result.kind === 'succeeded' ? (result.outputs?.httpResponse?.body ?? '') : '';
    expect([...body]).toHaveLength(1000);
    expect(body).toBe('é🚒'.repeat(500));
  });

  it('stops reading a body that exceeds the limit [SEC7] [S3.19]', async () => {
    let written = 0;
    const { url } = await serve((_request, response) => {
      const chunk = Buffer.alloc(65_536, 'x');
      const more = (): void => {
        while (written < 1024 ** 3) {
          written += chunk.length;
          if (!response.write(chunk)) {
            response.once('drain', more);
            return;
          }
        }
      };
      response.on('error', () => undefined);
      more();
    });
    expect(await send({ url })).toMatchObject({ kind: 'succeeded' });
    expect(written).toBeLessThan(64 * 1024 * 1024);
  });

  it('tolerates invalid UTF-8 and omits a body that cannot be decompressed [SEC7]', async () => {
    const raw = await serve((_request, response) => response.end(Buffer.from([0x61, 0xff, 0xc3, 0x00])));
    expect(await send({ url: raw.url })).toMatchObject({ outputs: { httpResponse: { body: 'a��' } } });
    const corrupt = await serve((_request, response) =>
      response.writeHead(200, { 'content-encoding': 'gzip' }).end('12345'),
    );
    expect(await send({ url: corrupt.url })).toMatchObject({
      outputs: { httpResponse: { body: '[5 bytes, gzip]', truncated: true } },
    });
  });

  it.each([
    ['gzip', gzipSync],
    ['deflate', deflateSync],
    ['deflate', deflateRawSync],
    ['br', brotliCompressSync],
  ])('decompresses %s [S3.19]', async (coding, compress) => {
    const { url } = await serve((_request, response) =>
      response.writeHead(200, { 'content-encoding': coding }).end(compress('{"ok":true}')),
    );
    expect(await send({ url })).toMatchObject({ outputs: { httpResponse: { body: '{"ok":true}' } } });
  });

  it('records an empty body as an empty string [S3.19]', async () => {
    const { url } = await serve((_request, response) => response.writeHead(204).end());
    expect(await send({ url })).toMatchObject({ outputs: { httpResponse: { statusCode: 204, body: '' } } });
  });

  it('decompresses at most 1 MiB [SEC7] [S3.19]', async () => {
    const bomb = gzipSync(Buffer.alloc(64 * 1024 * 1024, 'x'));
    const { url } = await serve((_request, response) =>
      response.writeHead(200, { 'content-encoding': 'gzip' }).end(bomb),
    );
    const before = process.memoryUsage().rss;
    expect(await send({ url })).toMatchObject({ outputs: { httpResponse: { body: 'x'.repeat(1000) } } });
    expect(process.memoryUsage().rss - before).toBeLessThan(32 * 1024 * 1024);
  });

  it('abandons an endless response when the attempt is aborted [SEC7]', async () => {
    let closed = 0;
    const { url } = await serve((_request, response) => {
      response.writeHead(200);
      const drip = setInterval(() => response.write('.'), 10);
      response.on('close', () => {
        clearInterval(drip);
        closed += 1;
      });
    });
    const signal = AbortSignal.timeout(200);
    expect(await send({ url }, { signal })).toMatchObject({
      kind: 'interrupted',
      effect: 'Unknown',
      message: `GET ${url}/ has not finished responding`,
      outputs: { httpResponse: { statusCode: 200 } },
    });
    await expect.poll(() => closed, { timeout: 10_000 }).toBe(1);
  });

  it('requires a valid certificate unless the action sets insecureSkipVerify [SEC7]', async () => {
    let requests = 0;
    const url = await serveTls((_request, response) => {
      requests += 1;
      response.end('ok');
    });
    expect(await send({ url })).toMatchObject({ kind: 'failed', reason: 'TLSError', effect: 'None' });
    expect(requests).toBe(0);
    expect(await send({ url, insecureSkipVerify: true })).toMatchObject({ kind: 'succeeded' });
  });

  it('decodes the body with the charset that the server declares', async () => {
    const { url } = await serve((_request, response) =>
      response.writeHead(200, { 'content-type': 'text/plain; charset=gbk' }).end(Buffer.from([0xd6, 0xd0])),
    );
    expect(await send({ url })).toMatchObject({ outputs: { httpResponse: { body: '中' } } });
  });

  it('fails permanently on oversized headers [SEC7]', async () => {
    const url = await listen(
      createTcpServer((socket) => {
        socket.on('error', () => undefined);
        socket.once('data', () => socket.write(`HTTP/1.1 200 OK\r\nx: ${'y'.repeat(200_000)}\r\n\r\n`));
      }),
    );
    expect(await send({ url })).toMatchObject({
      kind: 'failed',
      reason: 'InvalidResponse',
      effect: 'Unknown',
    });
  });
});

describe('no response', () => {
  it('treats a refused connection as having no effect, without assuming the same of earlier attempts', async () => {
    const { url } = await serve(() => undefined);
    closeServers();
    expect(await send({ url })).toMatchObject({
      kind: 'retry',
      reason: 'Unreachable',
      round: 'Refused',
    });
  });

  it('treats the effect of a reset connection as unknown', async () => {
    const url = await listen(
      createTcpServer((socket) => {
        socket.on('error', () => undefined);
        socket.once('data', () => socket.destroy());
      }),
    );
    expect(await send({ url })).toMatchObject({ kind: 'retry', reason: 'ConnectionLost', round: 'Unclear' });
  });

  it('does not accept a truncated response', async () => {
    const { url } = await serve((_request, response) => {
      response.writeHead(200, { 'content-length': '10' });
      response.write('half', () => response.destroy());
    });
    expect(await send({ url })).toMatchObject({
      kind: 'retry',
      reason: 'ConnectionLost',
      round: 'Unclear',
      outputs: { httpResponse: { statusCode: 200 } },
    });
  });

  it('stops waiting when it is aborted', async () => {
    const abort = new AbortController();
    const { url } = await serve(() => abort.abort());
    expect(await send({ url, method: 'POST' }, { signal: abort.signal })).toEqual({
      kind: 'interrupted',
      effect: 'Unknown',
      message: `POST ${url}/ has not responded`,
    });
  });

  it('reports a name that does not exist as unreachable', async () => {
    expect(await send({ url: 'http://nowhere.invalid/' })).toMatchObject({
      kind: 'retry',
      reason: 'Unreachable',
      round: 'Refused',
    });
  });
});

describe('redirects', () => {
  it('follows at most five [S3.20]', async () => {
    const { url, seen } = await serve((request, response) =>
      response.writeHead(302, { location: `/${Number(request.url.slice(1)) + 1}` }).end(),
    );
    expect(await send({ url: `${url}/0` })).toMatchObject({ kind: 'failed', reason: 'TooManyRedirects' });
    expect(seen).toHaveLength(6);
  });

  it('keeps the method and body on a 307, and never turns a POST into a GET [S3.21]', async () => {
    const { url, seen } = await serve((request, response) => {
      if (request.url === '/end') response.end('ok');
      else response.writeHead(Number(request.url.slice(1)), { location: '/end' }).end();
    });
    const post = { method: 'POST', body: 'x' };
    expect(await send({ url: `${url}/307`, ...post })).toMatchObject({ kind: 'succeeded' });
    for (const code of [301, 302, 303]) {
      expect(await send({ url: `${url}/${code}`, ...post })).toMatchObject({
        kind: 'failed',
        reason: 'RedirectRefused',
        effect: 'Unknown',
      });
    }
    expect(await send({ url: `${url}/302`, ...post, successCodes: [302] })).toMatchObject({
      kind: 'succeeded',
      outputs: { httpResponse: { statusCode: 302 } },
    });
    expect(seen.filter((request) => request.url === '/end')).toMatchObject([{ method: 'POST', body: 'x' }]);
  });

  it('does not follow a redirect to a blocked address [SEC5] [S3.20]', async () => {
    const { url } = await serve((_request, response) =>
      response.writeHead(307, { location: `http://0.0.0.0:${response.socket?.localPort}/` }).end(),
    );
    expect(await send({ url, method: 'POST' })).toMatchObject({
      kind: 'failed',
      reason: 'EgressRefused',
      effect: 'Unknown',
    });
  });

  it('does not follow a redirect from HTTPS to HTTP [SEC5]', async () => {
    const plain = await serve((_request, response) => response.end('ok'));
    const url = await serveTls((_request, response) =>
      response.writeHead(307, { location: plain.url }).end(),
    );
    expect(await send({ url, insecureSkipVerify: true })).toMatchObject({
      kind: 'failed',
      reason: 'EgressRefused',
      message: expect.stringContaining('is not encrypted') as string,
    });
    expect(plain.seen).toEqual([]);
  });

  it('sends no body, header or secret to another origin [SEC6] [S3.21]', async () => {
    const other = await serve((_request, response) => response.end('ok'));
    const { url } = await serve((_request, response) =>
      response.writeHead(307, { location: other.url }).end(),
    );
    const headersFrom = [{ name: 'X-Token', secretKeyRef: { name: 's', key: 'token' } }];
    for (const part of [{ headersFrom }, { headers: { 'X-Plain': '1' } }, { method: 'POST', body: 'x' }]) {
      const result = await send({ url, ...part }, { secrets: { s: { token: 'canary-7431' } } });
      expect(result).toMatchObject({ kind: 'failed', reason: 'RedirectRefused' });
      expect(JSON.stringify(result)).not.toContain('canary');
    }
    expect(other.seen).toEqual([]);
    expect(await send({ url })).toMatchObject({ kind: 'succeeded' });
  });

  it('never reports a password in a redirect URL [S3.22]', async () => {
    const { url } = await serve((_request, response) =>
      response.writeHead(302, { location: 'http://admin:hunter2@127.0.0.1:1/' }).end(),
    );
    const result = await send({ url });
    expect(result).toMatchObject({ kind: 'failed', reason: 'RedirectRefused' });
    expect(JSON.stringify(result)).not.toContain('hunter2');
  });
});

describe('protocol mismatches [S3.23]', () => {
  it('fails permanently and reports the banner when the server uses another protocol', async () => {
    const url = await listen(
      createTcpServer((socket) => {
        socket.on('error', () => undefined);
        socket.end('SSH-2.0-OpenSSH_9.0\r\n');
      }),
    );
    expect(await send({ url })).toMatchObject({
      kind: 'failed',
      reason: 'InvalidResponse',
      message: expect.stringContaining('"SSH-2.0-OpenSSH_9.0"') as string,
    });
  });

  it('fails permanently when HTTPS is sent to a plain HTTP port', async () => {
    const { url } = await serve((_request, response) => response.end());
    const result = await send({ url: url.replace('http:', 'https:') });
    expect(result).toMatchObject({ kind: 'failed', reason: 'TLSError', effect: 'None' });
    expect(JSON.stringify(result)).toContain('does not speak TLS');
  });

  it('fails permanently when plain HTTP is sent to a TLS port', async () => {
    const url = await serveTls((_request, response) => response.end());
    const result = await send({ url: url.replace('https:', 'http:'), method: 'POST', body: 'x' });
    expect(result).toMatchObject({ kind: 'failed', reason: 'InvalidResponse', effect: 'None' });
    expect(JSON.stringify(result)).toContain('use https');
  });
});

describe('the destination of a request', () => {
  it('cannot be overridden with a Host header [S3.23]', async () => {
    const { url, seen } = await serve((_request, response) => response.end());
    expect(await send({ url, headers: { Host: 'other.example' } })).toMatchObject({
      kind: 'failed',
      reason: 'InvalidHeader',
      effect: 'None',
    });
    expect(await send({ url, headers: { Host: new URL(url).host } })).toMatchObject({ kind: 'succeeded' });
    expect(seen).toHaveLength(1);
  });
});

describe('secrets', () => {
  it('are redacted from the result [SEC9] [S3.20] [S3.24]', async () => {
    const { url } = await serve((request, response) =>
      response.writeHead(500).end(JSON.stringify({ you: request.headers, at: request.url })),
    );
    const result = await send(
      { url, headersFrom: [{ name: 'X-Token', secretKeyRef: { name: 's', key: 'token' } }] },
      { secrets: { s: { token: 'can"ary-7431' } } },
    );
    expect(result.kind).toBe('retry');
    expect(JSON.stringify(result)).not.toContain('ary-7431');
    expect(JSON.stringify(result)).toContain('[redacted]');
  });

  it('fail the action with a clear error if they are missing or invalid', async () => {
    const headersFrom = [{ name: 'X-Token', secretKeyRef: { name: 's', key: 'token' } }];
    const { url } = await serve((_request, response) => response.end());
    expect(await send({ url, headersFrom })).toMatchObject({
      kind: 'failed',
      reason: 'SecretNotFound',
      message: expect.stringContaining('Secret plans/s') as string,
    });
    expect(await send({ url, headersFrom }, { secrets: { s: { other: 'x' } } })).toMatchObject({
      message: expect.stringContaining('has no key "token"') as string,
    });
    const split = await send({ url, headersFrom }, { secrets: { s: { token: 'canary\r\nx: y' } } });
    expect(split).toMatchObject({ kind: 'failed', reason: 'InvalidHeader' });
    expect(JSON.stringify(split)).not.toContain('canary');
  });

  it.each([
    ['127.0.0.1', 'succeeded'],
    ['api.example.org, 127.0.0.1', 'succeeded'],
    ['*.example.org', 'failed'],
    ['', 'failed'],
  ])('are sent only to the hosts that the Secret allows: %j [SEC6]', async (hosts, kind) => {
    const { url } = await serve((_request, response) => response.end());
    const result = await send(
      {
        url,
        headersFrom: [{ name: 'Authorization', secretKeyRef: { name: 'token', key: 'value' } }],
      },
      {
        secrets: { token: { value: 'canary' } },
        annotations: { 'dr.bkbcs.tencent.com/allowed-hosts': hosts },
      },
    );
    expect(result.kind).toBe(kind);
    if (kind === 'failed') {
      expect(result).toMatchObject({
        reason: 'SecretHostRefused',
        effect: 'None',
        message: `Secret plans/token may not be sent to 127.0.0.1: its annotation dr.bkbcs.tencent.com/allowed-hosts allows ${JSON.stringify(hosts)}`,
      });
    }
  });
});

describe('Retry-After', () => {
  it.each([
    ['120', 120_000],
    ['Thu, 01 Jan 1970 00:01:00 GMT', 60_000],
    ['Wed, 31 Dec 1969 00:00:00 GMT', 0],
    ['soon', undefined],
    [undefined, undefined],
  ])('%s', (value, milliseconds) => {
    expect(parseRetryAfter(value, 0)).toBe(milliseconds);
  });
});
