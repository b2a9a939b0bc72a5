import type { Server } from 'node:net';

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
