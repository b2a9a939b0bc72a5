/** Validates user-supplied certificates and keys before they are used in a TLS handshake. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { errorMessage } from '../../api/core/errors.js';

/** A certificate or key, with a label for messages. */
export interface Pem {
  label: string;
  text: string;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * Reads a PEM file.
 *
 * @param label names the file and the setting that it comes from
 * @throws Error with a one-sentence message
 */
export function readPem(path: string, label: string): Pem {
  try {
    return { label, text: readFileSync(path, 'utf8') };
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const why = isMissing ? 'no such file' : errorMessage(error);
    throw new Error(`cannot read ${label}: ${why}; mount it, or correct the path`, { cause: error });
  }
}

/**
 * Validates a certificate and its key.
 *
 * @returns the first certificate in the PEM text
 * @throws Error with a one-sentence message if it is unparsable, has expired, or does not match the key
 */
export function validateKeyPair(cert: Pem, key: Pem, now: Date): X509Certificate {
  const certificate = parseValidCertificate(cert, now);
  if (!certificate.checkPrivateKey(parsePrivateKey(key)))
    throw new Error(
      `${cert.label} does not match ${key.label}: provide a certificate and key from the same pair`,
    );
  return certificate;
}

/**
 * Validates a CA bundle. Expired certificates are allowed as long as one certificate is valid.
 *
 * @throws Error with a one-sentence message
 */
export function validateCaBundle({ label, text }: Pem, now: Date): void {
  const [first = text, ...others] = text.match(CERTIFICATE) ?? [];
  const isValid = (block: string): boolean => {
    try {
      parseValidCertificate({ label, text: block }, now);
      return true;
    } catch {
      return false;
    }
  };
  if (!others.some(isValid)) parseValidCertificate({ label, text: first }, now);
}

function parseValidCertificate({ label, text }: Pem, now: Date): X509Certificate {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(text);
  } catch (error) {
    throw new Error(`${label} is not a PEM certificate: replace it with one`, { cause: error });
  }
  const from = new Date(certificate.validFrom);
  const until = new Date(certificate.validTo);
  if (until <= now) throw new Error(`${label} expired on ${until.toISOString()}: renew it`);
  if (from > now)
    throw new Error(
      `${label} is not valid before ${from.toISOString()}: replace it, or correct the system clock`,
    );
  return certificate;
}

function parsePrivateKey({ label, text }: Pem): KeyObject {
  try {
    return createPrivateKey(text);
  } catch (error) {
    throw new Error(`${label} is not an unencrypted PEM private key: replace it with one`, {
      cause: error,
    });
  }
}
