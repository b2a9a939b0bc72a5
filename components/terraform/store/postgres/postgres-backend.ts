/**
 * A backend on PostgreSQL 15 or newer, for any number of processes. A transaction first locks its workspace's row,
 * which serializes the transactions of a workspace across processes.
 */
import { randomUUID } from 'node:crypto';
import pg from 'pg';
import { errorMessage } from '../../../../api/core/errors.js';
import { BlobMissing, StoreUnavailable, type StoreBackend, type BackendRecords } from '../backend.js';
import { MIGRATIONS, MIGRATION_LOCK } from './schema.js';

/** The pool, or the connection of a transaction. */
type Queryable = Pick<pg.ClientBase, 'query'>;

const OLDEST_SERVER = 150_000;
const CONNECT_MS = 5000;
/** The query timeout. A database that takes longer counts as unavailable. */
const QUERY_MS = 30_000;

/**
 * Opens a store in a database and migrates its schema.
 *
 * @param options.url `postgres://USER:PASSWORD@HOST/DATABASE`, with parameters such as `?sslmode=verify-full`
 * @param options.connections the maximum number of connections; default 10
 * @param options.onIdleError called when an idle connection fails
 * @throws StoreUnavailable if the database is unreachable; Error if PostgreSQL is too old or the schema is newer than
 *   this release
 */
export async function openPostgresBackend(options: {
  url: string;
  connections?: number;
  onIdleError: (error: Error) => void;
}): Promise<StoreBackend> {
  const { url, connections = 10, onIdleError } = options;
  const pool = new pg.Pool({
    connectionString: url,
    max: connections,
    connectionTimeoutMillis: CONNECT_MS,
    query_timeout: QUERY_MS,
    statement_timeout: QUERY_MS,
    application_name: 'drover-server',
  });
  pool.on('error', onIdleError);
  try {
    await withDatabaseErrors(() => migrate(pool));
  } catch (error) {
    await pool.end();
    throw error;
  }

  const workspaceOf = async (run: string): Promise<string | undefined> =>
    (await queryRows<{ workspace: string }>(pool, 'SELECT workspace FROM runs WHERE run = $1', [run]))[0]
      ?.workspace;

  return {
    transact: (workspace, work, { soft = false } = {}) =>
      withDatabaseErrors(() =>
        inTransaction(pool, async (client) => {
          if (soft) await client.query('SET LOCAL synchronous_commit = off');
          await client.query('INSERT INTO workspaces VALUES ($1) ON CONFLICT DO NOTHING', [workspace]);
          await client.query('SELECT uid FROM workspaces WHERE uid = $1 FOR UPDATE', [workspace]);
          return work(createRecords(client, workspace));
        }),
      ),
    workspaceOf,
    async bindRun(run, workspace) {
      await queryRows(pool, 'INSERT INTO runs VALUES ($1, $2) ON CONFLICT DO NOTHING', [run, workspace]);
      return (await workspaceOf(run)) ?? workspace;
    },
    workspaces: async () =>
      (await queryRows<{ uid: string }>(pool, 'SELECT uid FROM workspaces ORDER BY uid')).map(
        ({ uid }) => uid,
      ),
    putBlob: (workspace, source, name) => putBlob(pool, { workspace, source, name }),
    getBlob: (workspace, name) => readBlob(pool, workspace, name),
    async deleteBlob(workspace, name) {
      await queryRows(pool, 'DELETE FROM blobs WHERE workspace = $1 AND name = $2', [workspace, name]);
    },
    async blobs(workspace) {
      const rows = await queryRows<{ name: string; begun_at: Date }>(
        pool,
        'SELECT name, begun_at FROM blobs WHERE workspace = $1 AND name IS NOT NULL',
        [workspace],
      );
      return rows.map(({ name, begun_at: at }) => ({ name, at: at.getTime() }));
    },
    async sweepDrafts(before) {
      await queryRows(pool, 'DELETE FROM blobs WHERE name IS NULL AND begun_at < $1', [new Date(before)]);
    },
    close: () => pool.end(),
  };
}

async function migrate(pool: pg.Pool): Promise<void> {
  const [server] = await queryRows<{ server_version_num: string }>(pool, 'SHOW server_version_num');
  const version = server?.server_version_num ?? '';
  if (Number(version) < OLDEST_SERVER)
    throw new Error(`PostgreSQL 15 or newer is required, but the server version is ${version}`);
  await inTransaction(pool, async (client) => {
    await client.query('SELECT pg_advisory_xact_lock($1)', [MIGRATION_LOCK]);
    await client.query(
      'CREATE TABLE IF NOT EXISTS migrations (n integer PRIMARY KEY, at timestamptz NOT NULL)',
    );
    const [before] = await queryRows<{ done: number }>(
      client,
      'SELECT coalesce(max(n), 0)::integer AS done FROM migrations',
    );
    const done = before?.done ?? 0;
    if (done > MIGRATIONS.length) {
      throw new Error(
        `the database schema is from a newer release (migration ${done}; this release knows ${MIGRATIONS.length})`,
      );
    }
    for (const [index, step] of MIGRATIONS.entries()) {
      if (index < done) continue;
      await client.query(step);
      await client.query('INSERT INTO migrations VALUES ($1, now())', [index + 1]);
    }
  });
}

