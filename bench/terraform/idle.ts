import { setTimeout as sleep } from 'node:timers/promises';
import type { Figure } from '../lib/figures.js';
import type { Site } from './site.js';

const AT_ONCE = 20;
/** After the last workspace everything may finish what it put off. */
const CALM_MS = 15_000;

/** What bridge, worker and server spend on workspaces in which nothing happens. */
export async function measureIdle(site: Site): Promise<Figure[]> {
  const seconds = site.bench.size('seconds');
  const names = Array.from({ length: site.bench.size('workspaces') }, (_, n) => `idle-${n}`);
  while (names.length > 0)
    await Promise.all(names.splice(0, AT_ONCE).map((name) => site.workspace(name, 'locals {}')));
  await sleep(CALM_MS);
  const before = site.cpuSeconds();
  await sleep(seconds * 1000);
  const value = (100 * (site.cpuSeconds() - before)) / seconds;
  return [{ name: 'at rest, of one core', value, unit: 'CPU %', better: 'lower' }];
}
