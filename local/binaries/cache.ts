/** Writes to the binary cache. Only one process writes at a time, and each directory appears atomically. */
import { access, constants, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { withLock } from '../../runtime/file-lock.js';
import { describeSystemError } from '../data/directory.js';
import { cacheDir } from '../data/paths.js';
import type { LocalProgress } from '../progress.js';

/** Another process may be building. This is the longest that a cold build takes on a slow machine. */
const LOCK_TIMEOUT_MS = 60 * 60 * 1000;

/** Runs `work` as the only writer of the cache, after removing the temporary directories of interrupted writers. */
export async function withCacheLock<T>(
  env: NodeJS.ProcessEnv,
  progress: LocalProgress,
  work: () => Promise<T>,
): Promise<T> {
  const cache = cacheDir(env);
  await requireWritable(cache);
  const onWait = (pid: number): void =>
    progress({
      kind: 'notice',
      subject: 'binaries',
      message: `process ${pid} is already downloading or building; waiting for it`,
    });
  return withLock(join(cache, 'install.lock'), { timeoutMs: LOCK_TIMEOUT_MS, onWait }, async () => {
    const stagingDirs = (await readdir(cache)).filter((name) => name.endsWith('.tmp'));
    for (const name of stagingDirs) await rm(join(cache, name), { recursive: true, force: true });
    return work();
  });
}

async function requireWritable(cache: string): Promise<void> {
  try {
    await mkdir(cache, { recursive: true });
    await access(cache, constants.W_OK);
  } catch (error) {
    throw new Error(
      `the binary cache ${cache} is not writable (${describeSystemError(error)}); set XDG_CACHE_HOME to a writable directory`,
      { cause: error },
    );
  }
}

/**
 * Runs `work` in an empty staging directory next to a cache directory, and removes the staging directory afterwards.
 */
export async function withStagingDir<T>(
  folder: string,
  work: (stagingDir: string) => Promise<T>,
): Promise<T> {
  const stagingDir = `${folder}.${process.pid}.tmp`;
  await mkdir(stagingDir, { recursive: true });
  try {
    return await work(stagingDir);
  } finally {
    await rm(stagingDir, { recursive: true, force: true });
  }
}

/** Fills a cache directory under a temporary name and renames it, so that it appears atomically. */
export function fillCacheFolder(folder: string, fill: (stagingDir: string) => Promise<void>): Promise<void> {
  return withStagingDir(folder, async (stagingDir) => {
    await fill(stagingDir);
    await rm(folder, { recursive: true, force: true });
    await rename(stagingDir, folder);
  });
}
