/** The one place that talks to a database. It speaks the HTTP protocol of the simulator; there is no driver for a real OceanBase. */
import { failed, transient, unreachable } from 'drover/operator';
import type { Peer } from 'drover/operator';

export interface Login {
  cluster: string;
  tenant: string;
  user: string;
  password: string;
}

export interface DatabaseClient {
  /** @throws `failed` with the database's code where it refuses, `unreachable` where it does not answer */
  send(
    call: Login & { statement: string; args: object; key?: string },
    signal: AbortSignal,
  ): Promise<unknown>;
  /** How long a switchover waits for a side before it turns back, in milliseconds. */
  patienceMs: number;
  /** How long after it was sent a statement may still take effect. */
  statementMs: number;
}

const TIMEOUT_MS = { read: 10_000, write: 240_000 };

export const Database: Peer<DatabaseClient> = (env) => {
  const url = env.OCEANBASE_URL ?? '';
  if (!URL.canParse(url))
    throw new Error(`OCEANBASE_URL is "${url}"; it has to be the address of the simulator`);
  const ms = (name: string, seconds: number): number => {
    const value = Number(env[name] ?? seconds);
    if (!(value > 0)) throw new Error(`${name} is "${env[name] ?? ''}"; it has to be a number above 0`);
    return value * 1000;
  };
  return {
    patienceMs: ms('OCEANBASE_SWITCH_SECONDS', 81),
    statementMs: ms('OCEANBASE_STATEMENT_SECONDS', 600),
    async send(call, signal) {
      const answer = await post(
        `${url}/sql`,
        call,
        signal,
        call.key === undefined ? TIMEOUT_MS.read : TIMEOUT_MS.write,
      );
      signal.throwIfAborted();
      if (answer === undefined)
        throw unreachable(`the database of OBCluster "${call.cluster.split('/')[1] ?? ''}" does not answer`);
      if (answer.error === undefined) return answer.rows;
      const message = `${call.statement}: ${answer.error.message}`;
      // A server that has only just started; or an earlier attempt's statement, which arrived between this one's look and act.
      throw ['ServerDown', 'AlreadyExists'].includes(answer.error.code)
        ? transient(message)
        : failed(answer.error.code, message);
    },
  };
};

interface Answer {
  rows?: unknown;
  error?: { code: string; message: string };
}

async function post(
  url: string,
  body: object,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<Answer | undefined> {
  signal.throwIfAborted();
  const request = new AbortController();
  const abort = (): void => request.abort();
  const timer = setTimeout(abort, timeoutMs);
  signal.addEventListener('abort', abort);
  try {
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body), signal: request.signal });
    const answer = (await response.json()) as Answer;
    return response.ok ? answer : undefined;
  } catch {
    return undefined;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}
