/** Installs binaries from conda-forge with the conda client on the PATH. */
import { execFile } from 'node:child_process';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { fillCacheFolder, withStagingDir } from './cache.js';
import { condaFolder, findOnPath, type ProgramName, readProgramVersion } from './lookup.js';
import { cacheDir } from '../data/paths.js';
import { awaitAllOrThrow } from '../progress.js';
import type { CondaPackage } from './versions.js';

/** Fastest first. */
const CLIENTS = ['micromamba', 'mamba', 'conda'];
/** A client that cannot reach its channel may retry for a long time. */
const TIMEOUT_MS = 5 * 60_000;

/** Returns the path of a conda client, or undefined if there is none on the PATH. */
export async function findCondaClient(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  const paths = await Promise.all(CLIENTS.map((name) => findOnPath(name, env)));
  return paths.find((path) => path !== undefined);
}

/**
 * Installs packages into a temporary environment and copies their binaries into the cache. The user's own environments
 * and package cache are not touched.
 *
 * @throws Error with the client's last error line, or with the name of a binary that does not run; the other packages
 *   are kept
 */
export function installFromConda(
  client: string,
  packages: readonly CondaPackage[],
  env: NodeJS.ProcessEnv,
): Promise<void> {
  return withStagingDir(join(cacheDir(env), 'conda'), async (work) => {
    const prefix = join(work, 'env');
    await runClient(
      client,
      [
        ...[
          'create',
          '--yes',
          '--quiet',
          '--prefix',
          prefix,
          '--override-channels',
          '--channel',
          'conda-forge',
        ],
        // These Go binaries need only system libraries.
        '--no-deps',
        ...packages.map(({ name, version }) => `${name}==${version}`),
      ],
      {
        ...env,
        CONDA_PKGS_DIRS: join(work, 'packages'),
        CONDA_REGISTER_ENVS: 'false',
      },
    );
    await awaitAllOrThrow(
      packages.map((each) =>
        fillCacheFolder(condaFolder(each, env), (draft) => copyPrograms(each, prefix, draft)),
      ),
    );
  });
}

async function copyPrograms(installed: CondaPackage, prefix: string, to: string): Promise<void> {
  for (const name of installed.programs as readonly ProgramName[]) {
    const path = join(to, name);
    await copyFile(join(prefix, 'bin', name), path).catch((cause: unknown) => {
      throw new Error(`the package ${installed.name} did not install ${name}`, { cause });
    });
    const version = await readProgramVersion(name, path);
    if (version !== installed.version)
      throw new Error(
        `${name} from the package ${installed.name} does not run as version ${installed.version}`,
      );
  }
}

async function runClient(client: string, args: string[], env: NodeJS.ProcessEnv): Promise<void> {
  try {
    await promisify(execFile)(client, args, { env, timeout: TIMEOUT_MS, maxBuffer: 16 << 20 });
  } catch (error) {
    const { killed, code, stderr = '' } = error as { killed?: boolean; code?: unknown; stderr?: string };
    if (killed === true) throw new Error(`timed out after ${TIMEOUT_MS / 60_000} minutes`, { cause: error });
    const lines = stderr.split('\n').map((line) => line.trim());
    const reason =
      lines.findLast((line) => /error|critical/i.test(line)) ?? lines.findLast((line) => line !== '');
    throw new Error(reason ?? `it exited with ${String(code)}`, { cause: error });
  }
}
