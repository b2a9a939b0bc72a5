/**
 * The only module that connects to a database. It uses the simulator's HTTP protocol; there is no driver for a real
 * OceanBase.
 */
import { failed, transient, unreachable } from 'drover/operator';
import type { Peer } from 'drover/operator';

export interface Login {
  cluster: string;
  tenant: string;
  user: string;
  password: string;
}

export interface DatabaseClient {
  /**
   * @throws `failed` with the database's error code if it rejects the statement, or `unreachable` if it does not
   *   respond
   */
  send(
    call: Login & { statement: string; args: object; key?: string },
    signal: AbortSignal,
  ): Promise<unknown>;
  /** How long a switchover waits for either side before it reverts, in milliseconds. */
  switchoverTimeoutMs: number;
  /** How long a statement can still take effect after it was sent, in milliseconds. */
  statementMs: number;
}

const TIMEOUT_MS = { read: 10_000, write: 240_000 };

export const Database: Peer<DatabaseClient> = (env) => {
  const url = env.OCEANBASE_URL ?? '';
  if (!URL.canParse(url)) throw new Error(`OCEANBASE_URL is "${url}"; it must be the URL of the simulator`);
  const ms = (name: string, seconds: number): number => {
    const value = Number(env[name] ?? seconds);
    if (!(value > 0)) throw new Error(`${name} is "${env[name] ?? ''}"; it must be a positive number`);
    return value * 1000;
  };
  return {
    switchoverTimeoutMs: ms('OCEANBASE_SWITCH_SECONDS', 81),
    statementMs: ms('OCEANBASE_STATEMENT_SECONDS', 600),
    async send(call, signal) {
      const result = await post(
        `${url}/sql`,
        call,
        signal,
        call.key === undefined ? TIMEOUT_MS.read : TIMEOUT_MS.write,
      );
      signal.throwIfAborted();
      if (result === undefined)
        throw unreachable(
          `the database of OBCluster "${call.cluster.split('/')[1] ?? ''}" is not responding`,
        );
      if (result.error === undefined) return result.rows;
      const message = `${call.statement}: ${result.error.message}`;
      // Either a server has only just started, or an earlier attempt's statement arrived between this attempt's read
      // and its write.
      throw ['ServerDown', 'AlreadyExists'].includes(result.error.code)
        ? transient(message)
        : failed(result.error.code, message);
    },
  };
};

interface SqlResponse {
  rows?: unknown;
  error?: { code: string; message: string };
}

async function post(
  url: string,
  body: object,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<SqlResponse | undefined> {
  signal.throwIfAborted();
  const request = new AbortController();
  const abort = (): void => request.abort();
  const timer = setTimeout(abort, timeoutMs);
  signal.addEventListener('abort', abort);
  try {
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body), signal: request.signal });
    const result = (await response.json()) as SqlResponse;
    return response.ok ? result : undefined;
  } catch {
    return undefined;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}
