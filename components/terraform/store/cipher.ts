/**
 * Encrypts stored content and binds it to its location, so that any modification, truncation or relocation is detected
 * (T9.1). Each item has its own key, derived from a keyring key and a random salt that is stored with it, so no key and
 * nonce pair is ever reused.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';
import type { EncryptionKey, Keyring } from '../../../runtime/encryption/keyring.js';
import { StoreDamaged } from './backend.js';
import { splitIntoBlocks } from './blocks.js';

/** The size of the chunks in which a blob is encrypted. */
export const CHUNK_BYTES = 1024 ** 2;

const ALGORITHM = 'aes-256-gcm';
const SALT_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** The first byte of encrypted content, which identifies its type and format. */
const RECORD = 1;
const BLOB = 2;
/** A chunk's authenticated data records whether it is the last, so a truncated blob fails to decrypt. */
const MORE = Buffer.from([0]);
const LAST = Buffer.from([1]);

/**
 * Encrypts and decrypts stored content. `location` identifies where the content belongs, and decryption fails for any
 * other location.
 */
export interface StoreCipher {
  encryptRecord(location: string, content: Uint8Array): Promise<Buffer>;
  /** @throws StoreDamaged */
  decryptRecord(location: string, encrypted: Uint8Array): Promise<Buffer>;
  encryptBlob(location: string, source: AsyncIterable<Uint8Array>): AsyncIterable<Buffer>;
  /**
   * Yields only authenticated chunks. Throws StoreDamaged if one fails authentication, at the latest at the end of the
   * stream.
   */
  decryptBlob(location: string, encrypted: AsyncIterable<Uint8Array>): AsyncIterable<Buffer>;
  /** Computes a keyed digest, which reveals nothing about the content without the key. */
  keyedDigest(location: string, digest: string): Promise<string>;
  /** Whether `keyed` is the keyed form of `digest`. */
  isKeyedDigest(keyed: string, location: string, digest: string): Promise<boolean>;
}

export function createStoreCipher(keyring: Keyring): StoreCipher {
  async function findKey(id: string, what: string): Promise<EncryptionKey> {
    const key = await keyring.find(id);
    if (key === undefined) {
      throw new StoreDamaged(
        `${what} was encrypted with the key "${id}", which is not in the keyring; restore the key`,
      );
    }
    return key;
  }

  async function* encryptBlob(location: string, source: AsyncIterable<Uint8Array>): AsyncIterable<Buffer> {
    const { id, secret } = await keyring.active();
    const salt = randomBytes(SALT_BYTES);
    yield buildHeader(BLOB, id, salt);
    const key = derive(secret, salt, 'blob');
    let index = 0;
    for await (const { block, isLast } of splitIntoBlocks(source, CHUNK_BYTES)) {
      yield encryptChunk(key, index, buildAssociatedData(location, isLast ? LAST : MORE), block);
      index += 1;
    }
  }

  async function* decryptBlob(location: string, encrypted: AsyncIterable<Uint8Array>): AsyncIterable<Buffer> {
    const { header, rest } = await takeHeader(encrypted, location);
    const key = derive((await findKey(header.keyId, location)).secret, header.salt, 'blob');
    let index = 0;
    for await (const { block, isLast } of splitIntoBlocks(rest, CHUNK_BYTES + TAG_BYTES)) {
      yield decryptChunk(key, index, buildAssociatedData(location, isLast ? LAST : MORE), block, location);
      index += 1;
    }
  }

  return {
    async encryptRecord(location, content) {
      const { id, secret } = await keyring.active();
      const salt = randomBytes(SALT_BYTES);
      const encrypted = encryptChunk(
        derive(secret, salt, 'record'),
        0,
        buildAssociatedData(location, LAST),
        content,
      );
      return Buffer.concat([buildHeader(RECORD, id, salt), encrypted]);
    },
    async decryptRecord(location, encrypted) {
      const header = readHeader(Buffer.from(encrypted), RECORD, location);
      const key = derive((await findKey(header.keyId, location)).secret, header.salt, 'record');
      return decryptChunk(
        key,
        0,
        buildAssociatedData(location, LAST),
        encrypted.subarray(header.bytes),
        location,
      );
    },
    encryptBlob,
    decryptBlob,
    async keyedDigest(location, digest) {
      const { id, secret } = await keyring.active();
      return `${id}:${mac(secret, location, digest)}`;
    },
    async isKeyedDigest(keyed, location, digest) {
      const [id = ''] = keyed.split(':');
      return keyed === `${id}:${mac((await findKey(id, location)).secret, location, digest)}`;
    },
  };
}

const mac = (secret: Buffer, location: string, digest: string): string =>
  createHmac('sha256', derive(secret, Buffer.alloc(0), 'digest'))
    .update(`${location}\0${digest}`)
    .digest('hex');

const derive = (secret: Buffer, salt: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', secret, salt, `drover store: ${purpose}`, 32));

const buildAssociatedData = (location: string, end: Buffer): Buffer =>
  Buffer.concat([Buffer.from(`${location}\0`), end]);

/** A chunk's nonce is its index. */
function nonceOf(index: number): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUInt32BE(index, NONCE_BYTES - 4);
  return nonce;
}

function encryptChunk(key: Buffer, index: number, binding: Buffer, content: Uint8Array): Buffer {
  const cipher = createCipheriv(ALGORITHM, key, nonceOf(index)).setAAD(binding);
  return Buffer.concat([cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

function decryptChunk(
  key: Buffer,
  index: number,
  binding: Buffer,
  encrypted: Uint8Array,
  location: string,
): Buffer {
  try {
    if (encrypted.length < TAG_BYTES) throw new Error('the data is truncated');
    const decipher = createDecipheriv(ALGORITHM, key, nonceOf(index), { authTagLength: TAG_BYTES })
      .setAAD(binding)
      .setAuthTag(encrypted.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(encrypted.subarray(0, -TAG_BYTES)), decipher.final()]);
  } catch (error) {
    throw damaged(location, error);
  }
}

const damaged = (location: string, cause?: unknown): StoreDamaged =>
  new StoreDamaged(
    `cannot decrypt ${location} in the store: it was modified, truncated or copied from elsewhere`,
    {
      cause,
    },
  );

interface Header {
  keyId: string;
  salt: Buffer;
  /** The length of the header itself. */
  bytes: number;
}

function buildHeader(kind: number, keyId: string, salt: Buffer): Buffer {
  const id = Buffer.from(keyId);
  return Buffer.concat([Buffer.from([kind, id.length]), id, salt]);
}

const headerBytes = (start: Uint8Array): number => 2 + (start[1] ?? 0) + SALT_BYTES;

function readHeader(start: Buffer, kind: number, location: string): Header {
  const bytes = headerBytes(start);
  if (start[0] !== kind || start.length < bytes) throw damaged(location);
  const salted = bytes - SALT_BYTES;
  return { keyId: start.subarray(2, salted).toString(), salt: start.subarray(salted, bytes), bytes };
}

async function takeHeader(
  encrypted: AsyncIterable<Uint8Array>,
  location: string,
): Promise<{ header: Header; rest: AsyncIterable<Uint8Array> }> {
  const chunks = encrypted[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < 2 || start.length < headerBytes(start)) {
    const next = await chunks.next();
    if (next.done === true) throw damaged(location);
    start = Buffer.concat([start, next.value]);
  }
  const header = readHeader(start, BLOB, location);
  const rest = async function* (): AsyncIterable<Uint8Array> {
    try {
      yield start.subarray(header.bytes);
      for (;;) {
        const next = await chunks.next();
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      await chunks.return?.();
    }
  };
  return { header, rest: rest() };
}
