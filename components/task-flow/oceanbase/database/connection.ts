/** One MySQL connection to one server. */
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { createConnection } from 'mysql2/promise';
import { ERRNO, ServerError } from './errors.js';
import { redactSecrets } from './sql.js';
import type { Sql } from './sql.js';

export const SQL_PORT = 2881;
export const RPC_PORT = 2882;

/** A row by lower-case column name. Values are text, which keeps 64-bit numbers exact, and NULL is undefined. */
export type Row = Readonly<Record<string, string | undefined>>;

export interface Credentials {
  user: string;
  password: string;
  database?: string;
}

export interface Connection {
  /** @throws ServerError if the server rejects the statement */
  query(statement: Sql): Promise<Row[]>;
}

/** Logs in to a server. The connection closes, and everything that waits for it rejects, when the signal aborts. */
export type Connect = (address: string, credentials: Credentials, signal: AbortSignal) => Promise<Connection>;

type Dial = (address: string, signal: AbortSignal) => Promise<Socket>;

export const hostAndPort = (address: string, port: number | string): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;

export const dialDirectly =
  (port: number): Dial =>
  async (host, signal) => {
    const socket = connect({ host, port, signal, noDelay: true, keepAlive: true });
    await once(socket, 'connect');
    return socket;
  };

/** The addresses of simulated Pods cannot be routed, so the simulator provides a tunnel to each. */
export const dialThroughSimulator =
  (url: string): Dial =>
  async (address, signal) => {
    const tunnel = request(url, { method: 'CONNECT', path: hostAndPort(address, SQL_PORT), signal }).end();
    const [{ statusCode }, socket, head] = (await once(tunnel, 'connect')) as [
      IncomingMessage,
      Socket,
      Buffer,
    ];
    if (statusCode !== 200) {
      socket.destroy();
      throw new Error('the simulator has no running server at this address');
    }
    socket.unshift(head);
    return socket.setNoDelay();
  };

export const connectWithMysql =
  (dial: Dial): Connect =>
  async (address, credentials, signal) => {
    const stream = (await dial(address, signal)).on('error', () => undefined);
    const close = (): void => void stream.destroy(new Error('no response in time'));
    if (signal.aborted) close();
    signal.throwIfAborted();
    signal.addEventListener('abort', close, { once: true });
    const connection = await createConnection({
      ...credentials,
      stream,
      charset: 'UTF8MB4_GENERAL_CI',
      connectTimeout: 0,
      flags: ['-LOCAL_FILES'],
      typeCast: (field) => field.string('utf8') ?? undefined,
    }).catch(rethrowWithoutSecrets([]));
    // The next query reports the error.
    connection.on('error', () => undefined);
    return {
      async query({ text, secrets }) {
        const [rows] = await connection.query(text).catch(rethrowWithoutSecrets(secrets));
        return Array.isArray(rows) ? (rows as Row[]).map(lowerCaseColumns) : [];
      },
    };
  };

const lowerCaseColumns = (row: Row): Row =>
  Object.fromEntries(Object.entries(row).map(([column, value]) => [column.toLowerCase(), value]));

/** The errors of mysql2 carry the whole statement, so they are replaced and not kept as a cause (F7.9). */
const rethrowWithoutSecrets =
  (secrets: readonly string[]) =>
  ({ errno = 0, message }: Error & { errno?: number }): never => {
    // A syntax error quotes the statement from any position, which can be the middle of a secret.
    const text =
      errno === ERRNO.syntax && secrets.length > 0 ? 'syntax error' : redactSecrets(message, secrets);
    // The numbers of socket errors are negative.
    throw errno > 0 ? new ServerError(errno, text) : new Error(text);
  };
