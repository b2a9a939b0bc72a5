import { setTimeout as sleep } from 'node:timers/promises';
import type { Figure } from '../lib/figures.js';
import type { TerraformBench } from './terraform-bench.js';

const CONCURRENCY = 20;
/** Time for deferred work to finish after the last workspace is created. */
const CALM_MS = 15_000;

/** Measures the CPU that the bridge, the worker and the server spend at rest, before and after workspaces are added. */
export async function measureIdleWorkspaces(site: TerraformBench): Promise<Figure[]> {
  const without = await measureCoreShare(site);
  const names = Array.from({ length: site.bench.size('workspaces') }, (_, n) => `idle-${n}`);
  while (names.length > 0)
    await Promise.all(names.splice(0, CONCURRENCY).map((name) => site.workspace(name, 'locals {}')));
  const idle = await measureCoreShare(site);
  return [
    { name: 'at rest, of one core', value: idle, unit: 'CPU %', better: 'lower' },
    { name: 'at rest, more than without workspaces', value: idle - without, unit: 'CPU %', better: 'lower' },
  ];
}

async function measureCoreShare(site: TerraformBench): Promise<number> {
  const seconds = site.bench.size('seconds');
  await sleep(CALM_MS);
  const before = site.cpuSeconds();
  await sleep(seconds * 1000);
  return (100 * (site.cpuSeconds() - before)) / seconds;
}
