/** Observes a worker's runners and their engines from outside, through Linux's /proc. */
import { readFileSync } from 'node:fs';
import { parseMemory, ownCpuSecondsOf } from '../lib/processes.js';

/** When a process was first and last seen, as `performance.now()` values. */
interface Lifetime {
  from: number;
  to: number;
}

/** The processes seen so far, by PID. */
export interface RunnerWatch {
  /** The usage of each runner, excluding its engines. */
  runners: Map<number, { cpuSeconds: number; peakMiB: number }>;
  /** Each step, such as `init`, is a process. */
  engines: Map<number, Lifetime>;
  /** The maximum number of runners that had an engine at the same time. Saving a plan takes two `show` processes. */
  maxOperations(): number;
  stop(): void;
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // The process has exited.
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

/** Polls every `everyMs` milliseconds, which is also the resolution of the measured times. */
export function watchRunners(worker: number, everyMs: number): RunnerWatch {
  const runners: RunnerWatch['runners'] = new Map();
  const engines: RunnerWatch['engines'] = new Map();
  let maxOperations = 0;
  const timer = setInterval(() => {
    const now = performance.now();
    const alive = childrenOf(worker).filter((pid) => read(pid, 'cmdline').includes('runner.js'));
    for (const pid of alive) {
      const cpuSeconds = ownCpuSeconds(pid);
      const { peakMiB } = parseMemory(read(pid, 'status'));
      if (peakMiB > 0) runners.set(pid, { cpuSeconds, peakMiB });
    }
    const working = alive.map(childrenOf).filter((children) => children.length > 0);
    for (const pid of working.flat()) engines.set(pid, { from: engines.get(pid)?.from ?? now, to: now });
    maxOperations = Math.max(maxOperations, working.length);
  }, everyMs);
  return { runners, engines, maxOperations: () => maxOperations, stop: () => clearInterval(timer) };
}

/** The memory of a process and its descendants that a container cannot give back, which excludes mapped files. */
export const anonymousMiB = (pid: number): number =>
  childrenOf(pid).reduce(
    (sum, child) => sum + anonymousMiB(child),
    Number(/^RssAnon:\s+(\d+)/m.exec(read(pid, 'status'))?.[1] ?? 0) / 1024,
  );
