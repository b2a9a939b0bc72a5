/**
 * An interrupted test run leaves servers behind. Each run keeps its files and server records in its own directory,
 * which identifies the owning process, so that the next run can stop those servers.
 */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { serversFile, stopDatabaseServers } from '../../demo/postgres/servers.js';
import { down } from '../../local/index.js';
import { dataPaths } from '../../local/data/paths.js';
import { processIdentity } from '../../runtime/process-identity.js';
import { writeJson } from '../../local/data/state.js';
import type { ProcessName, ProcessRecord, LocalState } from '../../local/data/state.js';

const PREFIX = 'drover-test-';
const OWNER = 'owner.json';

interface Owner {
  pid: number;
  identity: string | undefined;
}

/** Creates this test run's directory. */
export async function createTestRoot(parent = tmpdir()): Promise<string> {
  const root = await mkdtemp(join(parent, PREFIX));
  const owner: Owner = { pid: process.pid, identity: await processIdentity(process.pid) };
  await writeFile(join(root, OWNER), JSON.stringify(owner));
  return root;
}

/** Stops all servers of a test run and removes its directory. */
export async function removeTestRoot(root: string): Promise<void> {
  const files = await readdir(root, { recursive: true });
  for (const file of files) {
    const paths = dataPaths(join(root, dirname(file)));
    if (join(root, file) === serversFile(paths))
      await stopDatabaseServers(paths, () => undefined).catch(() => undefined);
  }
  const dataDirs = files
    .filter((file) => basename(file) === 'state.json')
    .map((file) => join(root, dirname(file)))
    // An additional cluster stops with its parent data directory. Stopping both at once would race on its state file
    // and leave servers running.
    .filter((dataDir) => basename(dirname(dataDir)) !== 'clusters');
  await Promise.all(
    dataDirs.map((dataDir) =>
      down({ dataDir, progress: () => undefined, graceMs: 2000 }).catch(() => undefined),
    ),
  );
  // Continue even if something cannot be removed, such as a mounted file system.
  await rm(root, { recursive: true, force: true, maxRetries: 5 }).catch(() => undefined);
}

/**
 * Cleans up after test runs whose process has exited.
 * @returns the number of such runs
 */
export async function removeLeftovers(parent = tmpdir()): Promise<number> {
  const roots = (await readdir(parent)).filter((name) => name.startsWith(PREFIX));
  const dead = await Promise.all(
    roots.map(async (name): Promise<string[]> => {
      const root = join(parent, name);
      const owner = await readFile(join(root, OWNER), 'utf8').then(
        (text) => JSON.parse(text) as Owner,
        () => undefined,
      );
      const isDead = owner !== undefined && (await processIdentity(owner.pid)) !== owner.identity;
      return isDead ? [root] : [];
    }),
  );
  for (const root of dead.flat()) await removeTestRoot(root);
  return dead.flat().length;
}

/**
 * Records a server that a test started itself, so that cleanup can stop it.
 *
 * @param folder the server's own directory, inside the temporary directory
 */
export async function recordServer(folder: string, name: ProcessName, record: ProcessRecord): Promise<void> {
  const state: LocalState = {
    version: 1,
    mode: { ephemeral: true, cluster: 'embedded', temporal: 'embedded' },
    ports: {},
    processes: { [name]: record },
  };
  await writeJson(join(folder, 'state.json'), state);
}
