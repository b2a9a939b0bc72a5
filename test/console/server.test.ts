/** The console's guards, sessions and writes, over HTTP. The API server is a mock that records what reaches it. */
import { request as httpRequest } from 'node:http';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { GROUP } from '../../api/core/group.js';
import { buildView } from '../../api/view-models.js';
import { resolveOwnPage } from '../../components/console/server/auth/oidc.js';
import type { StreamMessage } from '../../components/console/protocol.js';
import { reservePort } from '../../scripts/test-port.js';
import { serveSampleConsole, type SampleConsole } from './support/sample-api.js';
import { createSamples } from './support/samples.js';

const MINUTE = 60_000;
const { run, plan, terraform } = createSamples();
let site: SampleConsole;
let now: number;
let cookie: string;

beforeEach(async () => {
  now = Date.now();
  cookie = '';
  site = await serveSampleConsole([run, plan, terraform], { now: () => now });
});
afterEach(() => site.close());

/** Sends a request as the console's page would, and keeps the cookie. `fetch` cannot set Host. */
function send(path: string, body?: object, headers: Record<string, string | undefined> = {}) {
  const all = { cookie, origin: site.url, 'content-type': 'application/json', 'x-drover': '1', ...headers };
  const options = {
    path,
    method: body ? 'POST' : 'GET',
    headers: Object.fromEntries(Object.entries(all).filter(([, value]) => value)),
  };
  return new Promise<{ status: number; reason?: string; message?: string; headers: Record<string, unknown> }>(
    (resolve, reject) => {
      httpRequest(site.url, options, (response) => {
        cookie = response.headers['set-cookie']?.[0].split(';')[0] ?? cookie;
        void response.toArray().then((chunks) => {
          const isJson = response.headers['content-type'] === 'application/json';
          resolve({
            status: response.statusCode,
            headers: response.headers,
            ...(isJson && (JSON.parse(chunks.join('')) as object)),
          });
        });
      })
        .once('error', reject)
        .end(body && JSON.stringify(body));
    },
  );
}

const signIn = (token = 'user-token') => send('/api/sign-in/token', { token });
const jwt = (claims: object) => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`;

async function openStream(topic: string) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const response = await fetch(`${site.url}/api/stream?topic=${encodeURIComponent(topic)}`, {
    headers: { cookie },
    signal: stop.signal,
  });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  /** Returns the next message other than a ping, or undefined at the end of the stream. */
  const next = async (): Promise<StreamMessage | undefined> => {
    const end = text.indexOf('\n\n');
    if (end < 0) {
      const { done, value } = await reader.read();
      text += value;
      return done ? undefined : next();
    }
    const message = JSON.parse(text.slice('data: '.length, end)) as StreamMessage;
    text = text.slice(end + 2);
    return message.type === 'ping' ? next() : message;
  };
  return { status: response.status, next, close: () => stop.abort() };
}

function requestFor(
  object: typeof run | typeof plan | typeof terraform,
  plural: string,
  id: string,
  inputs = {},
) {
  const { step, write } = buildView(object).operations.find((operation) => operation.id === id);
  const { name, namespace, uid } = object.metadata;
  return {
    object: { group: object.apiVersion.split('/')[0], plural, name, namespace, uid },
    operation: { id, step, write },
    inputs,
    nameSuffix: 'x7k2p',
  };
}
const skip = () => requestFor(run, 'drplanexecutions', 'skip', { reason: 'done by hand' });

describe('a session [O10.2]', () => {
  it('is an HttpOnly, strict cookie that does not reveal the token', async () => {
    const { headers } = await signIn();
    expect(String(headers['set-cookie'])).toMatch(
      /^drover-session-\d+=[\w-]+; Max-Age=28800; Path=\/; HttpOnly; SameSite=Strict$/,
    );
    expect(Buffer.from(cookie.split('=')[1], 'base64url').toString()).not.toContain('user-token');
    expect(await send('/api/session')).toMatchObject({ status: 200, user: 'on-call', method: 'token' });
  });

  it('has the prefix __Host- behind https', async () => {
    await site.close();
    const port = await reservePort();
    site = {
      ...(await serveSampleConsole([], { url: 'https://dr.example.com', port })),
      url: `http://127.0.0.1:${port}`,
    };
    const { headers } = await send(
      '/api/sign-in/token',
      { token: 't' },
      { host: 'dr.example.com', origin: 'https://dr.example.com' },
    );
    expect(String(headers['set-cookie'])).toMatch(/^__Host-drover-session=.*; Secure$/);
  });

  it('ends after an idle hour, after eight hours, and with its token', async () => {
    const statusAfter = async (minutes: number) => {
      now += minutes * MINUTE;
      return (await send('/api/session')).status;
    };
    await signIn();
    expect(await statusAfter(60)).toBe(401);
    await signIn();
    for (let step = 0; step < 9; step += 1) expect(await statusAfter(50)).toBe(200);
    expect(await statusAfter(30)).toBe(401);
    await signIn(jwt({ exp: (now + 10 * MINUTE) / 1000 }));
    expect([await statusAfter(9), await statusAfter(1)]).toEqual([200, 401]);
  });

  it('is rejected after a sign-out, which also ends its streams, or if its cookie was changed', async () => {
    await signIn();
    const copy = cookie;
    const changed = `${copy.slice(0, -9)}${copy.at(-9) === 'A' ? 'B' : 'A'}${copy.slice(-8)}`;
    expect(await send('/api/session', undefined, { cookie: changed })).toMatchObject({
      status: 401,
      reason: 'InvalidSession',
    });
    const stream = await openStream(`list/${GROUP}/drplans//`);
    await stream.next();
    await send('/api/sign-out', {});
    expect(await stream.next()).toBeUndefined();
    expect(await send('/api/session', undefined, { cookie: copy })).toMatchObject({
      status: 401,
      reason: 'SessionEnded',
    });
  });

  it.each([
    [jwt({ exp: 1 }), 'TokenExpired', 'Create a new one'],
    ['x'.repeat(16_000), 'TokenTooLarge', 'fewer claims'],
    ['Bearer x\r\nImpersonate-User: admin', 'InvalidToken', 'Paste only the token'],
  ])('does not start with a bad token, which is not sent on (%#)', async (token, reason, advice) => {
    expect(await signIn(token)).toMatchObject({ reason, message: expect.stringContaining(advice) });
    expect([cookie, site.requests]).toEqual(['', []]);
  });
});

