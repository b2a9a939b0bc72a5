import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import type { Payload, PayloadCodec } from '@temporalio/common';
import protocol from '@temporalio/proto';
import type { Keyring } from './keyring.js';

const proto = protocol.temporal.api.common.v1.Payload;

/** The `encoding` of an encrypted payload, as in the Temporal SDK samples. */
export const ENCRYPTED = 'binary/encrypted';
const KEY_ID = 'encryption-key-id';
const CIPHER = 'encryption-cipher';
const CIPHER_NAME = 'AES-256-GCM';
const ALGORITHM = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** A payload cannot be decrypted. The message names the key and never includes the content. */
export class PayloadSealedError extends Error {
  override name = 'PayloadSealedError';
}

/**
 * Encrypts every payload with AES-256-GCM. The data is the nonce, the ciphertext of the whole payload, and the tag. The
 * key ID is stored in plaintext metadata and authenticated as associated data. Unencrypted payloads are decoded
 * unchanged, so that encryption can be enabled while runs are in progress and manually sent signals still work.
 */
export function createEncryptionCodec(keys: Keyring): PayloadCodec {
  return {
    async encode(payloads) {
      if (payloads.length === 0) return payloads;
      const key = await keys.active();
      return payloads.map((payload) => {
        const nonce = randomBytes(NONCE_BYTES);
        const cipher = createCipheriv(ALGORITHM, key.secret, nonce).setAAD(Buffer.from(key.id));
        const encrypted = [nonce, cipher.update(proto.encode(payload).finish()), cipher.final()];
        return {
          metadata: {
            encoding: Buffer.from(ENCRYPTED),
            [CIPHER]: Buffer.from(CIPHER_NAME),
            [KEY_ID]: Buffer.from(key.id),
          },
          data: Buffer.concat([...encrypted, cipher.getAuthTag()]),
        };
      });
    },
    decode: (payloads) => Promise.all(payloads.map((payload) => decryptPayload(payload, keys))),
  };
}

async function decryptPayload(payload: Payload, keys: Keyring): Promise<Payload> {
  if (text(payload.metadata?.['encoding']) !== ENCRYPTED) return payload;
  const id = text(payload.metadata?.[KEY_ID]);
  const key = await keys.find(id);
  if (key === undefined) {
    throw new PayloadSealedError(
      `a payload was encrypted with the key "${id}", which is not in the keyring; restore the key and keep it until the runs that used it are deleted`,
    );
  }
  const data = Buffer.from(payload.data ?? []);
  try {
    if (data.length < NONCE_BYTES + TAG_BYTES) throw new Error('too short');
    const decipher = createDecipheriv(ALGORITHM, key.secret, data.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    })
      .setAAD(Buffer.from(id))
      .setAuthTag(data.subarray(-TAG_BYTES));
    const plaintext = [decipher.update(data.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()];
    return proto.decode(Buffer.concat(plaintext));
  } catch (error) {
    throw new PayloadSealedError(
      `cannot decrypt a payload with the key "${id}": the payload is corrupted, or was encrypted with a different key of the same id`,
      {
        cause: error,
      },
    );
  }
}

const text = (bytes: Uint8Array | null | undefined): string => Buffer.from(bytes ?? []).toString('utf8');
