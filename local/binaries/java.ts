/** Runs Java, and downloads its libraries into the cache with Maven. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDir } from '../data/paths.js';
import { withProgress, type LocalProgress } from '../progress.js';

export const JAVA_REQUIREMENTS = 'Java 17 or later and Maven';

/**
 * Downloads the dependencies of a POM, once for each version of that file.
 *
 * @returns their class path
 */
export async function fetchJavaLibraries(
  name: string,
  pom: string,
  progress: LocalProgress,
): Promise<string> {
  const digest = createHash('sha256')
    .update(await readFile(pom))
    .digest('hex');
  const folder = join(cacheDir(), `${name}-${digest.slice(0, 12)}`);
  const classPath = join(folder, '*');
  if (existsSync(folder)) return classPath;
  await mkdir(cacheDir(), { recursive: true });
  const staging = await mkdtemp(`${folder}-`);
  try {
    const goal = ['dependency:copy-dependencies', '-DincludeScope=runtime', `-DoutputDirectory=${staging}`];
    await withProgress(
      progress,
      name,
      'downloading with Maven',
      () => runJavaTool(name, 'mvn', ['-q', '-B', '-f', pom, ...goal]),
      () => 'fetched',
    );
    if (!existsSync(folder)) await rename(staging, folder);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
  return classPath;
}

/** Runs Java or Maven for `subject`, which an error names, and returns the output. */
export async function runJavaTool(
  subject: string,
  command: 'java' | 'mvn',
  args: string[],
  input = '',
): Promise<string> {
  const running = promisify(execFile)(command, args, { maxBuffer: 64 << 20 });
  // A process that exits early breaks the pipe, and its exit status is the better error.
  running.child.stdin?.on('error', () => undefined).end(input);
  const { stdout } = await running.catch((error: Error & { stdout?: string }) => {
    throw new Error(
      `${subject} needs ${JAVA_REQUIREMENTS}, and ${command} failed: ${(error.stdout || error.message).slice(0, 1000)}`,
      { cause: error },
    );
  });
  return stdout;
}