describe('a sign-in [O10.1]', () => {
  const redeem = (link: string) => send('/api/sign-in/link', { code: link.split('#code=')[1] });

  it('by link works once, for five minutes, and not with a session cookie as the code', async () => {
    const [first, second] = [site.link(), site.link()];
    expect(await redeem(first)).toMatchObject({ status: 200 });
    expect(await redeem(first)).toMatchObject({
      status: 401,
      reason: 'LinkUsed',
      message: expect.stringContaining('drover console'),
    });
    expect(await redeem(`#code=${cookie.split('=')[1]}`)).toMatchObject({ reason: 'InvalidLink' });
    now += 5 * MINUTE + 1;
    expect(await redeem(second)).toMatchObject({ reason: 'LinkExpired' });
  });

  it('by link is refused for a link from before the start, which an earlier process may have accepted', async () => {
    now -= 1;
    const link = site.link();
    now += 1;
    expect(await redeem(link)).toMatchObject({ reason: 'LinkExpired' });
  });

  it.each(['https://other.example/', '//other.example', '/\\other.example', 'javascript:alert(1)'])(
    'by OIDC does not return to %s',
    (next) => {
      expect(resolveOwnPage(next, new URL('https://dr.example.com'))).toBe('https://dr.example.com/');
    },
  );
});

describe('the browser guards [O10.11]', () => {
  it.each([
    { origin: 'https://other.example' },
    { origin: undefined },
    { 'x-drover': undefined },
    { 'content-type': 'text/plain' },
  ])('reject a write with %o', async (headers) => {
    await signIn();
    expect(await send('/api/operations', skip(), headers)).toMatchObject({
      status: 403,
      reason: 'WrongOrigin',
    });
    expect(site.writes()).toEqual([]);
  });

  it('reject another Host, and allow only own scripts and no framing', async () => {
    expect(await send('/', undefined, { host: 'other.example' })).toMatchObject({
      status: 421,
      message: expect.stringContaining(site.url),
    });
    expect((await send('/')).headers['content-security-policy']).toMatch(
      /^default-src 'self';.*frame-ancestors 'none'/,
    );
  });
});

