import { createServer } from 'node:http';
import { createServer as createHttp2, createSecureServer } from 'node:http2';
import type { AddressInfo, Server } from 'node:net';
import { createServer as createTcp } from 'node:net';
import type { SecureServerOptions } from 'node:http2';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { listen } from '../http-server.js';
import { issueCertificate, createCertificateAuthority, validFor } from '../keys/x509.js';
import type { KeyPair } from '../keys/x509.js';
import { explainTemporalUnreachable } from './unreachable.js';

const now = new Date();
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const open: Server[] = [];
let ca: KeyPair;
let otherCa: KeyPair;
let server: KeyPair;
let expired: KeyPair;
let client: KeyPair;
beforeAll(async () => {
  const validity = validFor(now, DAY_MS);
  [ca, otherCa] = await Promise.all([
    createCertificateAuthority('a', validity),
    createCertificateAuthority('b', validity),
  ]);
  const past = { notBefore: new Date(now.getTime() - DAY_MS), notAfter: new Date(now.getTime() - HOUR_MS) };
  const request = { commonName: 's', hosts: ['localhost'], usage: ['server'] as const };
  [server, expired, client] = await Promise.all([
    issueCertificate(ca, { ...request, validity }),
    issueCertificate(ca, { ...request, validity: past }),
    issueCertificate(otherCa, { commonName: 'c', usage: ['client'], validity }),
  ]);
});
const close = (): void => {
  for (const one of open.splice(0)) one.close();
};
afterEach(close);
afterAll(close);

async function serve(one: Server): Promise<string> {
  open.push(one);
  await listen(one, { host: '127.0.0.1', port: 0, setting: 'test' });
  return `localhost:${(one.address() as AddressInfo).port}`;
}
const secure = (options: SecureServerOptions): Promise<string> => serve(createSecureServer(options));
const tls = (ca: KeyPair, pair?: KeyPair) => ({
  serverRootCACertificate: Buffer.from(ca.cert),
  ...(pair !== undefined && { clientCertPair: { crt: Buffer.from(pair.cert), key: Buffer.from(pair.key) } }),
});
const explain = (
  address: string,
  options: Parameters<typeof explainTemporalUnreachable>[0]['connectionOptions'] = {},
) => explainTemporalUnreachable({ address, connectionOptions: options }, 1_000);

describe('explainTemporalUnreachable', () => {
  it('explains a refused connection, an unknown host name and a timeout', async () => {
    const address = await serve(createTcp());
    close();
    expect(await explain(address)).toMatch(/connection to localhost:.* refused: check TEMPORAL_ADDRESS/);
    expect(await explain('no-such-name.invalid:7233')).toMatch(/cannot resolve the host name in .*: check/);
    expect(await explain(await serve(createTcp()))).toMatch(
      /no response from .* within 1 s.*NetworkPolicies/,
    );
  });

  it('explains a TLS mismatch and a server that is not Temporal', async () => {
    const { cert, key } = server;
    expect(await explain(await secure({ cert, key }))).toMatch(/requires TLS.*set TEMPORAL_TLS=true/);
    expect(await explain(await serve(createServer()))).toMatch(/not a Temporal frontend/);
    expect(await explain(await serve(createHttp2()), { tls: tls(ca) })).toMatch(
      /does not use TLS: unset TEMPORAL_TLS/,
    );
  });

  it('explains server certificate errors', async () => {
    const { cert, key } = server;
    const address = await secure({ cert, key });
    expect(await explain(address, { tls: tls(otherCa) })).toMatch(
      /signed by an untrusted CA: set TEMPORAL_TLS_SERVER_CA_CERT_PATH/,
    );
    expect(await explain(address, { tls: { ...tls(ca), serverNameOverride: 'else' } })).toMatch(
      /not valid for "else": set TEMPORAL_TLS_SERVER_NAME/,
    );
    expect(await explain(await secure({ cert: expired.cert, key: expired.key }), { tls: tls(ca) })).toMatch(
      /server certificate has expired: renew it/,
    );
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'explains client certificate errors with %s',
    async (maxVersion) => {
      const { cert, key } = server;
      const address = await secure({ cert, key, ca: ca.cert, requestCert: true, maxVersion });
      expect(await explain(address, { tls: tls(ca) })).toMatch(
        /requires a client certificate: set TEMPORAL_TLS_CLIENT_CERT_PATH/,
      );
      expect(await explain(address, { tls: tls(ca, client) })).toMatch(/rejected the client certificate/);
    },
  );

  it('returns undefined when an HTTP/2 server responds', async () => {
    const { cert, key } = server;
    expect(await explain(await serve(createHttp2()))).toBeUndefined();
    expect(await explain(await secure({ cert, key }), { tls: tls(ca) })).toBeUndefined();
  });
});
