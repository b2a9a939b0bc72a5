/**
 * Generates the webhook server's self-signed CA and serving certificate. Pure except for key generation: the caller
 * provides the time and stores the result.
 */
import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { issueCertificate, createCertificateAuthority, validFor } from '../../runtime/keys/x509.js';

/** The certificates and keys of a webhook server, in PEM. */
export interface CertificateMaterial {
  /** The CAs to trust: the current one first, then earlier ones that have not expired. */
  caBundle: string;
  /** The key of the current CA. */
  caKey: string;
  /** Serving certificate. */
  cert: string;
  key: string;
}

export interface CertificateLifetimes {
  authorityMs: number;
  servingMs: number;
}

export interface CertificateRenewal {
  material: CertificateMaterial;
  /** Whether any part was renewed. */
  changed: boolean;
}

const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * Returns certificates that are valid at `now`. Replaces any that are past two thirds of their lifetime, unreadable, or
 * issued for other hosts. A new CA is only added to the bundle. The serving certificate is kept until its own renewal,
 * so that clients trust the new CA before it signs anything.
 */
export async function renewCertificates(
  present: Partial<CertificateMaterial> | undefined,
  options: { hosts: readonly string[]; now: Date; lifetimes: CertificateLifetimes },
): Promise<CertificateRenewal> {
  const { hosts, now, lifetimes } = options;
  const trusted = parseCaBundle(present?.caBundle).filter((ca) => expiryOf(ca) > now);
  const newest = trusted[0];
  let caKey = present?.caKey ?? '';
  let bundle = trusted;
  if (newest === undefined || isRenewalDue(newest, now) || !matchesKey(newest, caKey)) {
    // A unique name distinguishes successive CAs in a bundle.
    const name = `drover webhook authority ${randomBytes(4).toString('hex')}`;
    const made = await createCertificateAuthority(name, validFor(now, lifetimes.authorityMs));
    caKey = made.key;
    bundle = [new X509Certificate(made.cert), ...trusted];
  }
  const [issuer] = bundle;
  if (issuer === undefined) throw new Error('unreachable: a CA was just created');
  const caBundle = bundle.map((ca) => ca.toString()).join('');
  if (isServingCertificateUsable(present, bundle, hosts, now)) {
    const { cert = '', key = '' } = present ?? {};
    return { material: { caBundle, caKey, cert, key }, changed: caBundle !== present?.caBundle };
  }
  const serving = await issueCertificate(
    { cert: issuer.toString(), key: caKey },
    {
      commonName: 'drover webhook',
      hosts,
      usage: ['server'],
      validity: validFor(now, lifetimes.servingMs),
    },
  );
  return { material: { caBundle, caKey, ...serving }, changed: true };
}

export interface Validity {
  from: Date;
  until: Date;
}

/** Undefined if the certificate cannot be parsed. */
export function validityOf(cert: string): Validity | undefined {
  const found = read(cert);
  return found === undefined ? undefined : { from: new Date(found.validFrom), until: expiryOf(found) };
}

/** Whether a certificate is past two thirds of its lifetime. */
const isRenewalDue = (cert: X509Certificate, now: Date): boolean => {
  const from = Date.parse(cert.validFrom);
  return now.getTime() >= from + ((expiryOf(cert).getTime() - from) * 2) / 3;
};

const expiryOf = (cert: X509Certificate): Date => new Date(cert.validTo);

function isServingCertificateUsable(
  present: Partial<CertificateMaterial> | undefined,
  trusted: readonly X509Certificate[],
  hosts: readonly string[],
  now: Date,
): boolean {
  const cert = read(present?.cert);
  if (cert === undefined || isRenewalDue(cert, now) || !matchesKey(cert, present?.key ?? '')) return false;
  const coversHosts = hosts.every(
    (host) => (isIP(host) === 0 ? cert.checkHost(host) : cert.checkIP(host)) !== undefined,
  );
  return coversHosts && trusted.some((ca) => cert.checkIssued(ca) && cert.verify(ca.publicKey));
}

function matchesKey(cert: X509Certificate, key: string): boolean {
  try {
    return cert.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

function read(pem: string | undefined): X509Certificate | undefined {
  try {
    return pem === undefined ? undefined : new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

const parseCaBundle = (bundle: string | undefined): X509Certificate[] =>
  (bundle?.match(PEM_BLOCK) ?? []).flatMap((pem) => read(pem) ?? []);
