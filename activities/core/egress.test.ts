import { createServer } from 'node:http';
import { networkInterfaces } from 'node:os';
import type { AddressInfo } from 'node:net';
import { Client } from 'undici';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { errorMessage } from '../../api/core/errors.js';
import { createEgressPolicy } from './egress.js';
import type { EgressOptions } from './egress-rules.js';
import type { HostResolver } from './addresses.js';

const server = createServer((_request, response) => response.end('here'));
let port = 0;

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  port = (server.address() as AddressInfo).port;
});
afterAll(() => server.close());
afterEach(() => {
  vi.useRealTimers();
});

const rejectionFor = (url: string, options: EgressOptions = {}): string | undefined =>
  createEgressPolicy(options).refuse(new URL(url));

/** Sends a request to `host:port`, using the given DNS resolver. */
async function fetchFrom(host: string, resolve: HostResolver, options: EgressOptions = {}): Promise<string> {
  const policy = createEgressPolicy(options, resolve);
  const client = new Client(`http://${host}:${port}`, {
    connect: policy.connector({ insecure: false, onConnect: () => undefined }),
    pipelining: 0,
  });
  try {
    const response = await client.request({ method: 'GET', path: '/' });
    return await response.body.text();
  } catch (error) {
    return `${(error as Error).name}: ${errorMessage(error)}`;
  } finally {
    await client.destroy();
  }
}

describe('addresses that are blocked by default', () => {
  it.each([
    ['http://127.0.0.1/', 'loopback'],
    ['http://127.255.0.9/', 'loopback'],
    ['http://2130706433/', 'loopback'],
    ['http://0177.0.0.1/', 'loopback'],
    ['http://0x7f.1/', 'loopback'],
    ['http://127.1/', 'loopback'],
    ['http://[::1]/', 'loopback'],
    ['http://[::ffff:127.0.0.1]/', 'loopback'],
    ['http://[::127.0.0.1]/', 'loopback'],
    ['http://[64:ff9b::7f00:1]/', 'loopback'],
    ['http://[2002:7f00:1::]/', 'loopback'],
    ['http://[64:ff9b:1::7f00:1]/', 'special'],
    // The embedded IPv4 address is not in the last 32 bits.
    ['http://[64:ff9b:1:a9fe:a9:fe00:808:808]/', 'special'],
    ['http://[2001:0:4136:e378:8000:63bf:3fff:fdd2]/', 'special'],
    ['http://[::ffff:0:7f00:1]/', 'loopback'],
    ['http://192.31.196.1/', 'special'],
    ['http://169.254.169.254/latest/meta-data', 'link-local'],
    ['http://[::ffff:a9fe:a9fe]/', 'link-local'],
    ['http://2852039166/', 'link-local'],
    ['http://[fe80::1]/', 'link-local'],
    ['http://[fd00:ec2::254]/', 'metadata'],
    ['http://100.100.100.200/', 'metadata'],
    ['http://168.63.129.16/', 'metadata'],
    ['http://0.0.0.0/', 'unspecified'],
    ['http://[::]/', 'unspecified'],
    ['http://0.1.2.3/', 'unspecified'],
    ['http://224.0.0.1/', 'multicast'],
    ['http://255.255.255.255/', 'broadcast'],
    ['http://10.0.0.7:2379/', 'control plane'],
    ['http://10.0.0.7:10250/', 'control plane'],
    ['https://kubernetes.default.svc/', 'own API'],
    ['https://KUBERNETES.default.svc./', 'own API'],
    ['ftp://example.com/', 'scheme'],
    ['file:///etc/passwd', 'scheme'],
    ['http://user:secret@example.com/', 'user name'],
  ])('rejects %s [SEC5] [S1.6]', (url, why) => {
    expect(rejectionFor(url)).toContain(why);
  });

  it('never includes the password in the message', () => {
    expect(rejectionFor('http://user:hunter22@example.com/')).not.toContain('hunter22');
  });

  it.each(['http://10.1.2.3/', 'https://192.168.0.1:8443/', 'http://[fd12::1]/', 'https://example.com/'])(
    'allows %s without a list [S1.6]',
    (url) => expect(rejectionFor(url)).toBeUndefined(),
  );
});

