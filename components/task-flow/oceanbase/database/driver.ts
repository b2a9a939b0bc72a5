/** Sends SQL to a cluster: chooses a server, applies timeouts, and turns errors into the outcomes of a task. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { failed, transient, unreachable } from 'drover/operator';
import type { TaskError } from 'drover/operator';
import { LRUCache } from 'lru-cache';
import type { Connect, Connection, Row } from './connection.js';
import { classifyError, ERRNO, NOT_BOOTSTRAPPED, ServerError } from './errors.js';
import type { ErrorClass, ErrorClasses } from './errors.js';
import type { Endpoint, Login } from './login.js';
import { sql, withKeyComment } from './sql.js';
import type { Sql } from './sql.js';

export interface Statement {
  sql: Sql;
  /** Sets state of the session that the statement uses. */
  before?: Sql;
  /** Default: `write`. */
  timeout?: 'write' | 'tenant' | 'role' | 'bootstrap';
  errors?: ErrorClasses;
}

interface Call {
  /** Names the call in messages, which never contain its SQL. */
  label: string;
  login: Login;
  signal: AbortSignal;
}

/**
 * Both methods throw `failed` if the database refuses for good, and `unreachable` or `transient` if the task must be
 * repeated.
 */
export interface Driver {
  /** Runs queries in order on one connection. Times are in UTC. */
  read(call: Call, queries: readonly Sql[]): Promise<Row[][]>;
  /** Sends a statement at most once. */
  write(call: Call & { key: string; beforeEffect: () => Promise<void> }, statement: Statement): Promise<void>;
}

interface Failure extends Endpoint {
  error: Error;
}

/** For a login and its queries together. The kit allows 15 s for a reconcile. */
const READ_MS = 10_000;
/** How long the first server has before the others are tried as well. */
const HEAD_START_MS = 2000;
/** Lets the server's own timeout arrive first. */
const GRACE_MS = 5000;
/** Node.js fires a timer of 25 days at once. */
const MAX_STATEMENT_MS = 24 * 24 * 3_600_000;

/** A global `sql_mode` could change the meaning of backslashes. */
const setUpSession = (timeoutMs: number): Sql =>
  sql`SET ob_query_timeout = ${Math.round(timeoutMs * 1000)}, sql_mode = 'STRICT_ALL_TABLES'`;

/** @param roleChangeMs the timeout of the statements that change the role of a tenant */
export function createDriver(connect: Connect, roleChangeMs: number): Driver {
  const timeouts = { write: 60_000, tenant: 600_000, role: roleChangeMs, bootstrap: 1_800_000 };
  /** The server that responded last, so that a dead one delays only one call. */
  const preferred = new LRUCache<string, string>({ max: 1000 });

  /** Runs `work`, which must have no effect, on the first server on which it succeeds. */
  async function onAnyServer<T>(call: Call, work: (connection: Connection) => Promise<T>): Promise<T> {
    const { login, signal } = call;
    const key = JSON.stringify([login.servers, login.credentials[0]?.user]);
    const rank = ({ address }: Endpoint): number => Number(address !== preferred.get(key));
    const failures: Failure[] = [];
    const attempts = login.servers
      .toSorted((a, b) => rank(a) - rank(b))
      .map((server) => async (): Promise<T> => {
        try {
          const result = await work(await logIn(connect, server.address, login, signal));
          preferred.set(key, server.address);
          return result;
        } catch (error) {
          failures.push({ ...server, error: error as Error });
          throw error;
        }
      });
    return firstSuccess(attempts, signal).catch(() => Promise.reject(explainFailures(call, failures)));
  }

  return {
    read: (call, queries) =>
      withTimeLimit(call.signal, (signal) =>
        onAnyServer({ ...call, signal }, async (connection) => {
          await connection.query(sql`${setUpSession(READ_MS)}, time_zone = '+00:00'`);
          const results = [];
          for (const query of queries) results.push(await connection.query(query));
          return results;
        }),
      ),
    write: (call, statement) =>
      withTimeLimit(call.signal, async (signal, restartTimer) => {
        const timeoutMs = Math.min(timeouts[statement.timeout ?? 'write'], MAX_STATEMENT_MS);
        const connection = await onAnyServer({ ...call, signal }, async (one) => {
          await one.query(setUpSession(timeoutMs));
          if (statement.before !== undefined) await one.query(statement.before);
          return one;
        });
        restartTimer(timeoutMs + GRACE_MS);
        await call.beforeEffect();
        await connection
          .query(withKeyComment(statement.sql, call.key))
          .catch((error: Error) => throwUnlessDone(call, statement, error));
      }),
  };
}

