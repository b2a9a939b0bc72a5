import { isIP } from 'node:net';
import type { KubeClient } from '../../kube/client.js';
import { ignoring, isAlreadyExists, isConflict } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { validateCaBundle, validateKeyPair, readPem } from '../../runtime/keys/pem.js';
import { renewCertificates } from './certificates.js';
import type { CertificateLifetimes, CertificateMaterial } from './certificates.js';

/** A serving certificate and key, with the CAs that clients must trust. */
export interface ServingCertificate {
  cert: string;
  key: string;
  /** Absent if another tool injects the CA bundle. */
  caBundle?: string;
}

/** Provides certificates. It is polled, and each result is valid at that moment. */
export interface CertificateSource {
  read(): Promise<ServingCertificate>;
}

/** Name of the Secret that all replicas share. */
export const TLS_SECRET = 'drover-webhook-tls';

const ATTEMPTS = 5;

/**
 * Certificates that the bridge generates and stores in a Secret, so that all replicas serve the same one. Any replica
 * renews a certificate that is past two thirds of its lifetime. The Secret's resourceVersion resolves races.
 */
export function createSelfSignedCertificateSource(options: {
  kube: KubeClient;
  namespace: string;
  /** Default: {@link TLS_SECRET}. */
  secret?: string;
  hosts: readonly string[];
  lifetimes: CertificateLifetimes;
  now?: () => Date;
}): CertificateSource {
  const { kube, namespace, hosts, lifetimes, now = () => new Date() } = options;
  const key = { apiVersion: 'v1', kind: 'Secret', namespace, name: options.secret ?? TLS_SECRET };
  /** Used to restore a deleted Secret, so that API servers that trust the current CA keep working. */
  let last: CertificateMaterial | undefined;

  async function attempt(): Promise<CertificateMaterial | undefined> {
    const secret = await kube.get<KubeObject & { data?: Record<string, string> }>(key);
    const present = secret === undefined ? last : decode(secret.data);
    const { material, changed } = await renewCertificates(present, { hosts, lifetimes, now: now() });
    if (!changed && secret !== undefined) return material;
    const wanted = {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'kubernetes.io/tls',
      metadata: {
        namespace,
        name: key.name,
        ...(secret?.metadata.resourceVersion !== undefined && {
          resourceVersion: secret.metadata.resourceVersion,
        }),
      },
      data: encode(material),
    };
    // If another replica wins the race, use its certificates.
    const written = secret === undefined ? kube.create(wanted) : kube.replace(wanted);
    return written.then(() => material).catch(ignoring(isAlreadyExists, isConflict));
  }

  return {
    async read() {
      for (let n = 0; n < ATTEMPTS; n += 1) {
        const material = await attempt();
        if (material === undefined) continue;
        last = material;
        return material;
      }
      throw new Error(
        `cannot write Secret ${namespace}/${TLS_SECRET}: update conflict after ${ATTEMPTS} attempts`,
      );
    },
  };
}

/**
 * Externally managed certificate files, such as a mounted cert-manager Secret.
 *
 * @param options.host the host name that the API server uses to call the webhooks
 */
export function createFileCertificateSource(
  files: { cert: string; key: string; ca?: string },
  { host, now = () => new Date() }: { host: string; now?: () => Date },
): CertificateSource {
  // eslint-disable-next-line @typescript-eslint/require-await -- a failed read must reject, not throw
  const read = async (): Promise<ServingCertificate> => {
    const cert = readPem(files.cert, `the webhook certificate (--webhook-cert=${files.cert})`);
    const key = readPem(files.key, `the webhook key (--webhook-key=${files.key})`);
    const certificate = validateKeyPair(cert, key, now());
    if ((isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) === undefined)
      throw new Error(
        `${cert.label} is not valid for "${host}", which the API server uses to call the webhooks; issue a certificate that includes this name`,
      );
    const serving = { cert: cert.text, key: key.text };
    if (files.ca === undefined) return serving;
    const ca = readPem(files.ca, `the webhook CA (--webhook-ca=${files.ca})`);
    validateCaBundle(ca, now());
    return { ...serving, caBundle: ca.text };
  };
  return { read };
}

const FIELDS = {
  caBundle: 'ca.crt',
  caKey: 'ca.key',
  cert: 'tls.crt',
  key: 'tls.key',
} as const satisfies Record<keyof CertificateMaterial, string>;

function decode(data: Record<string, string> | undefined): Partial<CertificateMaterial> {
  const read = (field: string): string => Buffer.from(data?.[field] ?? '', 'base64').toString('utf8');
  return {
    caBundle: read(FIELDS.caBundle),
    caKey: read(FIELDS.caKey),
    cert: read(FIELDS.cert),
    key: read(FIELDS.key),
  };
}

const encode = (material: CertificateMaterial): Record<string, string> =>
  Object.fromEntries(
    (Object.keys(FIELDS) as (keyof CertificateMaterial)[]).map((part) => [
      FIELDS[part],
      Buffer.from(material[part]).toString('base64'),
    ]),
  );
