import { createSecureContext } from 'node:tls';
import { Agent } from 'undici';
import type { Endpoint } from './transport.js';

/**
 * How long an idle connection stays open. The API server keeps its side open for 90 s. Runs arrive in bursts, and a TLS
 * handshake per connection would delay a burst when latency matters most.
 */
export const KEEP_ALIVE_MS = 80_000;

const CONNECT_TIMEOUT_MS = 3000;

/**
 * Creates an endpoint for an API server that uses client certificate authentication. The CA, certificate and key are
 * PEM.
 */
export function certificateEndpoint(options: {
  server: string;
  ca: string;
  cert: string;
  key: string;
}): Endpoint {
  const { server, ...tls } = options;
  const dispatcher = new Agent({
    connect: { secureContext: createSecureContext(tls), timeout: CONNECT_TIMEOUT_MS },
    keepAliveTimeout: KEEP_ALIVE_MS,
  });
  return { server, authenticate: () => Promise.resolve({ headers: {}, dispatcher }) };
}
