import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { sha256 } from './sha256.js';

const expected = (text: string): string => createHash('sha256').update(text).digest('hex');

it("matches Node's SHA-256 at every length around the block boundaries", () => {
  for (let length = 0; length <= 200; length += 1) {
    const text = 'x'.repeat(length);
    expect(sha256(text), String(length)).toBe(expected(text));
  }
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme', maxLength: 300 }), (text) => {
      expect(sha256(text)).toBe(expected(text));
    }),
  );
});

it('hashes the largest input that a run can have', () => {
  const text = 'ä{"key": "value"}'.repeat(125_000);
  expect(sha256(text)).toBe(expected(text));
});
