import { expect, it } from 'vitest';
import { findEnvironmentProxy } from './proxy.js';

const HTTPS_PROXY = 'http://proxy.example:3128';

it.each([
  ['', 'api.example.com', true],
  ['', 'localhost', false],
  ['', '127.0.0.2', false],
  ['', '::1', false],
  ['*', 'api.example.com', false],
  ['example.com', 'example.com', false],
  ['other.org, Example.COM', 'api.example.com', false],
  ['example.com', 'badexample.com', true],
  ['.example.com', 'example.com', true],
  ['*.example.com', 'api.example.com', false],
  ['example.com:443', 'example.com', false],
  ['example.com:6443', 'example.com', true],
  ['10.96.0.0/12', '10.96.0.1', false],
  ['10.96.0.0/12', '10.112.0.1', true],
  ['10.96.0.0/99,10.96.0.0/', '10.96.0.1', true],
  ['0.1', '10.96.0.1', true],
  ['fd00::/8', 'fd00::1', false],
  ['[fd00::1]:443', 'fd00::1', false],
])('with NO_PROXY=%j, %s uses the proxy: %s', (NO_PROXY, host, isProxied) => {
  const proxy = findEnvironmentProxy({ host, port: 443 }, { HTTPS_PROXY, NO_PROXY });
  expect(proxy?.origin).toBe(isProxied ? HTTPS_PROXY : undefined);
});

it('accepts lowercase variables and a proxy without a scheme, and does not quote an invalid one', () => {
  const target = { host: 'api.example.com', port: 443 };
  expect(findEnvironmentProxy(target, { https_proxy: 'proxy.example:3128' })?.origin).toBe(HTTPS_PROXY);
  expect(findEnvironmentProxy(target, { HTTPS_PROXY, no_proxy: 'example.com' })).toBeUndefined();
  expect(() => findEnvironmentProxy(target, { HTTPS_PROXY: 'http://u:secret@' })).toThrow(
    /^(?!.*secret)HTTPS_PROXY/,
  );
});
