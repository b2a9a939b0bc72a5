/** Installs programs that only tests and benchmarks need. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { findCondaClient } from '../local/binaries/conda.js';
import { cacheDir } from '../local/data/paths.js';

/** Installs a package from conda-forge into Drover's cache, once, and returns the prefix of its environment. */
export async function ensureCondaPackage(name: string, version?: string): Promise<string> {
  const prefix = join(cacheDir(), version === undefined ? name : `${name}-${version}`);
  const marker = join(prefix, '.installed');
  if (existsSync(marker)) return prefix;
  const client = await findCondaClient(process.env);
  if (client === undefined) throw new Error(`this test needs ${name} from conda-forge: install micromamba`);
  await rm(prefix, { recursive: true, force: true });
  await mkdir(dirname(prefix), { recursive: true });
  process.stderr.write(`installing ${name} from conda-forge\n`);
  const spec = version === undefined ? name : `${name}==${version}`;
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  await promisify(execFile)(client, ['create', '--yes', '--quiet', '--prefix', prefix, ...channel, spec]);
  await writeFile(marker, '');
  return prefix;
}
