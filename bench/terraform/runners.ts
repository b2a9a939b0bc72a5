/** Watches the runners that a worker starts, and their engines, from outside: by Linux's /proc. */
import { readFileSync } from 'node:fs';
import { memoryOf, ownCpuSecondsOf } from '../lib/processes.js';

/** When a process was seen first and last, by `performance.now()`. */
interface Life {
  from: number;
  to: number;
}

/** What has been seen so far, by pid. */
export interface RunnerWatch {
  /** Without what their engines have used. */
  runners: Map<number, { cpuSeconds: number; peakMiB: number }>;
  /** Each step, such as `init`, is a process. */
  engines: Map<number, Life>;
  /** Most engines that were alive at once. */
  maxEngines(): number;
  stop(): void;
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // It has ended.
    return '';
  }
}

const childrenOf = (pid: number): number[] =>
  read(pid, `task/${pid}/children`)
    .split(' ')
    .filter((word) => word !== '')
    .map(Number);

/** CPU seconds of a process without those of its children. */
export const ownCpuSeconds = (pid: number): number => ownCpuSecondsOf(read(pid, 'stat'));

/** Looks every so many milliseconds, which is how exact its times are. */
export function watchRunners(worker: number, everyMs: number): RunnerWatch {
  const runners: RunnerWatch['runners'] = new Map();
  const engines: RunnerWatch['engines'] = new Map();
  let maxEngines = 0;
  const timer = setInterval(() => {
    const now = performance.now();
    const alive = childrenOf(worker).filter((pid) => read(pid, 'cmdline').includes('runner.js'));
    for (const pid of alive) {
      const cpuSeconds = ownCpuSeconds(pid);
      const { peakMiB } = memoryOf(read(pid, 'status'));
      if (peakMiB > 0) runners.set(pid, { cpuSeconds, peakMiB });
    }
    const working = alive.flatMap(childrenOf);
    for (const pid of working) engines.set(pid, { from: engines.get(pid)?.from ?? now, to: now });
    maxEngines = Math.max(maxEngines, working.length);
  }, everyMs);
  return { runners, engines, maxEngines: () => maxEngines, stop: () => clearInterval(timer) };
}
