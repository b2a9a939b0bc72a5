/**
 * Signatures in minisign format: Ed25519 over the BLAKE2b digest of a file. Users can verify them offline with
 * `minisign -V`, which Linux distributions package, and a one-line public key.
 */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';

export interface SigningKey {
  /** The public key that users pass to `minisign -P`. */
  publicKey: string;
  /** The public key in minisign's file format. */
  publicFile: string;
  /**
   * Signs a file's content and returns the text of the `.minisig` file.
   *
   * @param comment - a single line that is also signed
   */
  sign(content: Buffer, comment: string): string;
}

/** A public key in DER ends with its 32 bytes. */
const RAW_KEY_BYTES = 32;
const KEY_ID_BYTES = 8;

/**
 * Loads a signing key.
 *
 * @param pem - an Ed25519 private key (`openssl genpkey -algorithm ed25519`)
 * @throws Error if it is not an Ed25519 private key
 */
export function openSigningKey(pem: string): SigningKey {
  return signingKey(createPrivateKey(pem));
}

/** Generates a key that is never stored. */
export const throwawayKey = (): SigningKey => signingKey(generateKeyPairSync('ed25519').privateKey);

function signingKey(key: KeyObject): SigningKey {
  if (key.asymmetricKeyType !== 'ed25519')
    throw new Error(`the signing key is of type ${key.asymmetricKeyType}; only ed25519 is allowed`);
  const raw = createPublicKey(key).export({ type: 'spki', format: 'der' }).subarray(-RAW_KEY_BYTES);
  const id = createHash('sha256').update(raw).digest().subarray(0, KEY_ID_BYTES);
  const name = id.toString('hex').toUpperCase();
  const publicKey = Buffer.concat([Buffer.from('Ed'), id, raw]).toString('base64');
  return {
    publicKey,
    publicFile: `untrusted comment: minisign public key ${name}\n${publicKey}\n`,
    sign(content, comment) {
      if (/[\r\n]/.test(comment)) throw new Error('the comment of a signature must be a single line');
      // "ED" means that the digest is signed, not the content.
      const signature = sign(null, createHash('blake2b512').update(content).digest(), key);
      const whole = sign(null, Buffer.concat([signature, Buffer.from(comment)]), key);
      return [
        `untrusted comment: signature from drover's release key ${name}`,
        Buffer.concat([Buffer.from('ED'), id, signature]).toString('base64'),
        `trusted comment: ${comment}`,
        whole.toString('base64'),
        '',
      ].join('\n');
    },
  };
}
