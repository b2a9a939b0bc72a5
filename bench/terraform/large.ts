/** Compares a run of many resources with the same `init`, `plan` and `apply` by the engine alone. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chooseEngine, LATEST_RELEASE } from '../../api/terraform/engine/engine.js';
import { findEngines } from '../../runtime/terraform/engines.js';
import type { Figure } from '../lib/figures.js';
import { withProgressStep } from '../lib/progress.js';
import type { TerraformBench } from './terraform-bench.js';

const COMMANDS = [
  ['init', '-input=false'],
  ['plan', '-input=false', '-out=plan'],
  ['apply', '-input=false', 'plan'],
];

export async function measureLargeRun(site: TerraformBench): Promise<Figure[]> {
  const { progress } = site.bench;
  const count = site.bench.size('resources');
  const text = `resource "terraform_data" "thing" {\n  count = ${count}\n  input = "thing-\${count.index}"\n}\n`;
  const bare = await withProgressStep(progress, `${count} resources, engine alone`, () =>
    timeBareEngine(text),
  );
  const ours = await withProgressStep(progress, `${count} resources, Drover`, () => timeRun(site, text));
  return [
    { name: 'engine alone', value: bare / 1000, unit: 's' },
    { name: 'creation to applied', value: ours / 1000, unit: 's', better: 'lower' },
    { name: 'against the engine alone', value: ours / bare, unit: 'times', better: 'lower' },
  ];
}

async function timeRun(site: TerraformBench, text: string): Promise<number> {
  await site.workspace('large', text, { autoApply: true, driftCheckEnabled: false });
  const begun = performance.now();
  await site.start('large');
  return (await site.reaches('large', 'applied')).at - begun;
}

async function timeBareEngine(text: string): Promise<number> {
  const chosen = chooseEngine((await findEngines(process.env)).engines, 'terraform', LATEST_RELEASE);
  if ('reason' in chosen) throw new Error(chosen.message);
  const cwd = await mkdtemp(join(tmpdir(), 'drover-bench-'));
  try {
    await writeFile(join(cwd, 'main.tf'), text);
    const begun = performance.now();
    for (const args of COMMANDS) {
      const env = { HOME: cwd, CHECKPOINT_DISABLE: '1' };
      const [code] = (await once(spawn(chosen.engine.path, args, { cwd, env, stdio: 'ignore' }), 'exit')) as [
        number,
      ];
      if (code !== 0) throw new Error(`terraform ${args[0]} exited with ${code}`);
    }
    return performance.now() - begun;
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
