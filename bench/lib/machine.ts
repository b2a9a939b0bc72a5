import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg, totalmem } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../runtime/package-root.js';
import type { System } from './system.js';

/** The versions of the measured software and its dependencies. */
export interface Versions {
  drover: string;
  /** The source commit, with `+changes` if the tree was dirty. Absent outside a repository. */
  commit?: string;
  node: string;
  kubernetes: string;
  temporal?: string;
  /** The version of another controller, as specified by the user. Absent for Drover. */
  peer?: string;
}

/** The machine that the benchmark ran on. */
export interface Machine {
  cpu: string;
  cores: number;
  memoryGiB: number;
  platform: string;
}

const git = async (...args: string[]): Promise<string | undefined> =>
  promisify(execFile)('git', args, { cwd: packageRoot() }).then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  );

export async function readVersions(system: System): Promise<Versions> {
  const { version } = JSON.parse(readFileSync(join(packageRoot(), 'package.json'), 'utf8')) as {
    version: string;
  };
  const [commit, changes, kubernetes, temporal] = await Promise.all([
    git('rev-parse', '--short=12', 'HEAD'),
    git('status', '--porcelain'),
    system.kube.raw<{ gitVersion: string }>({ method: 'GET', path: '/version' }),
    system.temporal?.connection.workflowService.getSystemInfo({}),
  ]);
  return {
    drover: version,
    ...(commit !== undefined && { commit: changes ? `${commit}+changes` : commit }),
    node: process.versions.node,
    kubernetes: kubernetes.gitVersion,
    ...(temporal !== undefined && { temporal: temporal.serverVersion }),
  };
}

export function readMachine(): Machine {
  return {
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cores: availableParallelism(),
    memoryGiB: Math.round((totalmem() / 2 ** 30) * 10) / 10,
    platform: `${process.platform} ${process.arch}`,
  };
}

/** The machine's one-minute load averages during the benchmark. */
export interface Load {
  before: number;
  mean: number;
  max: number;
}

/** Samples the load average until `end` is called. */
export function watchLoad(): { end(): Load } {
  const now = (): number => loadavg()[0] ?? 0;
  const before = now();
  const seen = [before];
  const timer = setInterval(() => seen.push(now()), 2000);
  return {
    end() {
      clearInterval(timer);
      seen.push(now());
      const mean = seen.reduce((total, value) => total + value, 0) / seen.length;
      const round = (value: number): number => Math.round(value * 100) / 100;
      return { before: round(before), mean: round(mean), max: round(Math.max(...seen)) };
    },
  };
}
