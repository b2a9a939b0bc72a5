/** Builds other versions of Drover from source, each in its own folder. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDir } from '../../../local/data/paths.js';
import { withLock } from '../../../runtime/file-lock.js';
import { packageRoot } from '../../../runtime/package-root.js';
import { RELEASES } from '../../compat/releases.js';

const run = promisify(execFile);
const MAX_BUFFER = 256 << 20;
const BUILD_TIMEOUT_MS = 900_000;

/** A built tree. */
export interface Build {
  /** The name in reports. */
  label: string;
  version: string;
  root: string;
}

/** The existing build of the checkout under test. */
export async function thisBuild(): Promise<Build> {
  const root = packageRoot();
  return { label: 'this', version: await versionOf(root), root };
}

/** The newest recorded release, with its own dependencies, including the Temporal SDK. */
export const buildLastRelease = (): Promise<Build> =>
  buildRelease(RELEASES.toSorted((a, b) => b.version.localeCompare(a.version, 'en', { numeric: true }))[0]!);

/** A release, built from git history once and then kept in the cache directory under its commit. */
export async function buildRelease({ commit, version }: { commit: string; version: string }): Promise<Build> {
  await git('cat-file', '-e', `${commit}^{commit}`).catch((error: unknown) => {
    throw new Error(
      `commit ${commit} of release ${version} is not in this clone, which is probably shallow; run "git fetch --unshallow"`,
      { cause: error },
    );
  });
  const root = join(cacheDir(), 'releases', commit);
  const complete = join(root, '.complete');
  await withLock(`${root}.lock`, { timeoutMs: BUILD_TIMEOUT_MS }, async () => {
    if (existsSync(complete)) return;
    process.stderr.write(`building release ${version} (${commit.slice(0, 8)}) in ${root}\n`);
    // A build contains its own path, so it cannot be made elsewhere and moved here.
    await rm(root, { recursive: true, force: true });
    await mkdir(root);
    await buildRevision(root, commit, version);
    await writeFile(complete, '');
  });
  return { label: commit.slice(0, 8), version, root };
}

async function buildRevision(root: string, revision: string, version: string): Promise<Build> {
  const archive = join(root, 'archive.tar');
  await git('archive', '--format=tar', '--output', archive, revision);
  await run('tar', ['-xf', archive, '-C', root]);
  await rm(archive);
  await run('npm', ['ci', '--ignore-scripts', '--no-audit'], { cwd: root, maxBuffer: MAX_BUFFER });
  return build(root, { label: revision.slice(0, 8), version });
}

const git = async (...args: string[]): Promise<string> => {
  const { stdout } = await run('git', args, { cwd: packageRoot(), maxBuffer: MAX_BUFFER });
  return stdout.trim();
};

async function build(root: string, { label, version }: Omit<Build, 'root'>): Promise<Build> {
  const file = join(root, 'package.json');
  const manifest = JSON.parse(await readFile(file, 'utf8')) as object;
  await writeFile(file, JSON.stringify({ ...manifest, version }));
  // Do not use the package.json scripts, because an older commit may name them differently.
  for (const command of [
    ['node_modules/.bin/tsc', '-p', 'tsconfig.build.json', '--noCheck'],
    ['node', 'dist/scripts/bundle.js'],
  ] as const) {
    const [program, ...args] = command;
    await run(program, args, { cwd: root, maxBuffer: MAX_BUFFER });
  }
  return { label, version, root };
}

const versionOf = async (root: string): Promise<string> =>
  (JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string }).version;
