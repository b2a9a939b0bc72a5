/** The stored form of a record: one readable line, then encrypted, compressed JSON (S10.1). */
import { createHmac } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { decryptBytes, encryptBytes } from '../encryption/cipher.js';
import type { EncryptionKey, Keyring } from '../encryption/keyring.js';

const FORMAT = 1;
const MAX_HEADER_BYTES = 128;

type RecordFault = 'WrongKey' | 'NewerFormat' | 'Damaged';

const FIXES: Record<RecordFault, string> = {
  WrongKey: "use the keys of the site that wrote it, and check that the URL is not another installation's",
  NewerFormat: 'upgrade Drover at this site, and the CLI',
  Damaged: "restore it from the bucket's versions",
};

export class UnreadableRecordError extends Error {
  override readonly name = 'UnreadableRecordError';
  readonly fault: RecordFault;

  constructor(record: string, fault: RecordFault, cause: string) {
    super(`record ${record} ${cause}; ${FIXES[fault]}`);
    this.fault = fault;
  }
}

/** Whether a reader may go on without the record. It must not guess at a newer release's journal, or write over it. */
export const isDamagedRecord = (error: unknown): error is UnreadableRecordError =>
  error instanceof UnreadableRecordError && error.fault !== 'NewerFormat';

/** Distinguishes another key with the same ID from a damaged record. */
const fingerprintOf = ({ secret }: EncryptionKey): string =>
  createHmac('sha256', secret).update('drover-journal').digest('hex').slice(0, 8);

export function encodeRecord(name: string, value: unknown, key: EncryptionKey): Buffer {
  const header = `drover-journal ${FORMAT} ${key.id} ${fingerprintOf(key)}\n`;
  return Buffer.concat([
    Buffer.from(header),
    encryptBytes(key.secret, header + name, gzipSync(JSON.stringify(value))),
  ]);
}

/** @throws UnreadableRecordError */
export async function decodeRecord(name: string, data: Buffer, keys: Keyring): Promise<unknown> {
  const start = data.toString('latin1', 0, MAX_HEADER_BYTES);
  const format = Number(/^drover-journal (\d+)/.exec(start)?.[1]);
  if (format > FORMAT)
    throw new UnreadableRecordError(
      name,
      'NewerFormat',
      `has format ${format}, but this version reads only up to format ${FORMAT}`,
    );
  const [header, id = '', fingerprint] = /^drover-journal \d+ ([\w.-]+) (\w+)\n/.exec(start) ?? [];
  if (header === undefined)
    throw new UnreadableRecordError(name, 'Damaged', 'is truncated or is no journal record');
  const key = await keys.find(id);
  if (key === undefined || fingerprintOf(key) !== fingerprint)
    throw new UnreadableRecordError(
      name,
      'WrongKey',
      `is encrypted with a key "${id}" that is not among the journal keys`,
    );
  try {
    return JSON.parse(
      gunzipSync(decryptBytes(key.secret, header + name, data.subarray(header.length))).toString(),
    );
  } catch {
    throw new UnreadableRecordError(name, 'Damaged', 'was truncated, altered or renamed');
  }
}
