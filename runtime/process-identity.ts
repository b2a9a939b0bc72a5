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

const isLinux = (): boolean => process.platform === 'linux';

/**
 * Returns an ID that changes with every boot.
 *
 * @throws Error if the system does not provide one
 */
export async function bootId(): Promise<string> {
  if (isLinux()) return (await readFile('/proc/sys/kernel/random/boot_id', 'utf8')).trim();
  const printed = await output('sysctl', ['-n', 'kern.bootsessionuuid']);
  if (printed === undefined) throw new Error('cannot read kern.bootsessionuuid with sysctl');
  return printed.trim();
}

/**
 * Returns a process's start time: in clock ticks since boot on Linux, and as `ps` prints it elsewhere.
 *
 * @returns undefined if the process does not exist or is a zombie
 */
export async function processStart(pid: number): Promise<string | undefined> {
  if (isLinux()) {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
    const parsed = parseProcStat(stat);
    return parsed === undefined || isDead(parsed.state) ? undefined : parsed.startTicks;
  }
  const line = await output('ps', ['-o', 'stat=,lstart=', '-p', String(pid)]);
  const match = /^\s*(\S+)\s+(\S.*\S)\s*$/m.exec(line ?? '');
  return match?.[1] === undefined || match[1].startsWith('Z') ? undefined : match[2];
}

const isDead = (state: string): boolean => state === 'Z' || state === 'X';

const output = (command: string, args: string[]): Promise<string | undefined> =>
  new Promise((resolve) => {
    execFile(command, args, (error, stdout) => resolve(error ? undefined : stdout));
  });

/** Selected fields of a `/proc/<pid>/stat` line. */
export interface ProcStat {
  /** One letter. */
  state: string;
  session: number;
  /** Clock ticks since boot. */
  startTicks: string;
}

/** The state letter, session and start time (fields 3, 6 and 22) of a `/proc/<pid>/stat` line. */
export function parseProcStat(line: string): ProcStat | undefined {
  // The second field is the executable's name in parentheses, which can itself contain spaces and parentheses.
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  const state = fields[0];
  const session = fields[3];
  const startTicks = fields[19];
  return state && startTicks && /^\d+$/.test(startTicks)
    ? { state, session: Number(session), startTicks }
    : undefined;
}
