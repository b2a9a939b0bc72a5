/**
 * Java's Kafka, including a broker that recompresses a batch, wraps snappy blocks in the frame of xerial's library.
 * Version 1 of our Kafka client reads only a bare block, and version 2 needs Node.js 22 (M9.2).
 */
import { compressionsAlgorithms } from '@platformatic/kafka';

const MAGIC = Buffer.from('\x82SNAPPY\0', 'latin1');
/** The magic number, the version and the oldest compatible version. */
const HEADER_BYTES = MAGIC.length + 8;
const LENGTH_BYTES = 4;

const hasHeaderAt = (data: Buffer, offset: number): boolean =>
  MAGIC.equals(data.subarray(offset, offset + MAGIC.length));

/**
 * Returns the snappy blocks in framed or bare data.
 *
 * @throws RangeError if a frame ends inside a block
 */
export function splitSnappyBlocks(data: Buffer): Buffer[] {
  if (!hasHeaderAt(data, 0)) return [data];
  const blocks: Buffer[] = [];
  for (let offset = 0; offset < data.length;) {
    // Streams may be concatenated, so a header can follow any block.
    if (hasHeaderAt(data, offset)) {
      offset += HEADER_BYTES;
      continue;
    }
    const start = offset + LENGTH_BYTES;
    offset = start + data.readUInt32BE(offset);
    if (offset > data.length) throw new RangeError('a snappy frame ends inside a block');
    blocks.push(data.subarray(start, offset));
  }
  return blocks;
}

const { snappy } = compressionsAlgorithms;
const decompressBlock = snappy.decompressSync.bind(snappy);

/** Makes every Kafka client in this process read both forms. The client has no option for a decoder. */
export function enableFramedSnappy(): void {
  const decompressSync: typeof decompressBlock = (data) =>
    Buffer.concat(
      splitSnappyBlocks(Buffer.isBuffer(data) ? data : data.buffer).map((block) => decompressBlock(block)),
    );
  Object.assign(snappy, { decompressSync });
}
