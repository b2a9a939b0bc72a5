/** A bucket on 127.0.0.1 for a journal, to rehearse a takeover. */
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { findPrograms } from './binaries/binaries.js';
import { dataPaths } from './data/paths.js';
import { writePrivateFileAtomically } from './data/state.js';
import { choosePorts } from './network/ports.js';
import { ProcessRunner } from './processes/runner.js';

export interface JournalBucket {
  /** The settings of every installation that uses it. */
  env: Record<`DROVER_JOURNAL_${'URL' | 'KEYS' | 'CREDENTIALS'}`, string>;
  /** Holds one file for each record. */
  folder: string;
}

/** @param dataDir a directory of its own, in which `down` stops it */
export async function startJournalBucket(dataDir: string, signal?: AbortSignal): Promise<JournalBucket> {
  const paths = dataPaths(dataDir);
  const progress = (): void => undefined;
  const { rclone } = await findPrograms({ names: ['rclone'], progress, env: process.env });
  const ports = await choosePorts({ names: ['s3'], remembered: {}, keep: () => false });
  const [root, address, secret] = [
    join(paths.data, 's3'),
    `127.0.0.1:${ports.s3}`,
    randomBytes(16).toString('hex'),
  ];
  const folder = join(root, 'journal');
  const env = {
    DROVER_JOURNAL_URL: `http://${address}/journal`,
    DROVER_JOURNAL_KEYS: join(paths.data, 'keys'),
    DROVER_JOURNAL_CREDENTIALS: join(paths.data, 'credentials'),
  };
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writePrivateFileAtomically(
    join(env.DROVER_JOURNAL_KEYS, 'first'),
    randomBytes(32).toString('base64'),
  );
  await writePrivateFileAtomically(join(env.DROVER_JOURNAL_CREDENTIALS, 'AWS_ACCESS_KEY_ID'), 'drover');
  await writePrivateFileAtomically(join(env.DROVER_JOURNAL_CREDENTIALS, 'AWS_SECRET_ACCESS_KEY'), secret);
  const mode = { ephemeral: true, cluster: 'embedded', temporal: 'none' };
  await new ProcessRunner({
    state: { version: 1, mode, ports, processes: {} },
    paths,
    progress,
    signal,
  }).ensure({
    name: 's3',
    command: rclone.path,
    // With ETags, each page of a list would read every file.
    args: [
      'serve',
      's3',
      root,
      '--addr',
      address,
      '--config',
      join(paths.data, 'rclone.conf'),
      '--no-cleanup',
      '--etag-hash',
      '',
    ],
    env: { RCLONE_AUTH_KEY: `"drover,${secret}"`, RCLONE_CONFIG: undefined },
    log: join(paths.logs, 's3.log'),
    ready: () =>
      fetch(`http://${address}/`, { method: 'HEAD', signal: AbortSignal.timeout(2000) }).then(
        () => true,
        () => false,
      ),
    readyTimeoutMs: 30_000,
  });
  return { env, folder };
}
