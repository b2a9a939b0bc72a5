/**
 * Ed25519 signatures over a purpose and canonical JSON. They replace seals for remote components, because a verifier
 * cannot forge a signature. Files are signed as plain bytes, with a key of their own, so that `openssl` can verify them.
 */
import { createHash, createPrivateKey, createPublicKey, sign, verify, type KeyObject } from 'node:crypto';
import { canonicalJson } from './json.js';

export interface Signed<T> {
  value: T;
  /** base64url */
  signature: string;
}

/** The holder of a private key. */
export interface Signer {
  /** 32 bytes in base64url. */
  publicKey: string;
  sign<T>(purpose: string, value: T): Signed<T>;
  /** Returns the raw signature, 64 bytes. It covers no purpose, so never use one key for both methods. */
  signBytes(bytes: Uint8Array): Buffer;
}

/** Length of the secret seed from which a key is derived. */
export const SEED_BYTES = 32;
/** The bytes before the seed in the PKCS #8 encoding of an Ed25519 key (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');

const messageOf = (purpose: string, value: unknown): Buffer => Buffer.from(canonicalJson([purpose, value]));

/** @throws Error if the seed is not {@link SEED_BYTES} bytes long */
export function createSigner(seed: Uint8Array): Signer {
  if (seed.length !== SEED_BYTES)
    throw new Error(`a signing key must have ${SEED_BYTES} bytes; this one has ${seed.length}`);
  const key = createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' });
  return {
    publicKey: createPublicKey(key).export({ format: 'jwk' }).x ?? '',
    sign: (purpose, value) => ({
      value,
      signature: sign(null, messageOf(purpose, value), key).toString('base64url'),
    }),
    signBytes: (bytes) => sign(null, bytes, key),
  };
}

const toKeyObject = (x: string): KeyObject =>
  createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });

/** Whether one of the keys signed the value for this purpose. Malformed keys and signatures do not match. */
export function isSignedBy(publicKeys: readonly string[], purpose: string, signed: Signed<unknown>): boolean {
  return publicKeys.some((x) => {
    try {
      const key = toKeyObject(x);
      return verify(null, messageOf(purpose, signed.value), key, Buffer.from(signed.signature, 'base64url'));
    } catch {
      return false;
    }
  });
}

/** A public key in the form that other tools read. */
export interface PemPublicKey {
  /** The first 16 hex digits of the SHA-256 of the key's DER encoding. */
  id: string;
  pem: string;
}

const KEY_ID_DIGITS = 16;
const PEM_BLOCK = /-----BEGIN PUBLIC KEY-----[A-Za-z0-9+/=\s]*-----END PUBLIC KEY-----/g;

function describeKey(key: KeyObject): PemPublicKey {
  const digest = createHash('sha256').update(key.export({ type: 'spki', format: 'der' }));
  return {
    id: digest.digest('hex').slice(0, KEY_ID_DIGITS),
    pem: key.export({ type: 'spki', format: 'pem' }).toString(),
  };
}

/** @param publicKey as in {@link Signer} */
export const toPemPublicKey = (publicKey: string): PemPublicKey => describeKey(toKeyObject(publicKey));

/** Returns the Ed25519 public keys in a text. Other keys, and malformed ones, could verify nothing and are left out. */
export function parsePemPublicKeys(text: string): PemPublicKey[] {
  return [...text.matchAll(PEM_BLOCK)].flatMap(([pem]) => {
    try {
      const key = createPublicKey(pem);
      return key.asymmetricKeyType === 'ed25519' ? [describeKey(key)] : [];
    } catch {
      return [];
    }
  });
}

/** Returns the key that made a signature with `signBytes`, if it is among the keys. */
export const findSigningKey = (
  keys: readonly PemPublicKey[],
  bytes: Uint8Array,
  signature: Uint8Array,
): PemPublicKey | undefined => keys.find(({ pem }) => verify(null, bytes, pem, signature));
