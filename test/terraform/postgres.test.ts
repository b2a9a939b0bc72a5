/** The PostgreSQL store: the shared store suite, schema migrations, and database outages. */
import { randomUUID } from 'node:crypto';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import type { StoreBackend } from '../../components/terraform/store/backend.js';
import { openPostgresBackend } from '../../components/terraform/store/postgres/postgres-backend.js';
import { MIGRATIONS } from '../../components/terraform/store/postgres/schema.js';
import { describeStore } from '../../components/terraform/store/testing/store.suite.js';
import { startPostgres, type TestPostgres } from './support/postgres-server.js';

let postgres: TestPostgres;
beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(() => postgres.close());

const open = (url: string): Promise<StoreBackend> =>
  openPostgresBackend({ url, onIdleError: () => undefined });

async function runQuery<Row extends pg.QueryResultRow>(url: string, text: string): Promise<Row[]> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    return (await client.query<Row>(text)).rows;
  } finally {
    await client.end();
  }
}

describeStore('a store in PostgreSQL', async () => {
  const url = await postgres.database();
  return {
    open: () => open(url),
    async damageBlobs() {
      await runQuery(
        url,
        'UPDATE chunks SET bytes = set_byte(bytes, length(bytes) - 20, get_byte(bytes, length(bytes) - 20) # 1)',
      );
    },
  };
});

describe('tables', () => {
  it('are created exactly once when several servers start concurrently', async () => {
    const url = await postgres.database();
    const backends = await Promise.all([open(url), open(url), open(url)]);
    await Promise.all(backends.map((backend) => backend.close()));
    const steps = await runQuery<{ n: number }>(url, 'SELECT n FROM migrations ORDER BY n');
    expect(steps.map(({ n }) => n)).toEqual(MIGRATIONS.map((_, index) => index + 1));
  });

  it('from a newer release are rejected', async () => {
    const url = await postgres.database();
    await (await open(url)).close();
    await runQuery(url, 'INSERT INTO migrations VALUES (999, now())');
    await expect(open(url)).rejects.toThrow(/schema is from a newer release \(migration 999/);
  });
});

it('serializes transactions from several servers on one workspace [T9.1]', async () => {
  const url = await postgres.database();
  const backends = await Promise.all([open(url), open(url)]);
  const workspace = randomUUID();
  const count = async (backend: StoreBackend): Promise<void> =>
    backend.transact(workspace, async ({ get, put }) => {
      const before = Number((await get('n'))?.toString() ?? 0);
      await put('n', Buffer.from(String(before + 1)));
    });
  await Promise.all(Array.from({ length: 40 }, (_, i) => count(backends[i % 2]!)));
  const n = await backends[0].transact(workspace, ({ get }) => get('n'));
  expect(n?.toString()).toBe('40');
  await Promise.all(backends.map((backend) => backend.close()));
});

it('reports a database outage as StoreUnavailable, and recovers when the database returns [T16.4]', async () => {
  const url = await postgres.database();
  const backend = await open(url);
  const workspace = randomUUID();
  await backend.transact(workspace, ({ put }) => put('kept', Buffer.from('yes')));
  await postgres.kill();
  // PostgreSQL's backend processes exit shortly after the postmaster.
  await expect
    .poll(() =>
      backend.workspaceOf('x').then(
        () => 'an answer',
        (error: Error) => error.name,
      ),
    )
    .toBe('StoreUnavailable');
  await expect(backend.transact(workspace, ({ get }) => get('kept'))).rejects.toMatchObject({
    name: 'StoreUnavailable',
  });
  await postgres.start();
  const kept = await pollFor('the database', () =>
    backend.transact(workspace, ({ get }) => get('kept')).catch(() => undefined),
  );
  expect(kept.toString()).toBe('yes');
  await backend.close();
});