describe('the allow-list [O10.10]', () => {
  it.each([
    'list//secrets/shop/',
    'list/rbac.authorization.k8s.io/roles/shop/',
    `object/${GROUP}/drplans/../shop`,
    `object/${GROUP}/drplans/shop/..`,
    `object/${GROUP}/drplans/shop/%2e%2e`,
    `object/${GROUP}/drplans/shop/shop/status`,
    `events/${GROUP}/drplans/shop/a,type=Normal`,
    `log/${GROUP}/drplans/shop/shop`,
    `constructor/${GROUP}/drplans/shop/shop`,
  ])('refuses the topic %s, and sends only discovery', async (topic) => {
    site.hooks.intercept = ({ url }, response) => {
      const groups = [GROUP, 'rbac.authorization.k8s.io'].map((name) => ({
        name,
        preferredVersion: { version: 'v1' },
      }));
      const body = {
        '/apis': { groups },
        '/apis/rbac.authorization.k8s.io/v1': { resources: [{ name: 'roles', kind: 'Role' }] },
      }[url];
      return body !== undefined && Boolean(response.end(JSON.stringify(body)));
    };
    await signIn();
    expect(await (await openStream(topic)).next()).toMatchObject({
      type: 'refused',
      problem: { reason: 'NotFound' },
    });
    expect(
      site.requests.map(({ url }) => url).filter((url) => !/^\/apis(\/[^/]+\/[^/]+)?$|selfsubject/.test(url)),
    ).toEqual([]);
  });

  it.each(['/api/v1/secrets', '/apis', '/../package.json', '/api/report?namespace=shop&name=..'])(
    'has no path %s',
    async (path) => {
      await signIn();
      expect(await send(path)).toMatchObject({ status: 404 });
    },
  );

  it("sends one annotation with the UID, the user's token and no header of the browser", async () => {
    await signIn();
    expect(
      await send('/api/operations', skip(), { 'impersonate-user': 'admin', authorization: 'Bearer other' }),
    ).toMatchObject({ status: 200 });
    const { headers, body } = site.writes().at(0)!;
    expect(JSON.parse(body)).toEqual({
      metadata: {
        uid: run.metadata.uid,
        annotations: { [`${GROUP}/skip`]: expect.stringContaining('done by hand') },
      },
    });
    expect(headers.authorization).toBe('Bearer user-token');
    expect([site.writes().slice(1), headers.cookie, headers['impersonate-user'], headers.origin]).toEqual([
      [],
      undefined,
      undefined,
      undefined,
    ]);
  });

  it('writes nothing that the current view does not offer', async () => {
    await signIn();
    const request = skip();
    const write = { kind: 'annotations', annotations: { other: 'x' } };
    for (const change of [
      { operation: { ...request.operation, write } },
      { object: { ...request.object, uid: 'other' } },
    ])
      expect(await send('/api/operations', { ...request, ...change })).toMatchObject({
        status: 409,
        reason: 'NoLongerOffered',
      });
    expect(await send('/api/operations', { ...request, inputs: {} })).toMatchObject({
      reason: 'InvalidInput',
    });
    const emergency = requestFor(plan, 'drplans', 'emergency', { confirmation: 'shoq' });
    expect(await send('/api/operations', emergency)).toMatchObject({
      message: 'The input "confirmation" must be "shop".',
    });
    expect(site.writes()).toEqual([]);
  });

  it('does not approve a Terraform plan that replaced the one the user read', async () => {
    await signIn();
    const approve = requestFor(terraform, 'terraformruns', 'approve', {
      acknowledgements: ['WorkspaceChanged'],
    });
    site.update({ ...terraform, status: { ...terraform.status, planDigest: 'f'.repeat(64) } });
    expect(await send('/api/operations', approve)).toMatchObject({ reason: 'NoLongerOffered' });
    site.update(terraform);
    expect(await send('/api/operations', approve)).toMatchObject({ status: 200 });
  });

  it.each([
    [401, 'SessionEnded'],
    [403, 'Refusal'],
    [500, 'ClusterUnavailable'],
    [0, 'OutcomeUnknown'],
  ])('does not repeat a write after the status %i', async (status, reason) => {
    await signIn();
    site.hooks.intercept = ({ method }, response) =>
      method === 'PATCH' &&
      Boolean(status === 0 ? response.destroy() : response.writeHead(status).end('{"reason":"Refusal"}'));
    expect(await send('/api/operations', skip())).toMatchObject({ reason });
    expect(site.writes()).toHaveLength(1);
  });
});

describe('the stream [O10.6]', () => {
  it('sends a snapshot, a small patch, stale during an outage, and a snapshot after it', async () => {
    await signIn();
    const stream = await openStream(`object/${GROUP}/drplanexecutions/shop/${run.metadata.name}`);
    expect(await stream.next()).toMatchObject({ type: 'snapshot', state: { tone: 'waiting' } });
    await expect.poll(site.watchCount).toBe(1);
    site.update({ ...run, status: { ...run.status, message: 'new' } });
    expect(await stream.next()).toMatchObject({
      type: 'patch',
      operations: [{ op: 'add', path: '/message', value: 'new' }],
    });
    site.hooks.intercept = (_, response) => Boolean(response.writeHead(503).end('{"message":"down"}'));
    site.disconnect();
    let message = await stream.next();
    expect(message).toMatchObject({ type: 'stale' });
    site.hooks.intercept = () => false;
    while (message.type === 'stale') message = await stream.next();
    expect(message).toMatchObject({ type: 'snapshot', state: { message: 'new' } });
  });

  it('serves 20 of 50 tabs, and leaves no watch behind', async () => {
    await signIn();
    const streams = await Promise.all(
      Array.from({ length: 50 }, () => openStream(`list/${GROUP}/drplans//`)),
    );
    expect(streams.filter(({ status }) => status === 429)).toHaveLength(30);
    await expect.poll(site.watchCount, { timeout: 30_000 }).toBe(20);
    for (const stream of streams) stream.close();
    await expect.poll(site.watchCount, { timeout: 30_000 }).toBe(0);
    expect((await openStream(`list/${GROUP}/drplans//`)).status).toBe(200);
  });
});
