/** Runs the database demo's servers as detached, unprivileged processes, so that they outlive `--keep`. */
import { chown, mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ProcessRecord } from '../../local/data/state.js';
import { startDetached } from '../../local/processes/processes.js';

/** PostgreSQL refuses to run as root, so root runs the servers as the user `nobody`. */
const NOBODY = 65_534;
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
  ready: () => Promise<boolean>;
  /** For a program in a directory that `nobody` cannot enter, such as Drover's cache. */
  asCurrentUser?: true;
}

export async function spawnServer(spec: ServerSpec, folder: string, logs: string): Promise<ProcessRecord> {
  await mkdir(logs, { recursive: true });
  const options = serverSpawnOptions(folder);
  const log = join(logs, `${spec.name}.log`);
  return startDetached({ ...spec, log }, spec.asCurrentUser ? { env: options.env } : options);
}
