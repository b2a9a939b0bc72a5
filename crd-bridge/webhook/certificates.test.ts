import { X509Certificate } from 'node:crypto';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { renewCertificates, validityOf } from './certificates.js';
import type { CertificateMaterial } from './certificates.js';

const HOUR = 3_600_000;
const start = new Date('2030-01-01T00:00:00Z');
const lifetimes = { servingMs: 90 * HOUR, authorityMs: 3600 * HOUR };
const at = (hours: number, hosts = ['127.0.0.1', 'drover-webhook.ns.svc']) => ({
  hosts,
  lifetimes,
  now: new Date(start.getTime() + hours * HOUR),
});
const countCAs = ({ caBundle }: CertificateMaterial): number => caBundle.match(/BEGIN/g)?.length ?? 0;
const isTrusted = ({ cert, caBundle }: CertificateMaterial): boolean => {
  const blocks = caBundle.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? [];
  return blocks.some((ca) => new X509Certificate(cert).verify(new X509Certificate(ca).publicKey));
};

describe('certificates', () => {
  it('are created once and renewed after two thirds of their lifetime', async () => {
    const { material: first, changed } = await renewCertificates(undefined, at(0));
    expect(changed).toBe(true);
    expect(await renewCertificates(first, at(58))).toEqual({ material: first, changed: false });
    const { material: second } = await renewCertificates(first, at(62));
    expect(second.cert).not.toBe(first.cert);
    expect(second.caBundle).toBe(first.caBundle);
    expect(validityOf(second.cert)?.until).toEqual(new Date(start.getTime() + (62 + 90) * HOUR));
    expect(isTrusted(second)).toBe(true);
  });

  it('serve TLS for every host to clients that trust the CA', async () => {
    const { material } = await renewCertificates(undefined, { ...at(0), now: new Date() });
    const server = createServer(material, (_, response) => response.end('hello'));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const get = (servername?: string, ca = material.caBundle): Promise<string> =>
      new Promise((resolve, reject) => {
        request(
          { host: '127.0.0.1', port, ca, ...(servername !== undefined && { servername }) },
          (response) => {
            response.setEncoding('utf8').on('data', resolve);
          },
        )
          .on('error', reject)
          .end();
      });
    expect(await get()).toBe('hello');
    expect(await get('drover-webhook.ns.svc')).toBe('hello');
    await expect(get('elsewhere.ns.svc')).rejects.toThrow(/altname/i);
    const { material: other } = await renewCertificates(undefined, { ...at(0), now: new Date() });
    await expect(get(undefined, other.caBundle)).rejects.toThrow(/certificate/);
    server.close();
    server.closeAllConnections();
  });

  it('keep the previous CA next to a new one, and keep its serving certificate until renewal is due', async () => {
    let { material } = await renewCertificates(undefined, at(0));
    // Renew repeatedly, as a bridge does, until the CA has reached two thirds of its lifetime.
    for (let hour = 35; hour <= 2380; hour += 35)
      ({ material } = await renewCertificates(material, at(hour)));
    expect(countCAs(material)).toBe(1);
    const before = material;
    ({ material } = await renewCertificates(before, at(2402)));
    expect(countCAs(material)).toBe(2);
    expect(material.caKey).not.toBe(before.caKey);
    expect(material.cert).toBe(before.cert);
    expect(isTrusted(material)).toBe(true);
    for (let hour = 2415; hour <= 3710; hour += 35) {
      ({ material } = await renewCertificates(material, at(hour)));
      expect(isTrusted(material)).toBe(true);
      expect((validityOf(material.cert)?.until.getTime() ?? 0) > start.getTime() + hour * HOUR).toBe(true);
    }
    // The first CA has expired.
    expect(countCAs(material)).toBe(1);
  });

  it('are regenerated if a part is unreadable, mismatched or issued for other hosts', async () => {
    const { material } = await renewCertificates(undefined, at(0));
    const { material: other } = await renewCertificates(undefined, at(0));
    for (const broken of [
      { ...material, cert: 'nonsense' },
      { ...material, key: other.key },
      { ...material, cert: other.cert, key: other.key },
      { caBundle: '', caKey: '', cert: '', key: '' },
    ]) {
      const { material: repaired, changed } = await renewCertificates(broken, at(1));
      expect(changed).toBe(true);
      expect(isTrusted(repaired)).toBe(true);
    }
    const { material: lost } = await renewCertificates({ ...material, caKey: 'nonsense' }, at(1));
    expect(countCAs(lost)).toBe(2);
    expect(lost.cert).toBe(material.cert);
    const { material: moved } = await renewCertificates(material, at(1, ['::1', 'other.ns.svc']));
    expect(new X509Certificate(moved.cert).checkIP('::1')).toBe('::1');
  });
});
