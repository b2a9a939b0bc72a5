/** Finds the external binaries that Drover runs, and installs the missing ones. */
import { join } from 'node:path';
import { errorMessage } from '../../api/core/errors.js';
import { withCacheLock } from './cache.js';
import { buildRecipe, installPrograms } from './install.js';
import {
  buildFolder,
  findOtherCachedKwok,
  type FoundProgram,
  isExecutable,
  lookupPrograms,
  type LookupResult,
  meetsMinimum,
  type MinimumVersions,
  pinnedVersion,
  type ProgramName,
} from './lookup.js';
import { createDownloader } from '../../runtime/download.js';
import { cacheDir } from '../data/paths.js';
import type { LocalProgress } from '../progress.js';
import { versions } from './versions.js';

/** The requested binaries and their locations. */
export type Programs<Name extends ProgramName> = Record<Name, FoundProgram>;

export interface FindProgramsOptions<Name extends ProgramName> {
  names: readonly Name[];
  progress: LocalProgress;
  env?: NodeJS.ProcessEnv;
  /** The versions that wrote the data that the binaries will open. Older binaries are neither used nor installed. */
  atLeast?: MinimumVersions;
}

/**
 * Finds binaries on the PATH or in the cache, and installs the missing ones into the cache (see `installPrograms`).
 *
 * @throws Error that explains why each source failed and what to install
 */
export async function findPrograms<Name extends ProgramName>(
  options: FindProgramsOptions<Name>,
): Promise<Programs<Name>> {
  const { names, progress, env = process.env, atLeast = {} } = options;
  const missingIn = ({ found }: LookupResult): Name[] => names.filter((name) => found[name] === undefined);
  const first = await lookupPrograms(names, env, atLeast);
  for (const { name, path, reason } of first.rejected)
    progress({ kind: 'notice', subject: name, message: `${path} is not used: ${reason}` });
  if (missingIn(first).length === 0) return first.found as Programs<Name>;
  rejectDowngrade(missingIn(first), atLeast);
  return withCacheLock(env, progress, async () => {
    // Another process may have installed them while this one waited for the lock.
    const missing = await withKubectl(missingIn(await lookupPrograms(names, env, atLeast)), env);
    const downloader = createDownloader(env);
    try {
      await installPrograms(missing, { downloader, progress, env, atLeast });
    } catch (error) {
      const partial = await lookupPrograms(names, env, atLeast);
      const kwok = missingIn(partial).join() === 'kwok' ? await findOtherCachedKwok(env) : undefined;
      if (kwok === undefined) throw error;
      const message = `using the cached kwok ${kwok.version} instead of ${versions.kwok}: ${errorMessage(error)}`;
      progress({ kind: 'notice', subject: 'kwok', message });
      return { ...partial.found, kwok } as Programs<Name>;
    } finally {
      await downloader.close();
    }
    const last = await lookupPrograms(names, env, atLeast);
    const stillMissing = missingIn(last);
    if (stillMissing.length > 0)
      throw new Error(`installed but not found in ${cacheDir(env)}: ${stillMissing.join(', ')}`);
    return last.found as Programs<Name>;
  });
}

/** An API server is installed together with a kubectl for `drover kubectl`, unless the machine has one. */
async function withKubectl(
  missing: readonly ProgramName[],
  env: NodeJS.ProcessEnv,
): Promise<readonly ProgramName[]> {
  if (!missing.includes('kube-apiserver') || missing.includes('kubectl')) return missing;
  const { found } = await lookupPrograms(['kubectl'], env);
  return found.kubectl === undefined ? [...missing, 'kubectl'] : missing;
}

function rejectDowngrade(missing: readonly ProgramName[], atLeast: MinimumVersions): void {
  const name = missing.find((each) => !meetsMinimum(each, pinnedVersion(each), atLeast));
  if (name === undefined) return;
  throw new Error(
    `this data directory was written by ${name} ${atLeast[name]}, and Drover can install only the older ` +
      `${pinnedVersion(name)}; put ${name} ${atLeast[name]} or newer on the PATH, or use another --data-dir`,
  );
}

/**
 * Builds the pinned version of OpenTofu from the Go module in this repository, unless it is already built.
 *
 * @returns the path of the binary in the cache
 * @throws Error that explains what to install
 */
export async function buildOpenTofu(options: {
  progress: LocalProgress;
  env?: NodeJS.ProcessEnv;
}): Promise<string> {
  const { progress, env = process.env } = options;
  const program = join(await buildFolder('opentofu', env), 'tofu');
  if (await isExecutable(program)) return program;
  await withCacheLock(env, progress, async () => {
    if (await isExecutable(program)) return;
    try {
      await buildRecipe('opentofu', [`tofu ${versions.opentofu}`], { progress, env });
    } catch (error) {
      throw new Error(
        `tofu ${versions.opentofu} cannot be built: ${errorMessage(error)}. Install Go 1.26 or newer (https://go.dev/dl) and try again, or install an engine and list it in DROVER_ENGINES`,
        { cause: error },
      );
    }
  });
  return program;
}
