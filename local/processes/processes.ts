import { spawn, type SpawnOptions } from 'node:child_process';
import { open, readFile, rename, stat } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { pollUntil } from '../../runtime/poll.js';
import { processIdentity } from '../../runtime/process-identity.js';
import { createStartDeadline } from './start-deadline.js';
import { isRecordedProcessAlive, type ProcessName, type ProcessRecord } from '../data/state.js';

/** A process to run in the background. */
export interface ProcessSpec<Name = ProcessName> {
  name: Name;
  command: string;
  args: string[];
  /** Added to the caller's environment; undefined removes a variable. */
  env?: Record<string, string | undefined>;
  /** The file that the output is appended to. */
  log: string;
  /** Returns true once the process is ready. An error counts as not ready. */
  ready: () => Promise<boolean>;
  /** How long the process may go without progress before it is ready, in milliseconds. */
  readyTimeoutMs: number;
}

const logRotationBytes = 50 << 20;

/**
 * Starts a process that outlives the caller and writes its output to the log file.
 *
 * @throws Error if the process cannot be started or exits immediately
 */
export async function startDetached(
  spec: Omit<ProcessSpec<string>, 'ready' | 'readyTimeoutMs'>,
  options: SpawnOptions = {},
): Promise<ProcessRecord> {
  if ((await fileSize(spec.log)) > logRotationBytes) await rename(spec.log, `${spec.log}.1`);
  const logFrom = await fileSize(spec.log);
  const log = await open(spec.log, 'a', 0o600);
  try {
    const env: NodeJS.ProcessEnv = { ...process.env, ...spec.env };
    for (const [key, value] of Object.entries(env)) if (value === undefined) delete env[key];
    const child = spawn(spec.command, spec.args, {
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
      env,
      ...options,
    });
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve);
      child.once('error', reject);
    });
    child.unref();
    const pid = child.pid;
    const identity = pid === undefined ? undefined : await processIdentity(pid);
    if (pid === undefined || identity === undefined) {
      throw new Error('exited immediately');
    }
    return {
      pid,
      identity,
      command: [spec.command, ...spec.args],
      startedAt: new Date().toISOString(),
      log: spec.log,
      logFrom,
    };
  } catch (error) {
    throw new Error(
      `${spec.name} (${spec.command}) did not start: ${errorMessage(error)}${await logTail(spec.log, logFrom)}`,
      { cause: error },
    );
  } finally {
    await log.close();
  }
}

/**
 * Waits until a started process is ready.
 *
 * @throws Error with the last lines of its log if it exits or stalls; the signal's reason if aborted
 */
export async function waitReady(
  spec: Pick<ProcessSpec<string>, 'name' | 'ready' | 'readyTimeoutMs'>,
  record: ProcessRecord,
  signal?: AbortSignal,
): Promise<void> {
  const checkDeadline = createStartDeadline([record], spec.readyTimeoutMs);
  let last: string | undefined;
  for (let pause = 20; ; pause = Math.min(pause * 1.5, 250)) {
    signal?.throwIfAborted();
    try {
      if (await spec.ready()) return;
    } catch (error) {
      last = ` (last: ${errorMessage(error)})`;
    }
    if (!(await isRecordedProcessAlive(record))) {
      throw new Error(`${spec.name} exited before it was ready${await logTail(record.log, record.logFrom)}`);
    }
    const expired = await checkDeadline();
    if (expired !== undefined) {
      throw new Error(
        `${spec.name} was not ready ${expired}${last ?? ''}${await logTail(record.log, record.logFrom)}`,
      );
    }
    await sleep(pause);
  }
}

export type StopOutcome = 'was-not-running' | 'stopped' | 'killed';

/**
 * Stops a recorded process with SIGTERM, then SIGKILL after `graceMs`. A different process that reuses the PID is left
 * alone. Remaining children in the process group are killed too.
 *
 * @throws Error if the process survives SIGKILL for 5 s
 */
export async function stopProcess(record: ProcessRecord | undefined, graceMs: number): Promise<StopOutcome> {
  if (record === undefined || !(await isRecordedProcessAlive(record))) return 'was-not-running';
  sendSignal(record.pid, 'SIGTERM');
  let outcome: StopOutcome = 'stopped';
  if (!(await exitsWithin(record, graceMs))) {
    outcome = 'killed';
    sendSignal(record.pid, 'SIGKILL');
    if (!(await exitsWithin(record, 5000))) {
      throw new Error(`process ${record.pid} (${record.command[0]}) is still running 5 s after SIGKILL`);
    }
  }
  sendSignal(-record.pid, 'SIGKILL');
  return outcome;
}

const exitsWithin = (record: ProcessRecord, timeoutMs: number): Promise<boolean> =>
  pollUntil(async () => !(await isRecordedProcessAlive(record)), Boolean, { timeoutMs, everyMs: 25 });

function sendSignal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code !== 'ESRCH' && code !== 'EPERM') throw error;
  }
}

/** Returns the last lines logged after byte offset `from`, formatted as the suffix of an error message. */
async function logTail(path: string, from: number, lines = 15): Promise<string> {
  const content = await readFile(path).catch(() => Buffer.alloc(0));
  const tail = content.subarray(from).toString('utf8').trimEnd().split('\n').slice(-lines).join('\n');
  return tail === '' ? ` (it wrote nothing to its log ${path})` : `; the end of ${path}:\n${tail}`;
}

async function fileSize(path: string): Promise<number> {
  return stat(path).then(
    ({ size }) => size,
    () => 0,
  );
}

/** How long a process that is being restarted may take to stop, in milliseconds. */
export const RESTART_GRACE_MS = 15_000;
