import { describe, expect, it } from 'vitest';
import { median, percentile, ratio, sum } from './statistics.js';

describe('median', () => {
  it('returns the middle value of unsorted input', () => {
    expect(median([9, 1, 5])).toBe(5);
  });
  it('returns the mean of the two middle values for an even count', () => {
    expect(median([4, 1, 3, 2])).toBe(2.5);
  });
  it('returns NaN for empty input', () => {
    expect(median([])).toBeNaN();
  });
  it('sorts numerically and does not modify its input', () => {
    const values = [100, 9, 20];
    expect(median(values)).toBe(20);
    expect(values).toEqual([100, 9, 20]);
  });
});

describe('percentile', () => {
  const hundred = Array.from({ length: 100 }, (_, index) => 100 - index);
  it('uses the nearest-rank method', () => {
    expect(percentile(hundred, 90)).toBe(90);
    expect(percentile(hundred, 99)).toBe(99);
    expect(percentile(hundred, 100)).toBe(100);
  });
  it('returns the maximum as the p99 of a small sample', () => {
    expect(percentile([10, 20, 30], 99)).toBe(30);
    expect(percentile([10, 20, 30], 50)).toBe(20);
    expect(percentile([10, 20, 30], 0)).toBe(10);
  });
  it('returns NaN for empty input', () => {
    expect(percentile([], 50)).toBeNaN();
  });
});

describe('ratio', () => {
  it('divides by the baseline', () => {
    expect(ratio(150, 100)).toBe(1.5);
  });
  it('returns undefined for a zero baseline or NaN', () => {
    expect(ratio(5, 0)).toBeUndefined();
    expect(ratio(Number.NaN, 1)).toBeUndefined();
    expect(ratio(1, Number.NaN)).toBeUndefined();
  });
});

it('sums any iterable', () => {
  expect(sum(new Set([1, 2, 3]))).toBe(6);
});
