import { describe, expect, it } from 'vitest';
import { compareFencingTokens, formatFencingToken, parseFencingToken } from './token.js';

describe('a token', () => {
  it('is compared numerically, not lexically [P3.2]', () => {
    expect(compareFencingTokens('1.2.9', '1.2.10')).toBeLessThan(0);
    expect(compareFencingTokens('2.1.1', '1.99.99')).toBeGreaterThan(0);
    expect(compareFencingTokens('1.2.3', '1.2.3')).toBe(0);
  });

  it('survives formatting and parsing [P3.2]', () => {
    expect(parseFencingToken(formatFencingToken({ fence: 3, plan: 14, write: 0 }))).toEqual({
      fence: 3,
      plan: 14,
      write: 0,
    });
  });

  it.each(['', '1.2', '1.2.3.4', '01.2.3', '1.2.-3', '1.2.x', '1.2.4294967296'])(
    'cannot be parsed from %j, which sorts below every valid token [P3.2]',
    (text) => {
      expect(parseFencingToken(text)).toBeUndefined();
      expect(compareFencingTokens(text, '0.0.0')).toBeLessThan(0);
      expect(compareFencingTokens('0.0.0', text)).toBeGreaterThan(0);
    },
  );

  it('compares equal to an invalid token if it is missing [P3.2]', () => {
    expect(compareFencingTokens(undefined, 'x')).toBe(0);
  });
});
