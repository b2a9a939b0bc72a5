export interface Block {
  block: Buffer;
  isLast: boolean;
}

/**
 * Splits a stream into fixed-size blocks. The last block may be shorter, and an empty stream yields one empty block.
 */
export async function* splitIntoBlocks(
  source: AsyncIterable<Uint8Array>,
  size: number,
): AsyncIterable<Block> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of source) {
    parts.push(chunk);
    bytes += chunk.length;
    // Hold back a full block until more data arrives, because it may be the last.
    while (bytes > size) {
      const all = Buffer.concat(parts);
      yield { block: all.subarray(0, size), isLast: false };
      parts = [all.subarray(size)];
      bytes -= size;
    }
  }
  yield { block: Buffer.concat(parts), isLast: true };
}
