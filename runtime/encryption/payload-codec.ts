import type { Payload, PayloadCodec } from '@temporalio/common';
import protocol from '@temporalio/proto';
import { decryptBytes, encryptBytes } from './cipher.js';
import type { Keyring } from './keyring.js';

const proto = protocol.temporal.api.common.v1.Payload;

/** The `encoding` of an encrypted payload, as in the Temporal SDK samples. */
export const ENCRYPTED = 'binary/encrypted';
const KEY_ID = 'encryption-key-id';
const CIPHER = 'encryption-cipher';
const CIPHER_NAME = 'AES-256-GCM';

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
      return payloads.map((payload) => ({
        metadata: {
          encoding: Buffer.from(ENCRYPTED),
          [CIPHER]: Buffer.from(CIPHER_NAME),
          [KEY_ID]: Buffer.from(key.id),
        },
        data: encryptBytes(key.secret, key.id, proto.encode(payload).finish()),
      }));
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
    return proto.decode(decryptBytes(key.secret, id, data));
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