describe('allow and deny lists', () => {
  it('allows only listed names, and matches wildcards against subdomains only', () => {
    const options = { allow: ['api.example.org', '*.example.net'] };
    expect(rejectionFor('https://api.example.org/', options)).toBeUndefined();
    expect(rejectionFor('https://a.b.example.net/', options)).toBeUndefined();
    expect(rejectionFor('https://example.net/', options)).toContain('allow list');
    expect(rejectionFor('https://evilexample.net/', options)).toContain('allow list');
    expect(rejectionFor('http://10.0.0.1/', options)).toContain('allow list');
  });

  it('allows an otherwise blocked address only if a CIDR in the allow list covers it', () => {
    const options = { allow: ['127.0.0.0/8', 'fd00::/8'] };
    expect(rejectionFor('http://127.0.0.1/', options)).toBeUndefined();
    expect(rejectionFor('http://[::ffff:127.0.0.1]/', options)).toBeUndefined();
    expect(rejectionFor('http://10.0.0.1/', options)).toContain('allow list');
    expect(rejectionFor('http://169.254.169.254/', options)).toContain('link-local');
  });

  it('gives the deny list precedence over the allow list', () => {
    const options = { allow: ['10.0.0.0/8', 'x.example'], deny: ['10.0.0.1', 'x.example'] };
    expect(rejectionFor('http://10.0.0.1/', options)).toContain('deny list');
    expect(rejectionFor('http://x.example/', options)).toContain('deny list');
    expect(rejectionFor('http://10.0.0.2/', options)).toBeUndefined();
  });

  it('reports which entry is invalid', () => {
    expect(() => createEgressPolicy({ allow: ['https://x/'] })).toThrow('allow list: "https://x/"');
  });
});

describe('connections', () => {
  const loopback: HostResolver = () => Promise.resolve([{ address: '127.0.0.1', family: 4 }]);

  it('connects to the address that was checked [S1.6]', async () => {
    expect(await fetchFrom('site.example', loopback, { allowLoopback: true })).toBe('here');
  });

  it('rejects a name that resolves to loopback [SEC5]', async () => {
    expect(await fetchFrom('rebind.example', loopback)).toContain(
      'EgressRefused: rebind.example (127.0.0.1) is a loopback',
    );
  });

  it('rejects a name that resolves to both an allowed and a blocked address [SEC5]', async () => {
    const mixed: HostResolver = () =>
      Promise.resolve([
        { address: '127.0.0.1', family: 4 },
        { address: '::ffff:0.0.0.0', family: 6 },
      ]);
    expect(await fetchFrom('mixed.example', mixed, { allowLoopback: true })).toContain('unspecified');
  });

  it('resolves a name only once, so DNS rebinding has no effect [SEC5] [S1.6]', async () => {
    let calls = 0;
    const rebinding: HostResolver = () => {
      calls += 1;
      return Promise.resolve([{ address: calls === 1 ? '127.0.0.1' : '0.0.0.0', family: 4 }]);
    };
    expect(await fetchFrom('twice.example', rebinding, { allowLoopback: true })).toBe('here');
    expect(calls).toBe(1);
  });

  it('suggests the allow list only when it would help', () => {
    const hint = "to the worker's egress allow list";
    expect(rejectionFor('http://127.0.0.1/')).toContain(`add the address ${hint}`);
    expect(rejectionFor('http://x.example/', { allow: ['y.example'] })).toContain(`add it ${hint}`);
    expect(rejectionFor('http://x.example/', { deny: ['x.example'] })).not.toContain(hint);
    expect(rejectionFor('ftp://x.example/')).not.toContain(hint);
    expect(rejectionFor('http://u:p@x.example/')).not.toContain(hint);
    const never = [{ host: 'x.example', port: 80, what: 'ours' }];
    expect(rejectionFor('http://x.example/', { never })).not.toContain(hint);
  });

  it("blocks the cluster's own API on every loopback address, even if loopback is allowed [SEC5]", async () => {
    const options = { allowLoopback: true, apiServers: [`https://127.0.0.1:${port}`] };
    expect(await fetchFrom('127.0.0.1', loopback, options)).toContain("cluster's own API");
    const other: HostResolver = () => Promise.resolve([{ address: '127.0.0.2', family: 4 }]);
    expect(await fetchFrom('other.example', other, options)).toContain("cluster's own API");
  });

  it("blocks the cluster's own API when its URL uses a host name [SEC5] [S1.6]", async () => {
    const options = { allowLoopback: true, apiServers: [`https://api.internal:${port}`] };
    expect(await fetchFrom('innocent.example', loopback, options)).toContain("cluster's own API");
  });
});

