/** Builds the CLI archives. There is one per platform, because the Temporal SDK has a native module. */
import { chmod, copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Platform } from '../layout/packages.js';
import { layOutDistribution, type BundleName } from '../layout/programs.js';
import { createTarball } from './archive.js';

/** A platform, with the names that archives, krew and images use, and the names that Node uses. */
export interface ReleaseTarget {
  /** `linux-amd64`. */
  name: string;
  os: Platform['os'];
  arch: 'amd64' | 'arm64';
  platform: Platform;
}

const ARCHITECTURES = { amd64: 'x64', arm64: 'arm64' } as const;

/** Windows is not supported, because the local environment needs POSIX processes. */
export const RELEASE_TARGETS: readonly ReleaseTarget[] = (['linux', 'darwin'] as const).flatMap((os) =>
  (['amd64', 'arm64'] as const).map((arch) => ({
    name: `${os}-${arch}`,
    os,
    arch,
    platform: { os, arch: ARCHITECTURES[arch] },
  })),
);

/** The CLI and every component that it can start. */
const PROGRAMS: readonly BundleName[] = [
  ...(['drover', 'crd-bridge', 'worker', 'drover-server', 'runner', 'clusternet', 'placement'] as const),
  'console',
  'oceanbase',
  'oceanbase-simulator',
  'hub-agent',
  'gateway',
  'hubs',
  'demo',
  'traffic-manager',
];
/** The files that the CLI and the local environment read, and those that hints ask users to apply. */
const FILES = [
  ...['bin/drover.js', 'bin/node-version.js'],
  ...['crds', 'migration', 'operators', 'placement', 'programs', 'rbac', 'schemas', 'webhook'].map(
    (folder) => `deploy/${folder}`,
  ),
  ...['init', 'migration', 'minimal', 'oceanbase', 'placement', 'switchover', 'terraform'].map(
    (folder) => `examples/${folder}`,
  ),
  ...['local/build', 'local/clusternet/crds', 'local/placement/crds'],
];
/** The names of the launchers. `kubectl dr` uses the second one. */
const LAUNCHER_NAMES = ['drover', 'kubectl-dr'];

/**
 * Builds the archive for one platform.
 *
 * @returns its file name
 */
export async function packCli(options: {
  root: string;
  version: string;
  target: ReleaseTarget;
  folder: string;
  time: number;
}): Promise<string> {
  const { root, version, target, folder, time } = options;
  const name = `drover-${version}-${target.name}`;
  const scratch = await mkdtemp(join(tmpdir(), 'drover-release-'));
  try {
    const to = join(scratch, name);
    await mkdir(to);
    await layOutDistribution({ root, to, platform: target.platform, programs: PROGRAMS, also: FILES });
    await writeFile(join(to, 'bin', 'kubectl-dr.js'), "import './drover.js';\n");
    for (const launcher of LAUNCHER_NAMES) {
      await copyFile(join(root, 'scripts', 'release', 'launchers', 'posix.sh'), join(to, launcher));
      await chmod(join(to, launcher), 0o755);
    }
    await createTarball({ parent: scratch, folder: name, to: join(folder, `${name}.tar.gz`), time });
    return `${name}.tar.gz`;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
