import { existsSync } from 'node:fs';
import { chmod, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { DEMO_DATA_DIR, type DataPaths } from '../local/data/paths.js';
import { readState } from '../local/data/state.js';

/** The file that marks a data directory as a demo's. */
const MARKER = 'created-by-demo';
/** What the demos write beside the environment's own files, and do not simply overwrite. */
const DEMO_ENTRIES = [
  'flag',
  'git',
  'postgres-demo.json',
  'prod.tfstate',
  'report',
  'test-traffic-manager.json',
  'traffic-manager.json',
];

/** @throws Error if the directory holds anything but an earlier demo, such as the data of `drover up` */
export async function assertDemoDataDir(paths: DataPaths): Promise<void> {
  const { root, state } = paths;
  if (!existsSync(root) || (await readdir(root)).length === 0) return;
  // Release 0.1.0 wrote no marker.
  const isOfDemo = existsSync(join(root, MARKER)) || (basename(root) === DEMO_DATA_DIR && existsSync(state));
  if (!isOfDemo)
    throw new Error(`${root} holds data that no demo created; choose another directory with --data-dir`);
  if (await holdsDurableData(paths))
    throw new Error(
      `${root} holds the durable data of "drover up"; choose another directory with --data-dir, or stop that environment and delete its directory`,
    );
}

/** Demos are ephemeral, so this comes from a later `drover up`. Releases up to 0.2.0 write no marker. */
async function holdsDurableData({
  state,
  durableMarker,
  etcd,
  temporalDb,
  server,
}: DataPaths): Promise<boolean> {
  if ([durableMarker, etcd, temporalDb, server.store].some((path) => existsSync(path))) return true;
  return (await readState(state))?.mode.ephemeral === false;
}

/** Deletes an earlier demo's data, so that it is not mistaken for effects of this one. The user's files stay. */
export async function resetDataDir(paths: DataPaths): Promise<void> {
  const { root, data, logs, clusters, endpoints, kubeconfig, kubeconfigDigest, auditPolicy, state } = paths;
  const own = [data, logs, clusters, endpoints, kubeconfig, kubeconfigDigest, auditPolicy, state];
  try {
    await mkdir(root, { recursive: true, mode: 0o700 });
    await chmod(root, 0o700);
    await writeFile(join(root, MARKER), 'The next demo replaces the data of this one.\n');
    for (const path of [...own, ...DEMO_ENTRIES.map((name) => join(root, name))])
      await rm(path, { recursive: true, force: true });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new Error(`cannot write to ${root} (${code}); choose a writable directory with --data-dir`, {
      cause: error,
    });
  }
}
