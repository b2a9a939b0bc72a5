/** Generates certificates and keys in PEM format. Private keys use PKCS #8. */
import 'reflect-metadata';
import { randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

/** A certificate and its private key. */
export interface KeyPair {
  cert: string;
  key: string;
}

/** A certificate's validity period. */
export interface Validity {
  notBefore: Date;
  notAfter: Date;
}

/** One certificate to issue. */
export interface CertificateRequest {
  /** For a client certificate, the user name. */
  commonName: string;
  /** For a client certificate, the groups. */
  organizations?: readonly string[];
  /** For a server certificate, the DNS names and IP addresses. */
  hosts?: readonly string[];
  usage: readonly ('client' | 'server')[];
  /** The end is capped at the CA's expiry. */
  validity: Validity;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const MAX_SKEW_MS = 60 * 60 * 1000;

/** Returns a validity period that starts now, backdated slightly to allow for clock skew. */
export function validFor(now: Date, lifetimeMs: number): Validity {
  const skew = Math.min(MAX_SKEW_MS, lifetimeMs / 10);
  return { notBefore: new Date(now.getTime() - skew), notAfter: new Date(now.getTime() + lifetimeMs) };
}

/** Creates a CA that can sign leaf certificates but not other CAs. */
export async function createCertificateAuthority(commonName: string, validity: Validity): Promise<KeyPair> {
  const keys = await generateKeys();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ CN: [commonName] }],
    ...validity,
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: pemOf(cert), key: await privatePem(keys) };
}

/** Issues a certificate for a new key. */
export async function issueCertificate(ca: KeyPair, request: CertificateRequest): Promise<KeyPair> {
  const { commonName, organizations = [], hosts = [], usage, validity } = request;
  const issuer = new x509.X509Certificate(ca.cert);
  const keys = await generateKeys();
  const cert = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [{ CN: [commonName] }, ...organizations.map((name) => ({ O: [name] }))],
    issuer: issuer.subjectName,
    notBefore: validity.notBefore,
    notAfter: validity.notAfter < issuer.notAfter ? validity.notAfter : issuer.notAfter,
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: await readPrivateKey(ca.key),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(
        usage.map((one) => x509.ExtendedKeyUsage[one === 'client' ? 'clientAuth' : 'serverAuth']),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
      ...(hosts.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(hosts.map(alternativeName))]),
    ],
  });
  return { cert: pemOf(cert), key: await privatePem(keys) };
}

export async function generateSigningKeyPair(): Promise<{ privateKey: string; publicKey: string }> {
  const keys = await generateKeys();
  const spki = await webcrypto.subtle.exportKey('spki', keys.publicKey);
  return {
    privateKey: await privatePem(keys),
    publicKey: `${x509.PemConverter.encode(spki, 'PUBLIC KEY')}\n`,
  };
}

const generateKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);

const alternativeName = (value: string): { type: 'dns' | 'ip'; value: string } => ({
  type: isIP(value) === 0 ? 'dns' : 'ip',
  value,
});

// DER requires a positive integer without a leading zero byte.
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes.toString('hex');
}

const pemOf = (cert: x509.X509Certificate): string => `${cert.toString('pem')}\n`;

async function privatePem({ privateKey }: webcrypto.CryptoKeyPair): Promise<string> {
  return `${x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')}\n`;
}

function readPrivateKey(pem: string): Promise<webcrypto.CryptoKey> {
  return webcrypto.subtle.importKey('pkcs8', x509.PemConverter.decodeFirst(pem), ALGORITHM, true, ['sign']);
}