/** Gives `work` a signal that aborts when the time is up or the work ends, which closes its connections. */
async function withTimeLimit<T>(
  outer: AbortSignal,
  work: (signal: AbortSignal, restartTimer: (ms: number) => void) => Promise<T>,
): Promise<T> {
  outer.throwIfAborted();
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  const abort = (): void => controller.abort(new Error('no response in time'));
  let timer = setTimeout(abort, READ_MS);
  outer.addEventListener('abort', abort);
  try {
    return await work(controller.signal, (ms) => {
      clearTimeout(timer);
      timer = setTimeout(abort, ms);
    });
  } catch (error) {
    // An attempt that was interrupted has learned nothing about the database.
    outer.throwIfAborted();
    throw error;
  } finally {
    clearTimeout(timer);
    outer.removeEventListener('abort', abort);
    abort();
  }
}

/** A failover relies on every server being tried within the time limit, so they cannot be tried one by one. */
async function firstSuccess<T>(attempts: readonly (() => Promise<T>)[], signal: AbortSignal): Promise<T> {
  const first = Promise.any(attempts.slice(0, 1).map((attempt) => attempt()));
  const hasSucceeded = await Promise.race([
    first.then(() => true),
    sleep(HEAD_START_MS, false, { signal }),
  ]).catch(() => false);
  return hasSucceeded ? first : Promise.any([first, ...attempts.slice(1).map((attempt) => attempt())]);
}

async function logIn(
  connect: Connect,
  address: string,
  login: Login,
  signal: AbortSignal,
): Promise<Connection> {
  let denial: unknown;
  for (const credentials of login.credentials) {
    try {
      return await connect(address, credentials, signal);
    } catch (error) {
      if (!(error instanceof ServerError) || error.errno !== ERRNO.accessDenied) throw error;
      denial = error;
    }
  }
  throw denial;
}

function explainFailures(call: Call, failures: readonly Failure[]): TaskError {
  const { cluster, mayBeNew } = call.login;
  const isBlank = ({ error }: Failure): boolean =>
    error instanceof ServerError && NOT_BOOTSTRAPPED.includes(error.errno);
  if (mayBeNew && failures.every(isBlank))
    return failed('NotBootstrapped', `the database of OBCluster "${cluster}" is not bootstrapped yet`);
  const ofMembers = failures.filter(({ isMember }) => isMember);
  for (const { error } of ofMembers) {
    const verdict = error instanceof ServerError ? classifyError(error.errno) : undefined;
    if (verdict?.kind === 'final') return buildRefusal(call, error, verdict);
  }
  const [example] = ofMembers.toSorted((a, b) => a.address.localeCompare(b.address));
  const cause = example ? `${example.address}: ${example.error.message}` : 'none of its servers is running';
  return unreachable(
    `the database of OBCluster "${cluster}" is not responding (${cause}); check its Pods and the network path to them`,
  );
}

function throwUnlessDone(call: Call, statement: Statement, error: Error): void {
  if (!(error instanceof ServerError))
    throw unreachable(
      `the database of OBCluster "${call.login.cluster}" did not respond to "${call.label}" (${error.message}); the task reads whether it took effect and continues. If this repeats, check the Pods and the network`,
    );
  const verdict = classifyError(error.errno, statement.errors);
  if (verdict.kind === 'retry') throw transient(`${call.label}: ${error.message}`);
  if (verdict.kind === 'final') throw buildRefusal(call, error, verdict);
}

function buildRefusal(
  { label, login }: Call,
  { message }: Error,
  { reason, fix = login.fixes[reason] }: Extract<ErrorClass, { kind: 'final' }>,
): TaskError {
  return failed(
    reason,
    `OBCluster "${login.cluster}" refused "${label}": ${message}${fix ? `; ${fix}` : ''}`,
  );
}
