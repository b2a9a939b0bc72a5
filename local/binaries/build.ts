import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cp, mkdir, mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import { versions } from './versions.js';

/** A binary that `go build` compiles from a Go module in this repository. */
export interface BuildRecipe {
  name: 'kubernetes' | 'etcd' | 'kwok' | 'helm' | 'opentofu' | 'promtool' | 'temporal' | 'rclone';
  /** The folder under `local/build/` that holds its Go module. Defaults to the name. */
  module?: string;
  version: string;
  /** The Go package to build. */
  target: string;
  ldflags: string;
  tags?: string;
  /**
   * Patterns of packages to compile without optimization, which is much faster. Use it for binaries that do little
   * work.
   */
  unoptimized?: readonly string[];
  /** Additional names for the binary. It chooses its behavior by the name that it is invoked with. */
  aliases: readonly string[];
  /** The expected cost of a first build, shown to the waiting user. */
  expectation: string;
}

const [major, minor] = versions.kubernetes.split('.');
const versionPackage = 'k8s.io/component-base/version';

export const buildRecipes: Readonly<Record<BuildRecipe['name'], BuildRecipe>> = {
  kubernetes: {
    name: 'kubernetes',
    version: versions.kubernetes,
    target: '.',
    // Without a version, the API server reports v0.0.0 and clients misbehave.
    ldflags: [
      '-s -w',
      `-X ${versionPackage}.gitVersion=v${versions.kubernetes}`,
      `-X ${versionPackage}.gitMajor=${major}`,
      `-X ${versionPackage}.gitMinor=${minor}`,
    ].join(' '),
    aliases: ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kubectl'],
    expectation: 'a first build takes 4 to 10 minutes, about 2.5 GB of disk and 3 GB of memory',
  },
  // Used when the Kubernetes binaries come from another source.
  etcd: {
    name: 'etcd',
    module: 'kubernetes',
    version: versions.etcd,
    target: 'go.etcd.io/etcd/server/v3',
    ldflags: '-s -w',
    aliases: [],
    expectation: 'a first build takes 1 to 2 minutes',
  },
  kwok: {
    name: 'kwok',
    version: versions.kwok,
    target: 'sigs.k8s.io/kwok/cmd/kwok',
    ldflags: '-s -w',
    unoptimized: ['k8s.io/...', 'sigs.k8s.io/...', 'github.com/...', 'google.golang.org/...'],
    aliases: [],
    expectation: 'a first build takes 1 to 3 minutes',
  },
  helm: {
    name: 'helm',
    version: versions.helm,
    target: 'helm.sh/helm/v4/cmd/helm',
    ldflags: `-s -w -X helm.sh/helm/v4/internal/version.version=v${versions.helm}`,
    aliases: [],
    expectation: 'a first build takes 2 to 7 minutes',
  },
  opentofu: {
    name: 'opentofu',
    version: versions.opentofu,
    target: 'github.com/opentofu/opentofu/cmd/tofu',
    // Otherwise the version ends in -dev, and `latest` skips versions that are not releases.
    ldflags: '-s -w -X github.com/opentofu/opentofu/version.dev=no',
    aliases: ['tofu'],
    expectation: 'a first build takes 3 to 10 minutes',
  },
  promtool: {
    name: 'promtool',
    version: versions.prometheus,
    target: 'github.com/prometheus/prometheus/cmd/promtool',
    ldflags: `-s -w -X github.com/prometheus/common/version.Version=${versions.prometheus}`,
    // Leave out service discovery, which is not needed here.
    tags: 'remove_all_sd',
    aliases: [],
    expectation: 'a first build takes 3 to 6 minutes',
  },
  temporal: {
    name: 'temporal',
    version: versions.temporalFromSource,
    target: 'github.com/temporalio/cli/cmd/temporal',
    ldflags: `-s -w -X github.com/temporalio/cli/temporalcli.Version=${versions.temporalFromSource}`,
    aliases: [],
    expectation: 'a first build takes 3 to 10 minutes',
  },
  rclone: {
    name: 'rclone',
    version: versions.rclone,
    target: '.',
    ldflags: `-s -w -X github.com/rclone/rclone/fs.Version=v${versions.rclone}`,
    aliases: [],
    expectation: 'a first build takes 1 to 3 minutes',
  },
};

/** Returns the directory of a recipe's Go module. */
export function recipeFolder(recipe: BuildRecipe): string {
  return join(packageRoot(), 'local', 'build', recipe.module ?? recipe.name);
}

/** Returns a short digest of a recipe's build inputs, so that a changed recipe is rebuilt. */
export async function recipeDigest(recipe: BuildRecipe): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify(recipe.ldflags));
  if (recipe.tags !== undefined) hash.update(recipe.tags);
  const folder = recipeFolder(recipe);
  for (const file of (await readdir(folder)).sort()) {
    hash.update(file).update(await readFile(join(folder, file)));
  }
  return hash.digest('hex').slice(0, 8);
}

/**
 * Builds a recipe into `output`. Go's own module and build caches are used, so
 * that a second build is quick.
 *
 * @throws Error with the last lines of Go's output.
 */
export async function goBuild(recipe: BuildRecipe, output: string, env: NodeJS.ProcessEnv): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-build-'));
  try {
    // Build from a copy, because the package directory may be read-only.
    await cp(recipeFolder(recipe), folder, { recursive: true });
    await mkdir(join(output, '..'), { recursive: true });
    await run(
      'go',
      [
        ...['build', '-trimpath', '-buildvcs=false', '-ldflags', recipe.ldflags],
        // The linker drops debug information (-w), so the compiler need not produce it.
        '-gcflags=all=-dwarf=false',
        ...(recipe.unoptimized ?? []).map((pattern) => `-gcflags=${pattern}=-dwarf=false -N -l`),
        ...(recipe.tags === undefined ? [] : ['-tags', recipe.tags]),
        ...['-o', output, recipe.target],
      ],
      folder,
      { ...env, CGO_ENABLED: '0', GOFLAGS: '', GOWORK: 'off' },
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function run(command: string, args: string[], cwd: string, env: NodeJS.ProcessEnv): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
    let tail = '';
    child.stderr.on('data', (chunk: Buffer) => (tail = (tail + chunk.toString()).slice(-2000)));
    child.once('error', (error: NodeJS.ErrnoException) =>
      reject(error.code === 'ENOENT' ? new Error('Go is not installed (https://go.dev/dl)') : error),
    );
    child.once('close', (code, signal) =>
      code === 0
        ? resolve()
        : reject(new Error(`go build exited with ${signal ?? `code ${code}`}: ${tail.trim()}`)),
    );
  });
}
