import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';

/**
 * Returns a string that, together with the PID, uniquely identifies a process. PIDs are reused, and an unrelated
 * process must never be signaled. On Linux it is the boot ID plus the start time in clock ticks. Elsewhere it is the
 * start time that `ps` prints.
 *
 * @returns undefined if the process does not exist or is a zombie.
 */
export async function processIdentity(pid: number): Promise<string | undefined> {
  const [start, boot] = await Promise.all([processStart(pid), isLinux() ? bootId() : undefined]);
  return start === undefined || boot === undefined ? start : `${boot}/${start}`;
}

/** Whether a PID still belongs to the process for which {@link processIdentity} returned `identity`. */
export async function hasIdentity(pid: number, identity: string | undefined): Promise<boolean> {
  if (identity === undefined) return false;
  return isLinux() ? (await processIdentity(pid)) === identity : hasStartTime(pid, identity);
}

/** Whether a PID still belongs to the process for which {@link processStart} returned `start`. */
export async function hasStartTime(pid: number, start: string): Promise<boolean> {
  if ((await processStart(pid)) === start) return true;
  // Releases up to 0.2.0 record the time in the user's time zone and locale.
  return !isLinux() && (await readStartWithPs(pid, {})) === start;
}

/** `ps` formats its output in the time zone and locale of its environment. */
const STABLE_FORMAT = { TZ: 'UTC', LC_ALL: 'C' };

const isLinux = (): boolean => process.platform === 'linux';

/**
 * Returns an ID that changes with every boot.
 *
 * @throws Error if the system does not provide one
 */
export async function bootId(): Promise<string> {
  if (isLinux()) return (await readFile('/proc/sys/kernel/random/boot_id', 'utf8')).trim();
  const printed = await readCommandOutput('sysctl', ['-n', 'kern.bootsessionuuid']);
  if (printed === undefined) throw new Error('cannot read kern.bootsessionuuid with sysctl');
  return printed.trim();
}

/**
 * Returns a process's start time: in clock ticks since boot on Linux, and as `ps` prints it in UTC elsewhere.
 *
 * @returns undefined if the process does not exist or is a zombie
 */
export async function processStart(pid: number): Promise<string | undefined> {
  if (isLinux()) {
    const parsed = await readProcStat(pid);
    return parsed === undefined || isDead(parsed.state) ? undefined : parsed.startTicks;
  }
  return readStartWithPs(pid, STABLE_FORMAT);
}

async function readStartWithPs(pid: number, env: NodeJS.ProcessEnv): Promise<string | undefined> {
  const line = await readCommandOutput('ps', ['-o', 'stat=,lstart=', '-p', String(pid)], env);
  const match = /^\s*(\S+)\s+(\S.*\S)\s*$/m.exec(line ?? '');
  return match?.[1] === undefined || match[1].startsWith('Z') ? undefined : match[2];
}

/** Returns the CPU time that a process has used, or undefined if it does not exist. */
export async function processCpuMs(pid: number): Promise<number | undefined> {
  if (isLinux()) return (await readProcStat(pid))?.cpuMs;
  const time = await readCommandOutput('ps', ['-o', 'time=', '-p', String(pid)], STABLE_FORMAT);
  return time?.split(':').reduce((ms, part) => ms * 60 + Number(part) * 1000, 0);
}

/** These errors are about the reader, and do not show that the process is gone. */
const EXHAUSTION_CODES: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN']);

/** @returns undefined if the process does not exist or is hidden */
export async function readProcStat(pid: number): Promise<ProcStat | undefined> {
  try {
    return parseProcStat(await readFile(`/proc/${pid}/stat`, 'utf8'));
  } catch (error) {
    if (EXHAUSTION_CODES.has((error as NodeJS.ErrnoException).code)) throw error;
    return undefined;
  }
}

export const isDead = (state: string): boolean => state === 'Z' || state === 'X';

/** Returns undefined if the command fails, as `ps` does for a process that is gone. */
export const readCommandOutput = (
  command: string,
  args: string[],
  env?: NodeJS.ProcessEnv,
): Promise<string | undefined> =>
  new Promise((resolve, reject) => {
    execFile(command, args, { env: { ...process.env, ...env } }, (error, stdout) => {
      if (error === null) resolve(stdout);
      else if (EXHAUSTION_CODES.has(error.code)) reject(new Error(`cannot run ${command}`, { cause: error }));
      else resolve(undefined);
    });
  });

/** Selected fields of a `/proc/<pid>/stat` line. */
export interface ProcStat {
  /** One letter. */
  state: string;
  session: number;
  /** Clock ticks since boot. */
  startTicks: string;
  /** In user and kernel mode. */
  cpuMs: number;
}

const MS_PER_TICK = 10;

/** The state letter, session, CPU time and start time (fields 3, 6, 14, 15 and 22) of a `/proc/<pid>/stat` line. */
export function parseProcStat(line: string): ProcStat | undefined {
  // The second field is the executable's name in parentheses, which can itself contain spaces and parentheses.
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  const state = fields[0];
  const session = fields[3];
  const startTicks = fields[19];
  const cpuMs = (Number(fields[11]) + Number(fields[12])) * MS_PER_TICK;
  return state && startTicks && /^\d+$/.test(startTicks)
    ? { state, session: Number(session), startTicks, cpuMs }
    : undefined;
}
