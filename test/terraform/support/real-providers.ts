/** Real engines and providers from conda-forge. The mirror is the only source of providers, so no test uses a registry. */
import { existsSync } from 'node:fs';
import { link, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join, relative } from 'node:path';
import { sha256 } from '../../../api/core/sha256.js';
import type { EngineName, FoundEngine } from '../../../api/terraform/engine/engine.js';
import { cacheDir } from '../../../local/data/paths.js';
import { withLock } from '../../../runtime/file-lock.js';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';

export const REAL_ENGINE_VERSIONS: Record<EngineName, string> = { terraform: '1.15.5', opentofu: '1.11.5' };

const PROVIDER_VERSIONS = {
  archive: '2.8.0',
  external: '2.4.0',
  kubernetes: '3.1.0',
  local: '2.9.0',
  null: '3.3.0',
  random: '3.9.0',
  time: '0.14.0',
  tls: '4.3.0',
};

/** Each engine looks for `hashicorp/NAME` under its own registry. */
const REGISTRIES = ['registry.terraform.io', 'registry.opentofu.org'];
const INSTALL_TIMEOUT_MS = 600_000;

export interface RealProviders {
  /** For `RunnerOrder.engine`, or to run an engine directly. */
  engines: Record<EngineName, FoundEngine>;
  /** A CLI configuration that installs providers from the mirror alone. */
  cliConfigFile: string;
  /** The settings with which a worker or an agent finds both engines and the mirror. */
  workerEnv: { DROVER_ENGINES: string; DROVER_IAC_CLI_CONFIG: string };
}

/** Installs whatever is missing into Drover's cache. Test files may call this concurrently. */
export const ensureRealProviders = (): Promise<RealProviders> =>
  withLock(join(cacheDir(), 'real-providers.lock'), { timeoutMs: INSTALL_TIMEOUT_MS }, async () => {
    const terraform = await ensureEngine('terraform', 'terraform');
    const opentofu = await ensureEngine('opentofu', 'tofu');
    const cliConfigFile = await ensureMirror();
    return {
      engines: { terraform, opentofu },
      cliConfigFile,
      workerEnv: {
        DROVER_ENGINES: [terraform.path, opentofu.path].join(delimiter),
        DROVER_IAC_CLI_CONFIG: cliConfigFile,
      },
    };
  });

async function ensureEngine(name: EngineName, binary: string): Promise<FoundEngine> {
  const version = REAL_ENGINE_VERSIONS[name];
  return { name, version, path: join(await ensureCondaPackage(name, version), 'bin', binary) };
}

/** @returns the CLI configuration, which is written last and so marks the mirror as complete */
async function ensureMirror(): Promise<string> {
  const mirror = join(cacheDir(), `provider-mirror-${sha256(JSON.stringify(PROVIDER_VERSIONS)).slice(0, 8)}`);
  const file = join(mirror, 'mirror.tfrc');
  if (existsSync(file)) return file;
  await rm(mirror, { recursive: true, force: true });
  for (const [name, version] of Object.entries(PROVIDER_VERSIONS)) {
    const prefix = await ensureCondaPackage(`terraform-provider-${name}`, version);
    for (const registry of REGISTRIES)
      await linkFiles(join(prefix, 'plugins', 'registry.terraform.io'), join(mirror, registry));
  }
  await writeFile(
    file,
    `provider_installation {\n  filesystem_mirror { path = ${JSON.stringify(mirror)} }\n}\n`,
  );
  return file;
}

/** Uses hard links, because engines do not follow symbolic links when they search a mirror. */
async function linkFiles(from: string, to: string): Promise<void> {
  for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const source = join(entry.parentPath, entry.name);
    const target = join(to, relative(from, source));
    await mkdir(dirname(target), { recursive: true });
    await link(source, target);
  }
}
