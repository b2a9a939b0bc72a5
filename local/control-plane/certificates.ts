import { existsSync } from 'node:fs';
import { chmod, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  issueCertificate,
  createCertificateAuthority,
  generateSigningKeyPair,
  validFor,
} from '../../runtime/keys/x509.js';
import type { CertificateRequest, KeyPair, Validity } from '../../runtime/keys/x509.js';
import { writePrivateFileAtomically } from '../data/state.js';

const lifetimeMs = 10 * 365 * 24 * 60 * 60 * 1000;

/**
 * A CA stored in a directory (`<name>.crt`, `<name>.key`) and created on first use. Certificates are valid for ten
 * years, because they are only useful on this machine and are deleted with the data directory.
 */
export class CertificateAuthority {
  readonly #folder: string;
  readonly #pair: KeyPair;

  private constructor(folder: string, pair: KeyPair) {
    this.#folder = folder;
    this.#pair = pair;
  }

  /** Opens the CA `name` in `folder`, creating it if it does not exist. */
  static async open(folder: string, name: string): Promise<CertificateAuthority> {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await chmod(folder, 0o700);
    const create = (): Promise<KeyPair> => createCertificateAuthority(`drover embedded ${name}`, tenYears());
    return new CertificateAuthority(folder, await loadOrCreatePair(folder, name, create));
  }

  /** The CA certificate in PEM format. */
  get certificate(): string {
    return this.#pair.cert;
  }

  /**
   * Returns the requested certificate from the directory, or issues it if it does not exist.
   *
   * @param request.name the file name without an extension
   */
  async issue(request: Omit<CertificateRequest, 'validity'> & { name: string }): Promise<KeyPair> {
    const { name, ...rest } = request;
    return loadOrCreatePair(this.#folder, name, () =>
      issueCertificate(this.#pair, { ...rest, validity: tenYears() }),
    );
  }
}

/** Creates the signing key pair for service account tokens if it does not exist, and returns its files. */
export async function ensureServiceAccountKeys(
  folder: string,
): Promise<{ privateKey: string; publicKey: string }> {
  const privateKey = join(folder, 'service-account.key');
  const publicKey = join(folder, 'service-account.pub');
  if (!existsSync(publicKey)) {
    const keys = await generateSigningKeyPair();
    await writePrivateFileAtomically(privateKey, keys.privateKey);
    await writePrivateFileAtomically(publicKey, keys.publicKey);
  }
  return { privateKey, publicKey };
}

/** Loads a certificate and its key from a directory, creating them if they do not exist. */
async function loadOrCreatePair(
  folder: string,
  name: string,
  create: () => Promise<KeyPair>,
): Promise<KeyPair> {
  const certFile = join(folder, `${name}.crt`);
  const keyFile = join(folder, `${name}.key`);
  if (existsSync(certFile)) {
    return { cert: await readFile(certFile, 'utf8'), key: await readFile(keyFile, 'utf8') };
  }
  const pair = await create();
  // Write the certificate last, so that its presence implies that the key exists.
  await writePrivateFileAtomically(keyFile, pair.key);
  await writePrivateFileAtomically(certFile, pair.cert);
  return pair;
}

const tenYears = (): Validity => validFor(new Date(), lifetimeMs);
