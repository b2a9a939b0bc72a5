/** Encodes and decodes the MySQL protocol: the version 10 handshake, `mysql_native_password` and text results. */
import { createHash } from 'node:crypto';
import type { Column, ResultSet, Value } from '../sql/statement.js';

const CAPABILITY = {
  longPassword: 0x1,
  connectWithDb: 0x8,
  protocol41: 0x200,
  secureConnection: 0x8000,
  pluginAuth: 0x8_0000,
};
const COLUMN_TYPE = { double: 5, integer: 8, time: 12, text: 253 };
const COLLATION = { utf8mb4: 45, binary: 63 };
const STATUS_AUTOCOMMIT = 2;
const HEADER_BYTES = 4;

export interface Packet {
  sequence: number;
  payload: Buffer;
}

function int(bytes: number, value: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  buffer.writeUIntLE(value, 0, bytes);
  return buffer;
}

const concat = (...parts: (Buffer | string)[]): Buffer =>
  Buffer.concat(parts.map((part) => Buffer.from(part)));

function encodeLength(length: number): Buffer {
  if (length < 0xfb) return int(1, length);
  return length < 2 ** 16 ? concat(int(1, 0xfc), int(2, length)) : concat(int(1, 0xfd), int(3, length));
}

const encodeValue = (value: Value): Buffer =>
  value === null ? int(1, 0xfb) : concat(encodeLength(Buffer.byteLength(String(value))), String(value));

export const OK = concat(Buffer.alloc(3), int(2, STATUS_AUTOCOMMIT), int(2, 0));
const EOF = concat(int(1, 0xfe), int(2, 0), int(2, STATUS_AUTOCOMMIT));

export const encodeError = ({ errno, message }: { errno: number; message: string }): Buffer =>
  concat(int(1, 0xff), int(2, errno), '#HY000', message);

export function encodeGreeting(salt: Buffer): Buffer {
  const capabilities = Object.values(CAPABILITY).reduce((all, flag) => all | flag);
  return concat(
    int(1, 10), // protocol version
    '5.7.25-OceanBase_CE-v4.3.1.0\0',
    int(4, 1), // connection id
    concat(salt.subarray(0, 8), '\0'),
    int(2, capabilities & 0xffff),
    int(1, COLLATION.utf8mb4),
    int(2, STATUS_AUTOCOMMIT),
    int(2, capabilities >>> 16),
    int(1, salt.length + 1),
    Buffer.alloc(10), // reserved
    concat(salt.subarray(8), '\0'),
    'mysql_native_password\0',
  );
}

export function decodeLogin(payload: Buffer): { user: string; proof: Buffer; database?: string } {
  const userStart = 32;
  const userEnd = payload.indexOf(0, userStart);
  const proofEnd = userEnd + 2 + payload.readUInt8(userEnd + 1);
  const hasDatabase = (payload.readUInt32LE(0) & CAPABILITY.connectWithDb) !== 0;
  const database = hasDatabase ? payload.toString('utf8', proofEnd, payload.indexOf(0, proofEnd)) : '';
  return {
    user: payload.toString('utf8', userStart, userEnd),
    proof: payload.subarray(userEnd + 2, proofEnd),
    database: database || undefined,
  };
}

const sha1 = (data: Buffer | string): Buffer => createHash('sha1').update(data).digest();

export function verifyPassword(password: string, salt: Buffer, proof: Buffer): boolean {
  if (password === '') return proof.length === 0;
  const hash = sha1(password);
  const mask = sha1(concat(salt, sha1(hash)));
  return proof.equals(hash.map((byte, index) => byte ^ mask.readUInt8(index)));
}

const encodeColumn = ({ name, type }: Column): Buffer =>
  concat(
    ...['def', '', '', '', name, name].map(encodeValue),
    int(1, 12), // length of the remaining fields
    int(2, type === 'text' ? COLLATION.utf8mb4 : COLLATION.binary),
    int(4, 4096), // display width
    int(1, COLUMN_TYPE[type]),
    int(2, 0), // flags
    int(1, type === 'time' ? 6 : 0), // decimals
    int(2, 0),
  );

export function encodeResult({ columns, rows }: ResultSet): Buffer[] {
  if (columns.length === 0) return [OK];
  const encodedRows = rows.map((row) => concat(...columns.map(({ name }) => encodeValue(row[name] ?? null))));
  return [encodeLength(columns.length), ...columns.map(encodeColumn), EOF, ...encodedRows, EOF];
}

export const framePackets = (firstSequence: number, payloads: Buffer[]): Buffer =>
  Buffer.concat(
    payloads.flatMap((payload, index) => [
      int(3, payload.length),
      int(1, (firstSequence + index) % 256),
      payload,
    ]),
  );

export async function* readPackets(chunks: AsyncIterable<Buffer>): AsyncGenerator<Packet, undefined> {
  let buffered: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    buffered = Buffer.concat([buffered, chunk]);
    while (buffered.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + buffered.readUIntLE(0, 3);
      if (buffered.length < end) break;
      yield { sequence: buffered.readUInt8(3), payload: buffered.subarray(HEADER_BYTES, end) };
      buffered = buffered.subarray(end);
    }
  }
  return undefined;
}
