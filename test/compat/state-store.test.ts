import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { StoreBackend } from '../../components/terraform/store/backend.js';
import { openFileBackend } from '../../components/terraform/store/files/file-backend.js';
import { openPostgresBackend } from '../../components/terraform/store/postgres/postgres-backend.js';
import { findPostgresBinDir, startPostgres } from '../terraform/support/postgres-server.js';
import { readJson, releasesWith } from './releases.js';
import { finishApply, LIVE_RUN, openSampleStore, readSampleStore, WORKSPACE } from './samples/state-store.js';

describe.each(releasesWith('state-store'))('the state store of release $name', ({ folder }) => {
  it('opens whole from files, and its interrupted apply finishes', async () => {
    const sample = join(folder, 'state-store', 'files');
    const copy = await mkdtemp(join(tmpdir(), 'drover-compat-'));
    onTestFinished(() => rm(copy, { recursive: true, force: true }));
    await cp(join(sample, 'store'), copy, { recursive: true });
    await verifySample(sample, await openFileBackend({ folder: copy }));
  });

  it('opens whole from PostgreSQL, and its interrupted apply finishes', async ({ skip }) => {
    if ((await findPostgresBinDir()) === undefined)
      skip(
        'PostgreSQL is not installed; install version 15 or newer, for example: apt-get install postgresql',
      );
    const sample = join(folder, 'state-store', 'postgres');
    const server = await startPostgres();
    onTestFinished(() => server.close());
    const url = await server.database();
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    try {
      await client.query(await readFile(join(sample, 'dump.sql'), 'utf8'));
    } finally {
      await client.end();
    }
    await verifySample(sample, await openPostgresBackend({ url, onIdleError: () => undefined }));
  });
});

async function verifySample(sample: string, backend: StoreBackend): Promise<void> {
  const store = await openSampleStore(backend, join(sample, 'keys'));
  try {
    expect(await readSampleStore(store)).toMatchObject(readJson<object>(sample, 'contents.json'));
    const saved = (await store.versions.list(WORKSPACE)).find(({ kind }) => kind === 'temp');
    await finishApply(store, LIVE_RUN, saved?.content.digest ?? '');
    expect(await store.versions.newest(WORKSPACE)).toMatchObject({ kind: 'final', facts: { serial: 2 } });
    expect((await store.slots.slot(WORKSPACE)).held).toBeUndefined();
  } finally {
    await store.close();
  }
}
