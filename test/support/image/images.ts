/** Builds both Dockerfiles on the stand-in bases, once for each state of the sources. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { findEngines } from '../../../runtime/terraform/engines.js';
import { ensureEngine } from '../../../local/binaries/engines.js';
import { cacheDir } from '../../../local/data/paths.js';
import { packageVersion } from '../../../runtime/package-version.js';
import { openBuildah } from './buildah.js';
import type { Buildah } from './buildah.js';
import { buildStandIns, DEBIAN_STAND_IN, DISTROLESS_STAND_IN, prepareRegistryMounts } from './stand-ins.js';
import { ensureCached, run, withProgress } from './tools.js';

/** The names of the images in their archives. The first is the chart's default. */
export const IMAGES = {
  drover: `drover:${packageVersion()}`,
  terraform: `drover-terraform:${packageVersion()}`,
} as const;

const IGNORE_FILE = 'deploy/Dockerfile.dockerignore';
/** A build takes most of a gigabyte. More than one is kept, because checkouts share the cache. */
const MAX_CACHED_BUILDS = 3;

/** Returns the archive of each image. */
export async function ensureImages(): Promise<Record<keyof typeof IMAGES, string>> {
  const builds = join(cacheDir(), 'images');
  const { path: engine } = await findImageEngine();
  const folder = await ensureCached(join(builds, await hashInputs(engine)), async (output, scratch) => {
    await removeOldBuilds(builds);
    const buildah = await openBuildah(join(scratch, 'store'));
    await buildImages(buildah, scratch, engine);
    for (const [image, name] of Object.entries(IMAGES))
      await buildah.save(`localhost/${image}`, join(output, `${image}.tar`), name);
  });
  return { drover: join(folder, 'drover.tar'), terraform: join(folder, 'terraform.tar') };
}

/** The engine in the Terraform image. */
export async function findImageEngine(): Promise<{ name: string; path: string }> {
  const [engine] = (await findEngines(await ensureEngine({ progress: () => undefined }))).engines;
  if (engine === undefined)
    throw new Error('no Terraform engine was found: put terraform or tofu on the PATH');
  return engine;
}

/** Hashes the build context, the code in this folder, and the binaries that the images take from this machine. */
async function hashInputs(engine: string): Promise<string> {
  const listFiles = async (...pathspecs: string[]): Promise<string[]> =>
    (await run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard', ...pathspecs]))
      .split('\0')
      .filter((file) => existsSync(file));
  const ignored = (await readFile(IGNORE_FILE, 'utf8')).split('\n').filter((line) => /^[^#]/.test(line));
  const context = await listFiles('.', ...ignored.map((pattern) => `:(exclude,glob)${pattern}`));
  const hash = createHash('sha256').update(process.version);
  for (const file of [...context, ...(await listFiles('test/support/image')), engine].sort())
    hash.update(`\0${file}\0`).update(await readFile(file));
  return hash.digest('hex').slice(0, 16);
}

async function removeOldBuilds(builds: string): Promise<void> {
  const folders = (await readdir(builds))
    .filter((name) => !name.startsWith('.'))
    .map((name) => join(builds, name));
  const dated = await Promise.all(folders.map(async (path) => ({ path, time: (await stat(path)).mtimeMs })));
  for (const { path } of dated.sort((a, b) => b.time - a.time).slice(MAX_CACHED_BUILDS - 1))
    await rm(path, { recursive: true });
}

async function buildImages(buildah: Buildah, scratch: string, engine: string): Promise<void> {
  const engines = join(scratch, 'engines');
  await mkdir(engines);
  await copyFile(engine, join(engines, basename(engine)));
  await withProgress('building the stand-in bases', () => buildStandIns(buildah, join(scratch, 'stand-in')));
  const mounts = await prepareRegistryMounts(scratch);
  const build = (file: string, args: Record<string, string>, rest: string[]): Promise<void> => {
    const flags = Object.entries(args).flatMap(([name, value]) => ['--build-arg', `${name}=${value}`]);
    return withProgress(`building ${file}`, () =>
      buildah.build(['--file', file, ...mounts, ...flags, ...rest]),
    );
  };
  await build(
    'deploy/Dockerfile',
    { BUILD_IMAGE: DEBIAN_STAND_IN, RUNTIME_IMAGE: DISTROLESS_STAND_IN, VERSION: packageVersion() },
    ['--ignorefile', IGNORE_FILE, '--tag', 'localhost/drover', '.'],
  );
  await build('deploy/terraform/Dockerfile', { DROVER: 'localhost/drover', BASE_IMAGE: DEBIAN_STAND_IN }, [
    '--tag',
    'localhost/terraform',
    engines,
  ]);
}
