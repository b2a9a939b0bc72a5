/** CPU time and memory of processes on this machine, from Linux's /proc. */
import { readdir, readFile, writeFile } from 'node:fs/promises';

/** Linux reports CPU time to user space in hundredths of a second, regardless of the kernel's tick rate. */
const TICKS_PER_SECOND = 100;

export interface ProcessUsage {
  pid: number;
  /** User and system CPU seconds since the process started, including its child processes. */
  cpuSeconds: number;
  rssMiB: number;
  /** The peak since the process started, or since {@link resetPeak}. */
  peakMiB: number;
}

/** Whether usage can be read on this platform. */
export const canMeasureUsage = process.platform === 'linux';

/** Reads the usage of a process. Returns undefined if it has exited or this is not Linux. */
export async function readProcessUsage(pid: number): Promise<ProcessUsage | undefined> {
  try {
    const [stat, status] = await Promise.all([
      readFile(`/proc/${pid}/stat`, 'utf8'),
      readFile(`/proc/${pid}/status`, 'utf8'),
    ]);
    return {
      pid,
      cpuSeconds: cpuSecondsOf(stat) + (await cpuSecondsOfChildren(pid)),
      ...parseMemory(status),
    };
  } catch {
    return undefined;
  }
}

/** A database server has a process for each connection. */
async function cpuSecondsOfChildren(pid: number): Promise<number> {
  let sum = 0;
  for (const task of await readdir(`/proc/${pid}/task`)) {
    const children = await readFile(`/proc/${pid}/task/${task}/children`, 'utf8').catch(() => '');
    const used = await Promise.all(
      children
        .split(' ')
        .filter((child) => child !== '')
        .map((child) => readProcessUsage(Number(child))),
    );
    sum += used.reduce((total, usage) => total + (usage?.cpuSeconds ?? 0), 0);
  }
  return sum;
}

/** Returns the CPU seconds in a `/proc/PID/stat` line, including children that have exited. */
export const cpuSecondsOf = (stat: string): number => secondsIn(stat, 4);

/** Returns the CPU seconds in a `/proc/PID/stat` line, excluding children. */
export const ownCpuSecondsOf = (stat: string): number => secondsIn(stat, 2);

/** Sums the first `count` of utime, stime, cutime and cstime. */
function secondsIn(stat: string, count: number): number {
  // The second field is the process name in parentheses, and may itself contain spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 11 + count).reduce((total, ticks) => total + Number(ticks), 0) / TICKS_PER_SECOND;
}

/** Parses the resident memory and its peak from a `/proc/PID/status` file. */
export function parseMemory(status: string): { rssMiB: number; peakMiB: number } {
  const kib = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0);
  return { rssMiB: kib('VmRSS') / 1024, peakMiB: kib('VmHWM') / 1024 };
}

/** Returns the seconds since a process started, or undefined if it has exited or this is not Linux. */
export async function processAgeSeconds(pid: number): Promise<number | undefined> {
  try {
    const [stat, uptime] = await Promise.all([
      readFile(`/proc/${pid}/stat`, 'utf8'),
      readFile('/proc/uptime', 'utf8'),
    ]);
    const startTicks = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]);
    return Number(uptime.split(' ', 1)[0]) - startTicks / TICKS_PER_SECOND;
  } catch {
    return undefined;
  }
}

/** Resets a process's peak memory. If that is not permitted, the peak covers the process's whole lifetime. */
export async function resetPeak(pid: number): Promise<void> {
  await writeFile(`/proc/${pid}/clear_refs`, '5').catch(() => undefined);
}

/** Returns the busy CPU seconds of all processors since boot, or undefined if this is not Linux. */
export async function machineBusySeconds(): Promise<number | undefined> {
  try {
    const [, ...fields] = (await readFile('/proc/stat', 'utf8')).split('\n', 1)[0]?.split(/\s+/) ?? [];
    const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] = fields.map(Number);
    return (user + nice + system + irq + softirq) / TICKS_PER_SECOND;
  } catch {
    return undefined;
  }
}
