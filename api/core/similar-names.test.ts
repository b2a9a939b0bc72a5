import { describe, expect, it } from 'vitest';
import { findSimilarNames } from './similar-names.js';

const names = ['shop-switchover', 'shop-failover', 'billing', 'web'];

describe('findSimilarNames', () => {
  it('finds a name despite typos, best match first', () => {
    expect(findSimilarNames('shop-swichover', names)[0]).toBe('shop-switchover');
    expect(findSimilarNames('biling', names)).toEqual(['billing']);
  });

  it('counts two swapped letters as one error', () => {
    expect(findSimilarNames('wbe', names)).toEqual(['web']);
  });

  it('finds names that contain the input, and nothing for an unrelated name', () => {
    expect(findSimilarNames('shop', names)).toEqual(['shop-failover', 'shop-switchover']);
    expect(findSimilarNames('zzzzzz', names)).toEqual([]);
  });

  it('returns no more names than the limit', () => {
    expect(findSimilarNames('a', ['a1', 'a2', 'a3', 'a4'], 2)).toEqual(['a1', 'a2']);
  });
});
