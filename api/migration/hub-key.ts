/** A hub agent's keys: Ed25519 to sign statements, and HPKE (RFC 9180) for data that only the agent may read (M4.8). */
import { hkdfSync, type webcrypto } from 'node:crypto';
import { Aes256Gcm, CipherSuite, DhkemP256HkdfSha256, HkdfSha256 } from '@hpke/core';
import { createSigner, SEED_BYTES, type Signer } from '../core/signature.js';

/** A hub's key pair, including the private operations. */
export interface HubIdentity {
  /** `<signing key>.<encryption key>`. This is the value that an administrator trusts. */
  publicKey: string;
  signer: Signer;
  /** Rejects if the ciphertext was modified, or was encrypted for another key or context. */
  decrypt(encrypted: string, context: string): Promise<string>;
}

/** Encrypts text for the holder of a hub's key. Decryption requires the same context. */
export type EncryptForHub = (text: string, to: { publicKey: string; context: string }) => Promise<string>;

const cipherSuite = (): CipherSuite =>
  new CipherSuite({ kem: new DhkemP256HkdfSha256(), kdf: new HkdfSha256(), aead: new Aes256Gcm() });
const toBytes = (text: string, encoding: 'base64url' | 'utf8'): ArrayBuffer =>
  new Uint8Array(Buffer.from(text, encoding)).buffer;
const encode = (bytes: ArrayBuffer): string => Buffer.from(bytes).toString('base64url');

/** Whether a string has the format of a hub's public key. */
export const isHubKey = (text: string): boolean => /^[\w-]{43}\.[\w-]{87}$/.test(text);

/** The part of a hub's public key that verifies signatures. */
export const signingKeyOf = (publicKey: string): string => publicKey.split('.')[0] ?? '';

/** Derives both keys from one secret. */
export async function deriveHubIdentity(seed: Uint8Array): Promise<HubIdentity> {
  const derive = (use: string): ArrayBuffer => hkdfSync('sha256', seed, '', `drover hub ${use}`, SEED_BYTES);
  const suite = cipherSuite();
  const signer = createSigner(new Uint8Array(derive('signing')));
  const recipientKey = (await suite.kem.deriveKeyPair(derive('encryption'))) as webcrypto.CryptoKeyPair;
  return {
    signer,
    publicKey: `${signer.publicKey}.${encode(await suite.kem.serializePublicKey(recipientKey.publicKey))}`,
    async decrypt(encrypted, context) {
      const [enc = '', text = ''] = encrypted.split('.');
      const opened = await suite.open(
        { recipientKey, enc: toBytes(enc, 'base64url'), info: toBytes(context, 'utf8') },
        toBytes(text, 'base64url'),
      );
      return Buffer.from(opened).toString('utf8');
    },
  };
}

export const encryptForHub: EncryptForHub = async (text, { publicKey, context }) => {
  const suite = cipherSuite();
  const recipientPublicKey = (await suite.kem.deserializePublicKey(
    toBytes(publicKey.split('.')[1] ?? '', 'base64url'),
  )) as webcrypto.CryptoKey;
  const { enc, ct } = await suite.seal(
    { recipientPublicKey, info: toBytes(context, 'utf8') },
    toBytes(text, 'utf8'),
  );
  return `${encode(enc)}.${encode(ct)}`;
};
