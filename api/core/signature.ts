/**
 * Ed25519 signatures over a purpose and canonical JSON. They replace seals for remote components, because a verifier
 * cannot forge a signature.
 */
import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto';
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
  };
}

/** Whether one of the keys signed the value for this purpose. Malformed keys and signatures do not match. */
export function isSignedBy(publicKeys: readonly string[], purpose: string, signed: Signed<unknown>): boolean {
  return publicKeys.some((x) => {
    try {
      const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
      return verify(null, messageOf(purpose, signed.value), key, Buffer.from(signed.signature, 'base64url'));
    } catch {
      return false;
    }
  });
}
