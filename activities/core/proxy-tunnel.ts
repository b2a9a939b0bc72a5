/** Opens TCP tunnels through an HTTP proxy with CONNECT. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { isIPv6, type Socket } from 'node:net';
import { errorMessage } from '../../api/core/errors.js';
import { proxyCredentials, unbracketedHost } from '../../api/core/proxy.js';

/**
 * Opens a tunnel to the first of `hosts` that the proxy can reach.
 *
 * @throws Error that names the proxy and its response
 */
export async function openTunnel(
  proxy: URL,
  {
    hosts,
    port,
    timeoutMs,
    signal,
  }: { hosts: readonly string[]; port: number; timeoutMs: number; signal?: AbortSignal },
): Promise<Socket> {
  const problems: string[] = [];
  for (const host of hosts) {
    const authority = `${isIPv6(host) ? `[${host}]` : host}:${port}`;
    try {
      return await requestTunnel(proxy, authority, timeoutMs, signal);
    } catch (error) {
      signal?.throwIfAborted();
      problems.push(`${authority}: ${errorMessage(error)}`);
    }
  }
  throw new Error(`proxy ${proxy.host} did not open a tunnel to ${problems.join('; ')}`);
}

async function requestTunnel(
  proxy: URL,
  authority: string,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<Socket> {
  const login = proxyCredentials(proxy);
  const basic = login && Buffer.from(`${login.username}:${login.password}`).toString('base64');
  const connecting = request({
    host: unbracketedHost(proxy),
    port: proxy.port,
    method: 'CONNECT',
    path: authority,
    headers: { host: authority, ...(basic !== undefined && { 'proxy-authorization': `Basic ${basic}` }) },
    agent: false,
    timeout: timeoutMs,
    signal,
  });
  connecting
    .once('timeout', () => connecting.destroy(new Error(`no response within ${timeoutMs / 1000} s`)))
    .end();
  const [response, socket, head] = (await once(connecting, 'connect')) as [IncomingMessage, Socket, Buffer];
  if (response.statusCode !== 200) {
    socket.destroy();
    throw new Error(`it returned HTTP ${response.statusCode}`);
  }
  socket.setTimeout(0);
  // An SMTP server greets first, and the greeting may arrive together with the proxy's response.
  if (head.length > 0) socket.unshift(head);
  return socket;
}
