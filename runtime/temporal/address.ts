import { findEnvironmentProxy, type ProxyTarget, unbracketedHost } from '../../api/core/proxy.js';

const DEFAULT_PORT = 7233;

/** Splits `HOST[:PORT]`. */
export function parseTemporalAddress(address: string): ProxyTarget {
  const url = new URL(`tcp://${address}`);
  return { host: unbracketedHost(url), port: url.port === '' ? DEFAULT_PORT : Number(url.port) };
}

/**
 * Returns the proxy that HTTPS_PROXY and NO_PROXY select for Temporal.
 *
 * @throws Error for a proxy that the SDK cannot use
 */
export function findTemporalProxy(address: string, env: NodeJS.ProcessEnv = process.env): URL | undefined {
  // The SDK reports an invalid address.
  if (!URL.canParse(`tcp://${address}`)) return undefined;
  const proxy = findEnvironmentProxy(parseTemporalAddress(address), env);
  if (proxy === undefined || proxy.protocol === 'http:') return proxy;
  throw new Error(
    `HTTPS_PROXY uses ${proxy.protocol}//, but Temporal's SDK supports only http:// proxies; change it, or add ${address} to NO_PROXY`,
  );
}

/** Makes a grpc-js connection follow {@link findTemporalProxy}. By itself, it would proxy loopback and ignore uppercase variables. */
export function configureGrpcProxy(address: string): { 'grpc.enable_http_proxy': number } {
  const proxy = findTemporalProxy(address);
  // grpc-js has no option for the proxy's URL.
  if (proxy !== undefined) process.env['grpc_proxy'] = proxy.href;
  return { 'grpc.enable_http_proxy': proxy === undefined ? 0 : 1 };
}
