/** A bucket on 127.0.0.1 for a journal, to rehearse a takeover. */
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { findPrograms } from './binaries/binaries.js';
import { dataPaths, type DataPaths } from './data/paths.js';
import { writePrivateFileAtomically } from './data/state.js';
import { choosePorts } from './network/ports.js';
import type { ProcessSpec } from './processes/processes.js';
import { ProcessRunner } from './processes/runner.js';

export interface JournalBucket {
  /** The settings of every installation that uses it. */
  env: Record<`DROVER_JOURNAL_${'URL' | 'KEYS' | 'CREDENTIALS'}`, string>;
  /** Holds one file for each record. */
  folder: string;
}

interface JournalFiles extends Pick<JournalBucket, 'env'> {
  paths: DataPaths;
  port: number;
  address: string;
  /** The server's directory. */
  root: string;
  /** Of the access key `drover`. */
  secret: string;
}

const progress = (): void => undefined;

/** Chooses an address, and writes the keys and credentials of a journal there. */
export async function prepareJournalFiles(dataDir: string): Promise<JournalFiles> {
  const paths = dataPaths(dataDir);
  const { s3: port } = await choosePorts({ names: ['s3'], remembered: {}, keep: () => false });
  const [root, address, secret] = [
    join(paths.data, 's3'),
    `127.0.0.1:${port}`,
    randomBytes(16).toString('hex'),
  ];
  const env = {
    DROVER_JOURNAL_URL: `http://${address}/journal`,
    DROVER_JOURNAL_KEYS: join(paths.data, 'keys'),
    DROVER_JOURNAL_CREDENTIALS: join(paths.data, 'credentials'),
  };
  await mkdir(root, { recursive: true, mode: 0o700 });
  await writePrivateFileAtomically(
    join(env.DROVER_JOURNAL_KEYS, 'first'),
    randomBytes(32).toString('base64'),
  );
  await writePrivateFileAtomically(join(env.DROVER_JOURNAL_CREDENTIALS, 'AWS_ACCESS_KEY_ID'), 'drover');
  await writePrivateFileAtomically(join(env.DROVER_JOURNAL_CREDENTIALS, 'AWS_SECRET_ACCESS_KEY'), secret);
  return { paths, port, address, root, secret, env };
}

export async function startBucketServer(
  { paths, port, address }: JournalFiles,
  { readyPath = '', ...spec }: Pick<ProcessSpec, 'command' | 'args' | 'env'> & { readyPath?: string },
  signal?: AbortSignal,
): Promise<void> {
  const mode = { ephemeral: true, cluster: 'embedded', temporal: 'none' };
  const state = { version: 1 as const, mode, ports: { s3: port }, processes: {} };
  await new ProcessRunner({ state, paths, progress, signal }).ensure({
    ...spec,
    name: 's3',
    log: join(paths.logs, 's3.log'),
    ready: () =>
      fetch(`http://${address}/${readyPath}`, { method: 'HEAD', signal: AbortSignal.timeout(2000) }).then(
        ({ status }) => status !== 503,
        () => false,
      ),
    readyTimeoutMs: 30_000,
  });
}

/** @param dataDir a directory of its own, in which `down` stops it */
export async function startJournalBucket(dataDir: string, signal?: AbortSignal): Promise<JournalBucket> {
  const { rclone } = await findPrograms({ names: ['rclone'], progress, env: process.env });
  const files = await prepareJournalFiles(dataDir);
  const { paths, root, address, secret, env } = files;
  const folder = join(root, 'journal');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const config = join(paths.data, 'rclone.conf');
  // With ETags, each page of a list would read every file.
  const args = [
    'serve',
    's3',
    root,
    '--addr',
    address,
    '--config',
    config,
    '--no-cleanup',
    '--etag-hash',
    '',
  ];
  const variables = { RCLONE_AUTH_KEY: `"drover,${secret}"`, RCLONE_CONFIG: undefined };
  await startBucketServer(files, { command: rclone.path, args, env: variables }, signal);
  return { env, folder };
}