describe("Drover's own endpoints", () => {
  const everything = ['0.0.0.0/0', '::/0', '*.example', 'temporal', 'localhost'];
  /** Endpoints given as a local address, a remote address, a name and a CIDR. */
  const never = [
    { host: '127.0.0.1', port: 7233, what: "Temporal's frontend" },
    { host: '10.1.2.3', port: 8233, what: "Temporal's Web UI" },
    { host: 'Temporal.example.', port: 8080, what: "Temporal's Web UI" },
    { host: '*.internal.example', port: 9090, what: 'metrics' },
    { host: '10.244.0.0/16', port: 7243, what: "Temporal's HTTP API" },
    { host: 'fd00::/8', port: 7243, what: "Temporal's HTTP API" },
  ];
  const options: EgressOptions = { allow: everything, allowLoopback: true, never };
  const own = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .map(({ address, family }) => (family === 'IPv6' ? `[${address.split('%')[0]}]` : address));

  it.each([
    'http://127.0.0.1:7233/',
    'http://127.0.0.1:7233',
    'https://127.0.0.1:7233/api/v1/namespaces',
    'http://127.255.0.9:7233/',
    'http://2130706433:7233/',
    'http://0x7f000001:7233/',
    'http://0x7F.1:7233/',
    'http://0177.0.0.1:7233/',
    'http://0177.0x0.1:7233/',
    'http://127.1:7233/',
    'http://１２７.0.0.1:7233/',
    'http://127。0。0。1:7233/',
    'http://0.0.0.0:7233/',
    'http://0:7233/',
    'http://[::]:7233/',
    'http://[::1]:7233/',
    'http://[0:0:0:0:0:0:0:1]:7233/',
    'http://[::ffff:127.0.0.1]:7233/',
    'http://[::ffff:7f00:1]:7233/',
    'http://[::ffff:0:0]:7233/',
    'http://[::127.0.0.1]:7233/',
    'http://[64:ff9b::7f00:1]:7233/',
    'http://[64:ff9b:1::7f00:1]:7233/',
    'http://[2002:7f00:1::]:7233/',
    'http://[::ffff:0:7f00:1]:7233/',
    'http://10.1.2.3:8233/',
    'http://167838211:8233/',
    'http://012.1.2.3:8233/',
    'http://[::ffff:10.1.2.3]:8233/',
    'http://[64:ff9b::a01:203]:8233/',
    'http://temporal.example:8080/',
    'http://TEMPORAL.example:8080/',
    'http://temporal.example.:8080/',
    'http://%74emporal.example:8080/',
    'http://a.internal.example:9090/',
    'http://A.B.internal.example.:9090/',
    'http://10.244.7.7:7243/',
    'http://[fd12::1]:7243/',
    ...own.map((address) => `http://${address}:7233/`),
  ])('blocks %s regardless of the allow list [SEC5]', (url) => {
    expect(rejectionFor(url, options)).toContain("actions cannot reach Drover's own endpoints");
  });

  it.each([
    'http://127.0.0.1:7234/',
    'http://10.1.2.4:8233/',
    'http://temporal.example/',
    'http://internal.example:9090/',
    'http://10.245.0.1:7243/',
  ])('does not block %s', (url) => expect(rejectionFor(url, options)).toBeUndefined());

  it('are recognized by the current and recent addresses of their names [SEC5]', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    let answers = true;
    const names: HostResolver = (host) => {
      if (host !== 'temporal.example') return Promise.resolve([{ address: '127.0.0.1', family: 4 }]);
      return answers
        ? Promise.resolve([{ address: '::ffff:127.0.0.1', family: 6 }])
        : Promise.reject(new Error('no answer'));
    };
    const policy = createEgressPolicy(
      { allow: everything, never: [{ host: 'temporal.example', port, what: "Temporal's frontend" }] },
      names,
    );
    const signal = new AbortController().signal;
    for (const host of ['innocent.example', 'other.example', '127.0.0.2', '0x7f.1', 'localhost', '0']) {
      await expect(policy.connect({ host, port, signal })).rejects.toThrow(/is Temporal's frontend/);
    }
    expect(policy.refuse(new URL(`http://[::1]:${port}`))).toContain("Temporal's frontend");
    answers = false;
    vi.setSystemTime(Date.now() + 60_000);
    await expect(policy.connect({ host: 'late.example', port, signal })).rejects.toThrow(/frontend/);
  });

  it('do not delay other requests while their names cannot be resolved', async () => {
    const names: HostResolver = (host) =>
      host === 'temporal.example'
        ? new Promise(() => undefined)
        : Promise.resolve([{ address: '127.0.0.1', family: 4 }]);
    const before = Date.now();
    const never = [{ host: 'temporal.example', port: 7233, what: "Temporal's frontend" }];
    expect(await fetchFrom('site.example', names, { allowLoopback: true, never })).toBe('here');
    expect(Date.now() - before).toBeLessThan(3000);
  });

  it('are also blocked for email, which accepts host forms that a URL does not', async () => {
    const policy = createEgressPolicy({ allow: everything, never });
    const { signal } = new AbortController();
    for (const host of ['127.0.0.1', '[::1]', '2130706433', '0x7f.1', '::ffff:127.0.0.1', 'LOCALHOST.']) {
      await expect(policy.connect({ host, port: 7233, signal }), host).rejects.toThrow(
        /cannot reach Drover's own endpoints/,
      );
    }
  });
});
