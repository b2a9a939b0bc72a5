import { readdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDead, readCommandOutput, readProcStat } from '../../../runtime/process-identity.js';

/** How often to check whether a process has exited. */
const POLL_MS = 50;
/** Reading all of `/proc` at once could use up the file descriptors. */
const READS_AT_ONCE = 32;

/**
 * Lists the processes of a session, excluding its leader: all descendants of the leader, including orphans, except
 * those that started their own session. On systems where `ps` does not report sessions, such as macOS, it lists the
 * leader's process group instead.
 *
 * @param leader the leader's PID. If the caller is PID 1, as in a container, all processes count as part of its
 *   session.
 */
export async function listSessionProcesses(leader: number): Promise<number[]> {
  if (process.platform !== 'linux') return listGroupProcesses(leader);
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const isInitProcess = leader === 1 && process.pid === 1;
  const members: number[] = [];
  while (pids.length > 0) {
    await Promise.all(
      pids.splice(0, READS_AT_ONCE).map(async (pid) => {
        const stat = await readProcStat(pid);
        if (stat === undefined || isDead(stat.state)) return;
        if (isInitProcess || stat.session === leader) members.push(pid);
      }),
    );
  }
  return members.filter((pid) => pid !== leader && pid !== process.pid).sort((a, b) => a - b);
}

async function listGroupProcesses(group: number): Promise<number[]> {
  const table = (await readCommandOutput('ps', ['-axo', 'pid=,pgid=,stat='])) ?? '';
  const rows = table.split('\n').map((row) => row.trim().split(/\s+/));
  const members = rows.filter(([, pgid, stat]) => Number(pgid) === group && stat?.startsWith('Z') !== true);
  return members.map(([pid]) => Number(pid)).filter((pid) => pid !== group && pid !== process.pid);
}

/** Whether a process is a session leader, so that its descendants can be distinguished from other processes. */
export async function isSessionLeader(pid: number): Promise<boolean> {
  if (process.platform !== 'linux') return pid === process.pid && pid === (await readProcessGroup(pid));
  return (await readProcStat(pid))?.session === pid;
}

const readProcessGroup = async (pid: number): Promise<number> =>
  Number((await readCommandOutput('ps', ['-o', 'pgid=', '-p', String(pid)])) ?? 0);

/**
 * Terminates the remaining processes of a session with SIGTERM, then with SIGKILL after `graceMs`.
 *
 * @returns the number of processes found
 */
export async function endSession(leader: number, graceMs: number): Promise<number> {
  const first = await listSessionProcesses(leader);
  signalAll(first, 'SIGTERM');
  const deadline = Date.now() + graceMs;
  let left = first;
  while (left.length > 0 && Date.now() < deadline) {
    await sleep(POLL_MS);
    left = await listSessionProcesses(leader);
  }
  // A process that starts while others are being killed is caught in the next iteration.
  while (left.length > 0) {
    signalAll(left, 'SIGKILL');
    await sleep(POLL_MS);
    left = await listSessionProcesses(leader);
  }
  return first.length;
}

export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has just exited.
    }
  }
}
