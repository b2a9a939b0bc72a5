import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import type { Scenario } from '../lib/bench.js';
import { runNode, timeCommandsInterleaved } from '../lib/command.js';
import { withProgressStep } from '../lib/progress.js';
import { sum } from '../lib/statistics.js';

/** The components that run as containers. The `terraform` scenario measures the runner. */
const PROGRAMS = ['crd-bridge', 'worker', 'drover-server', 'hub-agent', 'gateway'];

export const imageScenario: Scenario = {
  name: 'image',
  summary: 'the size of the image without Node.js, and how long each component takes to load from it',
  sizes: { times: { value: 5, meaning: 'times that each component is started' } },
  once: true,
  async run(bench) {
    const folder = await mkdtemp(join(tmpdir(), 'drover-bench-image-'));
    try {
      const app = join(folder, 'app');
      const arch = process.arch === 'arm64' ? 'arm64' : 'amd64';
      await withProgressStep(bench.progress, 'laying out the image', () =>
        runNode(packageRoot(), ['dist/scripts/layout.js', '--arch', arch, '--to', app]),
      );
      const starts = await withProgressStep(bench.progress, 'starting components', () =>
        timeCommandsInterleaved(
          (args) => runNode(app, args),
          Object.fromEntries(PROGRAMS.map((name) => [name, [`dist/programs/${name}.js`, '--help']])),
          bench.size('times'),
        ),
      );
      return [
        { name: 'size', value: (await bytesIn(app)) / 2 ** 20, unit: 'MiB', better: 'lower' },
        ...starts,
      ];
    } finally {
      await rm(folder, { recursive: true });
    }
  },
};

async function bytesIn(folder: string): Promise<number> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return sum(
    await Promise.all(files.map(async ({ parentPath, name }) => (await stat(join(parentPath, name))).size)),
  );
}
