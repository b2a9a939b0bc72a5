/** Discovers the engines on this machine (T2.4): first in the paths listed in `DROVER_ENGINES`, then on the PATH. */
import { execFile } from 'node:child_process';
import type { ExecFileException } from 'node:child_process';
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { access, open, readdir, realpath, stat } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';

/** A binary that identifies itself as an engine. */
export interface InstalledEngine {
  name: 'terraform' | 'opentofu';
  /** Such as `1.11.4`. */
  version: string;
  path: string;
  /** Where it was found. */
  source: 'DROVER_ENGINES' | 'PATH';
}

/** A path that was skipped, and the reason. */
export interface SkippedEnginePath {
  path: string;
  reason: string;
}

/** The file names of engines in a folder, such as `terraform`, `terraform_1.5.7` or `tofu`. */
const ENGINE_FILE = /^(terraform|tofu|opentofu)([_-]?v?\d[\w.+-]*)?$/;
const VERSION_LINE = /^(Terraform|OpenTofu) v(\d+\.\d+\.\d+(?:-[\w.]+)?)/;
const VERSION_TIMEOUT_MS = 20_000;

/**
 * Finds engines and queries the version of each. `DROVER_ENGINES` lists binaries and folders, separated as in PATH. In
 * those folders, binaries named `terraform…` or `tofu…` are considered. On the PATH, only `terraform` and `tofu` are.
 */
export async function findEngines(
  env: NodeJS.ProcessEnv,
): Promise<{ engines: InstalledEngine[]; passedOver: SkippedEnginePath[] }> {
  const passedOver: SkippedEnginePath[] = [];
  const candidates: { path: string; source: InstalledEngine['source'] }[] = [];
  for (const place of (env.DROVER_ENGINES ?? '').split(delimiter).filter((each) => each !== '')) {
    const found = await findExecutables(place);
    if ('reason' in found) passedOver.push(found);
    else candidates.push(...found.paths.map((path) => ({ path, source: 'DROVER_ENGINES' as const })));
  }
  for (const folder of (env.PATH ?? '').split(delimiter).filter((each) => each !== '')) {
    for (const name of ['terraform', 'tofu']) {
      const path = join(folder, name);
      if (await isExecutable(path)) candidates.push({ path, source: 'PATH' });
    }
  }
  const engines: InstalledEngine[] = [];
  const seen = new Set<string>();
  for (const { path, source } of candidates) {
    const real = await realpath(path);
    if (seen.has(real)) continue;
    seen.add(real);
    const reported = await queryVersion(path, env);
    if ('reason' in reported) passedOver.push(reported);
    else engines.push({ ...reported, path, source });
  }
  return { engines, passedOver };
}

async function findExecutables(place: string): Promise<{ paths: string[] } | SkippedEnginePath> {
  const found = await stat(place).catch(() => undefined);
  if (found === undefined) return { path: place, reason: 'it does not exist' };
  if (!found.isDirectory()) {
    return (await isExecutable(place)) ? { paths: [place] } : { path: place, reason: 'it is not executable' };
  }
  const paths = (await readdir(place)).sort().map((name) => join(place, name));
  const executables = await Promise.all(
    paths.map(async (path) => ENGINE_FILE.test(basename(path)) && (await isExecutable(path))),
  );
  return { paths: paths.filter((_, index) => executables[index]) };
}

async function isExecutable(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() !== true) return false;
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}

/** Queries a binary's name and version. */
function queryVersion(
  path: string,
  env: NodeJS.ProcessEnv,
): Promise<Pick<InstalledEngine, 'name' | 'version'> | SkippedEnginePath> {
  // Ignore the user's configuration and disable the vendor's update check.
  const own = {
    PATH: env.PATH ?? '',
    HOME: '/nonexistent',
    CHECKPOINT_DISABLE: '1',
    TF_CLI_CONFIG_FILE: '/dev/null',
  };
  return new Promise((resolve) => {
    execFile(path, ['version'], { timeout: VERSION_TIMEOUT_MS, env: own }, (error, stdout) => {
      const [, name, version] = (error === null ? VERSION_LINE.exec(stdout) : null) ?? [];
      resolve(
        version === undefined
          ? { path, reason: describeFailedQuery(error) }
          : { name: name === 'OpenTofu' ? 'opentofu' : 'terraform', version },
      );
    });
  });
}

function describeFailedQuery(error: ExecFileException | null): string {
  if (error?.killed === true)
    return `it did not report its version within ${VERSION_TIMEOUT_MS / 1000} s (check the memory and CPU limits)`;
  if (error?.signal) return `it was ended by ${error.signal} (check the memory limit)`;
  return 'it does not report a Terraform or OpenTofu version';
}

/** Computes the hexadecimal SHA-256 of a file. */
export async function fileDigest(path: string): Promise<string> {
  const hash = createHash('sha256');
  // Reuse one buffer. A stream's buffers would add the size of the engine binary to every runner's memory.
  const buffer = Buffer.allocUnsafe(1 << 20);
  const file = await open(path);
  try {
    for (;;) {
      const { bytesRead } = await file.read(buffer, 0, buffer.length);
      if (bytesRead === 0) return hash.digest('hex');
      hash.update(buffer.subarray(0, bytesRead));
    }
  } finally {
    await file.close();
  }
}
