/** Runs the database demo's servers as detached, unprivileged processes, so that they outlive `--keep`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chown, mkdir, mkdtemp, open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { isRecordedProcessAlive, type ProcessRecord } from '../../local/data/state.js';
import { processIdentity } from '../../runtime/process-identity.js';

/** PostgreSQL refuses to run as root, so root runs the servers as the user `nobody`. */
const NOBODY = 65_534;
const READY_MS = 120_000;

const isRoot = (): boolean => process.getuid?.() === 0;

/** Passes on few variables, because `PATRONI_*`, `PG*` or a proxy would point the servers at other systems. */
export function serverSpawnOptions(cwd: string): {
  cwd: string;
  env: NodeJS.ProcessEnv;
  uid?: number;
  gid?: number;
} {
  const { PATH, HOME, PYTHONPATH } = process.env;
  const env = { PATH, PYTHONPATH, HOME: isRoot() ? cwd : HOME, LC_ALL: 'C' };
  return { cwd, env, ...(isRoot() && { uid: NOBODY, gid: NOBODY }) };
}

/** Creates the servers' directory. It is in /tmp because `nobody` cannot enter the data directory or root's TMPDIR. */
export async function createServerDir(): Promise<string> {
  const folder = await mkdtemp('/tmp/drover-postgres-demo-');
  if (isRoot()) await chown(folder, NOBODY, NOBODY);
  return folder;
}

/** Writes a new file that only the servers' user can read. */
export async function writeServerFile(path: string, content: string): Promise<void> {
  await writeFile(path, content, { mode: 0o600, flag: 'wx' });
  if (isRoot()) await chown(path, NOBODY, NOBODY);
}

/** A server to run in the background. */
export interface ServerSpec {
  name: string;
  command: string;
  args: string[];
  /** An error counts as not ready. */
  isReady: () => Promise<boolean>;
  /** For a program in a directory that `nobody` cannot enter, such as Drover's cache. */
  asCurrentUser?: true;
}

export async function spawnServer(spec: ServerSpec, folder: string, logs: string): Promise<ProcessRecord> {
  await mkdir(logs, { recursive: true });
  const log = join(logs, `${spec.name}.log`);
  const output = await open(log, 'w', 0o600);
  try {
    const options = serverSpawnOptions(folder);
    const child = spawn(spec.command, spec.args, {
      ...(spec.asCurrentUser ? { env: options.env } : options),
      detached: true,
      stdio: ['ignore', output.fd, output.fd],
    });
    await once(child, 'spawn');
    child.unref();
    const pid = child.pid ?? 0;
    const identity = await processIdentity(pid);
    if (identity === undefined) throw new Error(`${spec.name} exited immediately; see ${log}`);
    const command = [spec.command, ...spec.args];
    return { pid, identity, command, startedAt: new Date().toISOString(), log, logFrom: 0 };
  } finally {
    await output.close();
  }
}

/** @throws Error with the end of the server's log if it exits or times out; the signal's reason if aborted */
export async function waitForServer(
  spec: ServerSpec,
  record: ProcessRecord,
  signal?: AbortSignal,
): Promise<void> {
  const deadline = Date.now() + READY_MS;
  for (;;) {
    signal?.throwIfAborted();
    const result = await spec.isReady().catch(errorMessage);
    if (result === true) return;
    const isAlive = await isRecordedProcessAlive(record);
    if (!isAlive || Date.now() > deadline) {
      const problem = isAlive ? `was not ready after ${READY_MS / 1000} s` : 'exited before it was ready';
      const tail = (await readFile(record.log, 'utf8')).trimEnd().split('\n').slice(-15).join('\n');
      throw new Error(
        `${spec.name} ${problem}${result === false ? '' : ` (${result})`}; the end of ${record.log}:\n${tail}`,
      );
    }
    await sleep(200);
  }
}
