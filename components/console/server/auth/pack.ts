/** Compresses JSON that contains tokens, so that a session fits in the header buffers of a proxy (O10.2). */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

/** No JSON text starts with this byte. */
const COMPRESSED = 1;
/** Shorter values stay plain JSON, which every release reads. */
const MIN_COMPRESSED_LENGTH = 1500;
/** Whole groups of four base64url characters, which decode and encode without loss. */
const BASE64_RUN = /((?:[\w-]{4}){16,})/;
const LENGTH_BYTES = 4;

/** Text and base64url runs alternate. A JWT's claims compress well only after they are decoded. */
const encodingOf = (index: number): BufferEncoding => (index % 2 === 0 ? 'utf8' : 'base64url');

export function packJson(value: object): Buffer {
  const json = JSON.stringify(value);
  if (json.length < MIN_COMPRESSED_LENGTH) return Buffer.from(json);
  const frames = json.split(BASE64_RUN).flatMap((part, index) => {
    const bytes = Buffer.from(part, encodingOf(index));
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(bytes.length);
    return [length, bytes];
  });
  const params = { [constants.BROTLI_PARAM_LGWIN]: 16 };
  return Buffer.concat([Buffer.of(COMPRESSED), brotliCompressSync(Buffer.concat(frames), { params })]);
}

/** @param packed authenticated output of `packJson`, so its size needs no limit */
export function unpackJson(packed: Buffer): unknown {
  if (packed[0] !== COMPRESSED) return JSON.parse(packed.toString());
  const parts: string[] = [];
  let rest = brotliDecompressSync(packed.subarray(1));
  while (rest.length > 0) {
    const end = LENGTH_BYTES + rest.readUInt32BE();
    parts.push(rest.toString(encodingOf(parts.length), LENGTH_BYTES, end));
    rest = rest.subarray(end);
  }
  return JSON.parse(parts.join(''));
}
