import { describe, expect, it } from 'vitest';
import { compareTokens, formatToken, parseToken } from './token.js';

describe('a token', () => {
  it('is compared as numbers, not as text [P3.2]', () => {
    expect(compareTokens('1.2.9', '1.2.10')).toBeLessThan(0);
    expect(compareTokens('2.1.1', '1.99.99')).toBeGreaterThan(0);
    expect(compareTokens('1.2.3', '1.2.3')).toBe(0);
  });

  it('comes back as it was written [P3.2]', () => {
    expect(parseToken(formatToken({ fence: 3, plan: 14, write: 0 }))).toEqual({
      fence: 3,
      plan: 14,
      write: 0,
    });
  });

  it.each(['', '1.2', '1.2.3.4', '01.2.3', '1.2.-3', '1.2.x', '1.2.4294967296'])(
    'is not %j, and that is lower than every token [P3.2]',
    (text) => {
      expect(parseToken(text)).toBeUndefined();
      expect(compareTokens(text, '0.0.0')).toBeLessThan(0);
      expect(compareTokens('0.0.0', text)).toBeGreaterThan(0);
    },
  );

  it('that is missing is like one that cannot be read [P3.2]', () => {
    expect(compareTokens(undefined, 'x')).toBe(0);
  });
});
