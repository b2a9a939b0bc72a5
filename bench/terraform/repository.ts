/** Applies a configuration that reads every file of a large repository, and measures the memory that this takes. */
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createGitRepository, startGitHttpsServer } from '../../demo/git-server.js';
import type { Bench } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { withProgressStep } from '../lib/progress.js';
import { anonymousMiB } from './runners.js';
import { withTerraformBench, type TerraformBench } from './terraform-bench.js';

const SMALL_FILES = 5000;
const MAIN =
  'output "files" { value = length([for name in fileset("../data", "*") : filemd5("../data/${name}")]) }';

export async function measureLargeRepository(bench: Bench): Promise<Figure[]> {
  const root = await mkdtemp(join(tmpdir(), 'drover-bench-'));
  const server = await startGitHttpsServer({ root, hosts: ['localhost'] });
  try {
    await withProgressStep(bench.progress, 'creating the repository', () =>
      fillRepository(root, bench.size('megabytes') * 1e6),
    );
    await bench.system.embedded?.restartWorker({ GIT_SSL_CAINFO: server.caFile });
    return await withProgressStep(bench.progress, 'planning and applying', () =>
      withTerraformBench(bench, (site) => measureRun(site, `${server.origin('localhost')}/large`)),
    );
  } finally {
    await server.close();
    await rm(root, { recursive: true, force: true });
  }
}

/** Half of it is one file. Random bytes cannot be compressed. */
async function fillRepository(root: string, bytes: number): Promise<void> {
  const { tree, git, commit } = await createGitRepository(root, 'large');
  await git('config', 'core.compression', '0');
  await git('config', 'pack.window', '0');
  await mkdir(join(tree, 'data'));
  await writeFile(join(tree, 'data', 'large'), randomBytes(bytes / 2));
  for (let n = 0; n < SMALL_FILES; n += 1)
    await writeFile(join(tree, 'data', String(n)), randomBytes(bytes / 2 / SMALL_FILES));
  await commit({ 'infra/main.tf': MAIN });
}

async function measureRun(site: TerraformBench, url: string): Promise<Figure[]> {
  const configuration = { git: { url, ref: 'main' } };
  await site.workspace('large', '', {
    configuration,
    workdir: 'infra',
    autoApply: true,
    driftCheckEnabled: false,
  });
  const peaks = { worker: 0, server: 0 };
  const timer = setInterval(() => {
    for (const name of ['worker', 'server'] as const)
      peaks[name] = Math.max(peaks[name], anonymousMiB(site.pids[name]));
  }, 50);
  const begun = performance.now();
  await site.start('large');
  const { at, object } = await site.reaches('large', 'applied').finally(() => clearInterval(timer));
  const seen = object.status?.outputs?.files;
  if (seen !== String(SMALL_FILES + 1)) throw new Error(`the engine saw ${seen} of ${SMALL_FILES + 1} files`);
  return [
    { name: 'creation to applied', value: (at - begun) / 1000, unit: 's', better: 'lower' },
    { name: 'peak memory of the worker and its children', value: peaks.worker, unit: 'MiB', better: 'lower' },
    { name: 'peak memory of the server', value: peaks.server, unit: 'MiB', better: 'lower' },
  ];
}
