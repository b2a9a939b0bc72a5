import { describe, expect, it } from 'vitest';
import { nearNames } from './near.js';

const names = ['shop-switchover', 'shop-failover', 'billing', 'web'];

describe('nearNames', () => {
  it('finds a name despite typos, best match first', () => {
    expect(nearNames('shop-swichover', names)[0]).toBe('shop-switchover');
    expect(nearNames('biling', names)).toEqual(['billing']);
  });

  it('counts two swapped letters as one error', () => {
    expect(nearNames('wbe', names)).toEqual(['web']);
  });

  it('finds names that contain the input, and nothing for an unrelated name', () => {
    expect(nearNames('shop', names)).toEqual(['shop-failover', 'shop-switchover']);
    expect(nearNames('zzzzzz', names)).toEqual([]);
  });

  it('returns no more names than the limit', () => {
    expect(nearNames('a', ['a1', 'a2', 'a3', 'a4'], 2)).toEqual(['a1', 'a2']);
  });
});