async function inTransaction<T>(pool: pg.Pool, work: (client: pg.PoolClient) => Promise<T>): Promise<T> {
  const client = await pool.connect();
  let broken: Error | undefined;
  // A connection that fails between two queries must not crash the process.
  const onError = (error: Error): void => {
    broken = error;
  };
  client.on('error', onError);
  try {
    await client.query('BEGIN');
    const result = await work(client);
    await client.query('COMMIT');
    return result;
  } catch (error) {
    await client.query('ROLLBACK').catch((failure: Error) => {
      broken = failure;
    });
    throw error;
  } finally {
    client.off('error', onError);
    client.release(broken);
  }
}

function createRecords(client: Queryable, workspace: string): BackendRecords {
  return {
    async get(key) {
      const rows = await queryRows<{ value: Buffer }>(
        client,
        'SELECT value FROM records WHERE workspace = $1 AND key = $2',
        [workspace, key],
      );
      return rows[0]?.value;
    },
    async put(key, value) {
      await client.query(
        'INSERT INTO records VALUES ($1, $2, $3) ON CONFLICT (workspace, key) DO UPDATE SET value = $3',
        [workspace, key, value],
      );
    },
    async delete(key) {
      await client.query('DELETE FROM records WHERE workspace = $1 AND key = $2', [workspace, key]);
    },
    keys: async (folder) =>
      (await queryRows<{ key: string }>(client, `SELECT key ${UNDER}`, under(workspace, folder))).map(
        ({ key }) => key,
      ),
    entries: (folder) => queryRows(client, `SELECT key, value ${UNDER}`, under(workspace, folder)),
  };
}

/** Selects the keys under a folder. `0` follows `/` in byte order. */
const UNDER = 'FROM records WHERE workspace = $1 AND key > $2 AND key < $3 ORDER BY key';
const under = (workspace: string, folder: string): string[] => [workspace, `${folder}/`, `${folder}0`];

/** Inserts the blob's row first and sets its name last. A blob without a name is invisible and is eventually swept. */
async function putBlob(
  pool: pg.Pool,
  options: { workspace: string; source: AsyncIterable<Uint8Array>; name: () => string },
): Promise<void> {
  const { workspace, source, name } = options;
  const id = randomUUID();
  await queryRows(pool, 'INSERT INTO blobs (id, workspace) VALUES ($1, $2)', [id, workspace]);
  try {
    let n = 0;
    for await (const chunk of source) {
      await queryRows(pool, 'INSERT INTO chunks VALUES ($1, $2, $3)', [id, n, Buffer.from(chunk)]);
      n += 1;
    }
    await queryRows(pool, 'UPDATE blobs SET name = $2 WHERE id = $1', [id, name()]);
  } catch (error) {
    await queryRows(pool, 'DELETE FROM blobs WHERE id = $1', [id]).catch(() => undefined);
    throw error;
  }
}

async function* readBlob(pool: pg.Pool, workspace: string, name: string): AsyncIterable<Uint8Array> {
  const [blob] = await queryRows<{ id: string; count: number }>(
    pool,
    'SELECT id, (SELECT count(*) FROM chunks WHERE blob = id)::integer AS count FROM blobs WHERE workspace = $1 AND name = $2',
    [workspace, name],
  );
  if (blob === undefined) throw new BlobMissing(`the content ${name} does not exist`);
  for (let n = 0; n < blob.count; n += 1) {
    const [chunk] = await queryRows<{ bytes: Buffer }>(
      pool,
      'SELECT bytes FROM chunks WHERE blob = $1 AND n = $2',
      [blob.id, n],
    );
    if (chunk === undefined) throw new BlobMissing(`the content ${name} was removed while it was being read`);
    yield chunk.bytes;
  }
}

const queryRows = <Row extends pg.QueryResultRow>(
  queryable: Queryable,
  text: string,
  values?: unknown[],
): Promise<Row[]> => withDatabaseErrors(async () => (await queryable.query<Row>(text, values)).rows);

/** Reports connection and database errors as an unavailable store. */
async function withDatabaseErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw isDatabaseFailure(error)
      ? new StoreUnavailable(`cannot access the store database: ${errorMessage(error)}`, { cause: error })
      : error;
  }
}

const CONNECTION = /^(ECONN|EPIPE|ETIMEDOUT|EHOST|ENET|ENOTFOUND|EAI_AGAIN)/;
const LOST = /terminated|timeout|not queryable|Client has encountered a connection error/i;

function isDatabaseFailure(error: unknown): boolean {
  if (error instanceof StoreUnavailable) return false;
  if (error instanceof pg.DatabaseError) return true;
  const { code = '', message } = error as NodeJS.ErrnoException;
  return error instanceof Error && (CONNECTION.test(code) || LOST.test(message));
}
