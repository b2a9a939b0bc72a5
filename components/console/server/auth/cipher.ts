/** Encrypts and authenticates the values that a browser keeps for the server (O10.2). */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { packJson, unpackJson } from './pack.js';

/** A value that was sealed for one purpose does not open for another. */
type Purpose = 'session' | 'activity' | 'link' | 'oidc';

export interface Cipher {
  seal(purpose: Purpose, value: object): string;
  /** Returns undefined if the text was changed, or was sealed with another key or purpose. */
  open<T>(purpose: Purpose, text: string): T | undefined;
}

const ALGORITHM = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;
const MIN_KEY_LENGTH = 32;

export const createRandomKey = (): string => randomBytes(32).toString('base64url');

/** @throws Error if the secret is too short */
export function createCipher(secret: string): Cipher {
  const { length } = secret.trim();
  if (length < MIN_KEY_LENGTH)
    throw new Error(
      `the session key has ${length} characters; it needs at least ${MIN_KEY_LENGTH}, such as the output of "openssl rand -base64 32"`,
    );
  const key = Buffer.from(hkdfSync('sha256', secret.trim(), '', 'drover console', 32));
  return {
    seal(purpose, value) {
      const iv = randomBytes(IV_BYTES);
      const cipher = createCipheriv(ALGORITHM, key, iv).setAAD(Buffer.from(purpose));
      const encrypted = [cipher.update(packJson(value)), cipher.final()];
      return Buffer.concat([iv, cipher.getAuthTag(), ...encrypted]).toString('base64url');
    },
    open<T>(purpose: Purpose, text: string) {
      const bytes = Buffer.from(text, 'base64url');
      try {
        const decipher = createDecipheriv(ALGORITHM, key, bytes.subarray(0, IV_BYTES), {
          authTagLength: TAG_BYTES,
        });
        decipher.setAAD(Buffer.from(purpose)).setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES));
        const plain = [decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES)), decipher.final()];
        return unpackJson(Buffer.concat(plain)) as T;
      } catch {
        return undefined;
      }
    },
  };
}
