import { expect, it } from 'vitest';
import { isConfidentialUrl, isLoopbackHost } from './loopback.js';

it.each([
  ['https://example.org', true],
  ['http://localhost:1', true],
  ['http://127.0.0.2', true],
  ['http://[::1]:8080', true],
  ['http://[0:0:0:0:0:0:0:1]', true],
  ['http://[::2]', false],
  ['http://localhost.example.org', false],
  ['http://127.0.0.1.example.org', false],
  ['ftp://localhost', false],
])('%s may carry credentials: %s', (url, expected) => {
  expect(isConfidentialUrl(new URL(url))).toBe(expected);
});

it('accepts the IPv6 loopback address as a listener writes it, but not a wildcard', () => {
  expect(['::1', '::', '0.0.0.0'].map(isLoopbackHost)).toEqual([true, false, false]);
});
