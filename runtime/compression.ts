/**
 * Compresses large payloads, such as the input or status of a run with 2,000 actions. Temporal limits a payload to 2
 * MiB and a history to 50 MiB, and stores each payload several times.
 */
import { promisify } from 'node:util';
import { deflate, inflate } from 'node:zlib';
import type { DataConverter, Payload, PayloadCodec } from '@temporalio/common';
import protocol from '@temporalio/proto';

const proto = protocol.temporal.api.common.v1.Payload;

/** The `encoding` of a compressed payload. It matches Temporal's Go SDK, so that SDK's tools can decode it too. */
export const COMPRESSED = 'binary/zlib';
/** Smaller payloads are not compressed, so that they stay readable in the Web UI. */
const MIN_BYTES = 16 * 1024;
/**
 * Maximum decompressed size and compression ratio. They prevent anyone who can write to a history from exhausting
 * memory. Plans typically compress by a factor of 10 to 50.
 */
const MAX_BYTES = 16 * 1024 * 1024;
const MAX_RATIO = 200;

const compress = promisify(deflate);
const decompress = promisify(inflate);

/**
 * Creates a codec that compresses large payloads when that saves space. Uncompressed payloads are decoded unchanged.
 */
export function createCompressionCodec(): PayloadCodec {
  return {
    encode: (payloads) => Promise.all(payloads.map(compressPayload)),
    async decode(payloads) {
      const expanded: Payload[] = [];
      // Decode sequentially, so that one payload's temporary buffers can be freed before the next is inflated.
      for (const payload of payloads) expanded.push(await decompressPayload(payload));
      return expanded;
    },
  };
}

/** The data converter for an installation without keys. It only compresses. */
export const compressingConverter = (): DataConverter => ({ payloadCodecs: [createCompressionCodec()] });

async function compressPayload(payload: Payload): Promise<Payload> {
  if ((payload.data?.length ?? 0) < MIN_BYTES) return payload;
  const whole = proto.encode(payload).finish();
  const data = await compress(whole);
  return shouldCompress(whole.length, data.length)
    ? { metadata: { encoding: Buffer.from(COMPRESSED) }, data }
    : payload;
}

/** A payload that compresses too well would be rejected as a decompression bomb, so it is left uncompressed. */
const shouldCompress = (whole: number, compressed: number): boolean =>
  compressed < whole && whole <= Math.min(MAX_BYTES, compressed * MAX_RATIO);

async function decompressPayload(payload: Payload): Promise<Payload> {
  const encoding = payload.metadata?.['encoding'];
  if (encoding === undefined || encoding === null || Buffer.from(encoding).toString() !== COMPRESSED)
    return payload;
  const data = payload.data ?? Buffer.alloc(0);
  const maxOutputLength = Math.max(MIN_BYTES, Math.min(MAX_BYTES, data.length * MAX_RATIO));
  return proto.decode(await decompress(data, { maxOutputLength }));
}

/** Combines codecs into one. Decoding applies them in reverse order. */
export const chainCodecs = (...codecs: readonly PayloadCodec[]): PayloadCodec => ({
  async encode(payloads) {
    let encoded = payloads;
    for (const codec of codecs) encoded = await codec.encode(encoded);
    return encoded;
  },
  async decode(payloads) {
    let decoded = payloads;
    for (const codec of [...codecs].reverse()) decoded = await codec.decode(decoded);
    return decoded;
  },
});
