/**
 * Lets git or ssh reach one host through the egress policy's own connections, and so through its proxy (T23.10). Git
 * would let the proxy resolve the host, and ssh cannot use an HTTP proxy at all.
 */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { pipeline, type Duplex } from 'node:stream';
import type { GitUrl } from '../../../api/terraform/source/git-url.js';
import type { EgressPolicy } from '../../core/egress.js';

export interface GitTunnel {
  /** On 127.0.0.1. For HTTPS, it expects a CONNECT request, and ignores the target in it. */
  port: number;
  /** Why the last connection could not be opened. */
  failure: () => unknown;
  close: () => void;
}

export async function openGitTunnel(
  { protocol, host, port }: GitUrl,
  egress: EgressPolicy,
): Promise<GitTunnel> {
  const closing = new AbortController();
  let failure: unknown;
  async function relay(client: Duplex): Promise<void> {
    client.on('error', () => undefined);
    closing.signal.addEventListener('abort', () => client.destroy(), { once: true });
    try {
      const upstream = await egress.connect({ host, port, signal: closing.signal });
      if (protocol === 'https') client.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(client, upstream, client, () => upstream.destroy());
    } catch (error) {
      failure = error;
      client.destroy();
    }
  }
  const server =
    protocol === 'https'
      ? createHttpServer().on('connect', (_, client) => void relay(client))
      : createServer((client) => void relay(client));
  await once(server.listen({ port: 0, host: '127.0.0.1', signal: closing.signal }), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    failure: () => failure,
    close: () => closing.abort(),
  };
}
