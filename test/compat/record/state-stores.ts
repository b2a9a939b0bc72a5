import { execFile } from 'node:child_process';
import { realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { StoreBackend } from '../../../components/terraform/store/backend.js';
import { openFileBackend } from '../../../components/terraform/store/files/file-backend.js';
import { openPostgresBackend } from '../../../components/terraform/store/postgres/postgres-backend.js';
import { findPostgresBinDir, startPostgres } from '../../terraform/support/postgres-server.js';
import { rotateKey } from '../samples/keyrings.js';
import {
  openSampleStore,
  readSampleStore,
  writeFinishedRun,
  writeUnfinishedWork,
} from '../samples/state-store.js';
import { writeJson, writeNewFile } from './output.js';

export const recordFileStore = (sample: string): Promise<void> =>
  writeSample(sample, () => openFileBackend({ folder: join(sample, 'store') }));

export async function recordPostgresStore(sample: string): Promise<void> {
  const server = await startPostgres();
  try {
    const url = await server.database();
    await writeSample(sample, () => openPostgresBackend({ url, onIdleError: () => undefined }));
    // pg_dump is next to the real server binary, and the PATH may have only a link to that.
    const postgres = await realpath(join((await findPostgresBinDir()) ?? '', 'postgres'));
    const pgDump = join(dirname(postgres), 'pg_dump');
    const { stdout } = await promisify(execFile)(pgDump, ['--inserts', '--no-owner', '--no-privileges', url]);
    // Only psql understands backslash commands, and comments name the machine's build of PostgreSQL.
    await writeNewFile(join(sample, 'dump.sql'), stdout.replaceAll(/^(\\.*|--.*|)\n/gm, ''));
  } finally {
    await server.close();
  }
}

/** Writes the sample under two keys, as a store is after a key rotation. */
async function writeSample(sample: string, openBackend: () => Promise<StoreBackend>): Promise<void> {
  const keys = join(sample, 'keys');
  await rotateKey(keys, 'old');
  const before = await openSampleStore(await openBackend(), keys);
  try {
    await writeFinishedRun(before);
  } finally {
    await before.close();
  }
  await rotateKey(keys, 'new');
  const after = await openSampleStore(await openBackend(), keys);
  try {
    await writeUnfinishedWork(after);
    await writeJson(join(sample, 'contents.json'), await readSampleStore(after));
  } finally {
    await after.close();
  }
}
