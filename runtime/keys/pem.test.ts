import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { validateCaBundle, validateKeyPair, readPem } from './pem.js';
import { readTemporalConfig } from '../temporal/config.js';
import { issueCertificate, createCertificateAuthority, validFor } from './x509.js';
import type { KeyPair } from './x509.js';

const DAY_MS = 86_400_000;
const now = new Date('2026-06-01T00:00:00Z');
const later = new Date(now.getTime() + 3 * DAY_MS);
const validity = validFor(now, 2 * DAY_MS);

let folder: string;
let ca: KeyPair;
let client: KeyPair;
let other: KeyPair;
let env: Record<string, string>;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-pem-'));
  ca = await createCertificateAuthority('ca', validity);
  const issue = () => issueCertificate(ca, { commonName: 'c', usage: ['client'], validity });
  [client, other] = await Promise.all([issue(), issue()]);
  const files = { ca: ca.cert, cert: client.cert, key: client.key, other: other.key, junk: 'junk' };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  env = {
    TEMPORAL_ADDRESS: 'temporal:7233',
    TEMPORAL_TLS_SERVER_CA_CERT_PATH: join(folder, 'ca'),
    TEMPORAL_TLS_CLIENT_CERT_PATH: join(folder, 'cert'),
    TEMPORAL_TLS_CLIENT_KEY_PATH: join(folder, 'key'),
  };
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const pem = (text: string) => ({ label: 'it', text });

describe('externally managed certificates', () => {
  it('must be a matching pair within the validity period', () => {
    expect(validateKeyPair(pem(client.cert), pem(client.key), now).subject).toContain('CN=c');
    expect(() => validateKeyPair(pem(client.cert), pem(client.key), later)).toThrow(
      /it expired on .*renew it/,
    );
    expect(() => validateKeyPair(pem(client.cert), pem(client.key), new Date(0))).toThrow(
      /is not valid before .*: replace it/,
    );
    expect(() => validateKeyPair(pem(client.cert), pem(other.key), now)).toThrow(/does not match/);
    expect(() => validateKeyPair(pem('x'), pem(client.key), now)).toThrow('it is not a PEM certificate');
    expect(() => validateKeyPair(pem(client.cert), pem('x'), now)).toThrow(
      'it is not an unencrypted PEM private key',
    );
    expect(() => readPem(join(folder, 'nowhere'), 'it')).toThrow(/cannot read it: no such file/);
  });

  it('in a CA bundle may be expired as long as one is valid', async () => {
    const next = await createCertificateAuthority('next', validFor(later, DAY_MS));
    expect(() => {
      validateCaBundle(pem(ca.cert + next.cert), later);
    }).not.toThrow();
    expect(() => {
      validateCaBundle(pem(ca.cert), later);
    }).toThrow('expired on');
    expect(() => {
      validateCaBundle(pem('junk'), now);
    }).toThrow('not a PEM certificate');
  });
});

describe('the Temporal configuration', () => {
  it('comes from environment variables, with defaults', () => {
    expect(readTemporalConfig({}, now)).toMatchObject({ address: 'localhost:7233', namespace: 'default' });
    const read = readTemporalConfig({ ...env, TEMPORAL_NAMESPACE: 'dr' }, now);
    expect(read).toMatchObject({ address: 'temporal:7233', namespace: 'dr' });
    expect(read.connectionOptions.tls).toMatchObject({ clientCertPair: {} });
  });

  it.each([
    [
      'a missing CA file',
      { TEMPORAL_TLS_SERVER_CA_CERT_PATH: '/nowhere' },
      /cannot read the Temporal CA certificate \(TEMPORAL_TLS_SERVER_CA_CERT_PATH=\/nowhere\): no such file; mount it/,
    ],
    [
      'an invalid CA file',
      { TEMPORAL_TLS_SERVER_CA_CERT_PATH: 'junk' },
      /Temporal CA certificate .* is not a PEM certificate/,
    ],
    [
      'the key of another certificate',
      { TEMPORAL_TLS_CLIENT_KEY_PATH: 'other' },
      /Temporal client certificate .*CLIENT_CERT_PATH=.* does not match the Temporal client key .*CLIENT_KEY_PATH=.*: provide/,
    ],
    [
      'no key',
      { TEMPORAL_TLS_CLIENT_KEY_PATH: '' },
      /Temporal client certificate \(TEMPORAL_TLS_CLIENT_CERT_…\) is set without the Temporal client key.*set TEMPORAL_TLS_CLIENT_KEY_PATH too/,
    ],
  ])('with %s is rejected with a one-sentence error', (_, change, message) => {
    const wrong = Object.fromEntries(
      Object.entries({ ...env, ...change })
        .filter(([, value]) => value !== '')
        .map(([name, value]) => [name, ['junk', 'other'].includes(value) ? join(folder, value) : value]),
    );
    expect(() => readTemporalConfig(wrong, now)).toThrow(message);
  });

  it('with expired certificates is rejected', () => {
    expect(() => readTemporalConfig(env, later)).toThrow(/expired on 2026-06-03.*renew it/);
  });
});
