import { compressionsAlgorithms } from '@platformatic/kafka';
import { expect, it } from 'vitest';
import { enableFramedSnappy, splitSnappyBlocks } from './snappy.js';

const { snappy } = compressionsAlgorithms;
const HEADER = Buffer.from('82534e41505059000000000100000001', 'hex');

function frameBlock(text: string): Buffer {
  const block = snappy.compressSync(Buffer.from(text));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(block.length);
  return Buffer.concat([length, block]);
}

it('reads a bare block, and the blocks of concatenated frames [M9.2]', () => {
  enableFramedSnappy();
  const long = 'a'.repeat(32_768);
  const framed = Buffer.concat([HEADER, frameBlock(long), frameBlock('b'), HEADER, frameBlock('c')]);
  expect(snappy.decompressSync(framed).toString()).toBe(`${long}bc`);
  expect(snappy.decompressSync(snappy.compressSync(Buffer.from('bare'))).toString()).toBe('bare');
});

it.each([1, 7])('rejects a frame that lacks its last %i bytes [M9.2]', (missing) => {
  const framed = Buffer.concat([HEADER, frameBlock('abc')]);
  expect(() => splitSnappyBlocks(framed.subarray(0, -missing))).toThrow(RangeError);
});
