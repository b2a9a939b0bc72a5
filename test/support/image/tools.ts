/** Finds or installs the tools that the image, compose and real-node tests need. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { findOnPath } from '../../../local/binaries/lookup.js';
import { withLock } from '../../../runtime/file-lock.js';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';

/** The limit for a download or a build. */
export const BUILD_TIMEOUT_MS = 30 * 60_000;

/** Runs a command and returns its output. A failure throws with the end of both streams. */
export async function run(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const options = { env: { ...process.env, ...env }, maxBuffer: 64 << 20, timeout: BUILD_TIMEOUT_MS };
  try {
    return (await promisify(execFile)(command, args, options)).stdout;
  } catch (error) {
    const { message, stdout = '' } = error as Error & { stdout?: string };
    throw new Error(`${stdout.slice(-3000)}\n${message}`, { cause: error });
  }
}

/** Reports a long step, runs it, and reports its duration. */
export async function withProgress<T>(step: string, work: () => Promise<T>): Promise<T> {
  const started = Date.now();
  process.stderr.write(`[setup] ${step} …\n`);
  const result = await work();
  process.stderr.write(`[setup] ${step}: ${Math.round((Date.now() - started) / 1000)} s\n`);
  return result;
}

/**
 * Returns a folder of the cache, and has `fill` write its content if it is missing. Its siblings are filled one at a time
 * in the same place, so the next call removes what an interrupted one has left.
 */
export async function ensureCached(
  folder: string,
  fill: (output: string, scratch: string) => Promise<void>,
): Promise<string> {
  if (existsSync(folder)) return folder;
  const scratch = join(dirname(folder), '.scratch');
  const output = join(scratch, 'output');
  const onWait = (pid: number): void => {
    process.stderr.write(`[setup] waiting for process ${pid}, which is writing to ${dirname(folder)}\n`);
  };
  await withLock(`${scratch}.lock`, { timeoutMs: BUILD_TIMEOUT_MS, onWait }, async () => {
    if (existsSync(folder)) return;
    await rm(scratch, { recursive: true, force: true });
    await mkdir(output, { recursive: true });
    try {
      await fill(output, scratch);
      await rename(output, folder);
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  });
  return folder;
}

/** Returns the path of docker-compose: from the PATH, or installed once from conda-forge. */
export async function ensureDockerCompose(): Promise<string> {
  const found = await findOnPath('docker-compose', process.env);
  return found ?? join(await ensureCondaPackage('docker-compose'), 'bin', 'docker-compose');
}
