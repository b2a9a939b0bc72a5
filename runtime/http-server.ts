/** The set-up that every HTTP server of Drover shares, and the parts of a request that every endpoint reads. */
import {
  createServer,
  type RequestListener,
  type Server,
  type ServerOptions,
  type IncomingMessage,
} from 'node:http';
import { createServer as createTlsServer, Server as TlsServer } from 'node:https';

export interface ServerCertificate {
  cert: string | Buffer;
  key: string | Buffer;
}

const TLS = { minVersion: 'TLSv1.2', handshakeTimeout: 10_000 } as const;

/** Creates a server with time limits, which is not listening yet. Without `tls`, it serves plain HTTP. */
export function createHttpServer(
  listener?: RequestListener,
  { tls, ...given }: ServerOptions & { tls?: ServerCertificate | undefined } = {},
): Server {
  const options = { headersTimeout: 10_000, requestTimeout: 30_000, ...given };
  return tls === undefined
    ? createServer(options, listener)
    : createTlsServer({ ...options, ...tls, ...TLS }, listener);
}

/** Serves new connections with another certificate. */
export function replaceCertificate(server: Server, tls: ServerCertificate): void {
  if (server instanceof TlsServer) server.setSecureContext({ ...tls, ...TLS });
}

/** @param drainMs how long the requests in progress may continue */
export const closeServer = (server: Server, drainMs = 0): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => resolve());
    setTimeout(() => server.closeAllConnections(), drainMs).unref();
  });

/** The errors of a kernel on which IPv6 is disabled. */
const NO_IPV6 = ['EAFNOSUPPORT', 'EADDRNOTAVAIL'];

/**
 * Starts a server listening on a port. The host `::` means all IPv4 and IPv6 addresses, also on a kernel without IPv6.
 *
 * @param at.setting the setting that the port comes from, such as `--metrics-port`, for error messages
 * @throws Error with a one-sentence message that gives the cause and the fix
 */
export function listen(server: Server, at: { host: string; port: number; setting: string }): Promise<void> {
  const { host, port, setting } = at;
  return new Promise((resolve, reject) => {
    const fail = (error: NodeJS.ErrnoException): void => {
      if (host === '::' && NO_IPV6.includes(error.code ?? ''))
        return resolve(listen(server, { ...at, host: '0.0.0.0' }));
      reject(new Error(`${host}:${port} (${setting}) ${describeListenError(error, host)}`, { cause: error }));
    };
    server.once('error', fail);
    server.listen(port, host, () => {
      server.off('error', fail);
      resolve();
    });
  });
}

function describeListenError({ code, message }: NodeJS.ErrnoException, host: string): string {
  switch (code) {
    case 'EADDRINUSE':
      return 'is already in use: stop the process that listens on it, or set another port';
    case 'EACCES':
      return 'cannot be bound by this user: set a port above 1023';
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return `cannot be bound because ${host} is not an address of this machine: correct the host`;
    default:
      return `cannot be bound: ${message}`;
  }
}

/** Returns the token of the header `Authorization: Bearer TOKEN`. */
export const readBearerToken = ({ headers }: Pick<IncomingMessage, 'headers'>): string | undefined =>
  /^Bearer (\S+)$/i.exec(headers.authorization ?? '')?.[1];

class BodyTooLargeError extends Error {}

/** Streams the body, and throws as soon as it is too large. The rest is left unread. */
export async function* streamRequestBody(
  request: IncomingMessage,
  maxBytes: number,
  tooLarge: () => Error,
): AsyncIterable<Buffer> {
  if (Number(request.headers['content-length'] ?? 0) > maxBytes) throw tooLarge();
  let bytes = 0;
  // Destroying the request would also close the connection that the error is sent on.
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw tooLarge();
    yield chunk;
  }
}

/** Reads the body as UTF-8. Returns undefined if it is too large. */
export async function readTextBody(request: IncomingMessage, maxBytes: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of streamRequestBody(request, maxBytes, () => new BodyTooLargeError()))
      chunks.push(chunk);
  } catch (error) {
    if (error instanceof BodyTooLargeError) return undefined;
    throw error;
  }
  return Buffer.concat(chunks).toString('utf8');
}

const ORIGIN = 'http://localhost';

/**
 * Parses the path and query of an incoming request. Never throws: Node.js accepts request targets that are not valid
 * URLs, such as `//`, and an exception in a request listener would crash the process. Such a target is treated as `/`.
 */
export function requestUrl({ url = '/' }: Pick<IncomingMessage, 'url'>): URL {
  return new URL(URL.canParse(url, ORIGIN) ? url : '/', ORIGIN);
}
