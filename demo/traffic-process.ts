/** Runs the traffic manager as a detached process, so that it outlives a demo started with `--keep`. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startDetached, waitReady } from '../local/processes/processes.js';
import { packageRoot } from '../runtime/package-root.js';
import { choosePorts } from '../local/network/ports.js';
import { hasIdentity } from '../runtime/process-identity.js';

export interface TrafficProcess {
  url: string;
  pid: number;
  log: string;
}

interface TrafficProcessRecord extends TrafficProcess {
  identity: string | undefined;
}

const READY_MS = 10_000;
/** The drill demo has a second one, for its drill. */
const NAMES = ['traffic-manager', 'test-traffic-manager'] as const;
type TrafficManagerName = (typeof NAMES)[number];
const recordFile = (dataDir: string, name: TrafficManagerName): string => join(dataDir, `${name}.json`);

/**
 * Starts the traffic manager on a free port.
 * @throws Error if it exits or stalls
 */
export async function startTrafficProcess(
  dataDir: string,
  name: TrafficManagerName = 'traffic-manager',
): Promise<TrafficProcess> {
  const logs = join(dataDir, 'logs');
  await mkdir(logs, { recursive: true });
  const log = join(logs, `${name}.log`);
  const { port } = await choosePorts({ names: ['port'], remembered: {}, keep: () => false });
  const url = `http://127.0.0.1:${port}`;
  const args = [join(packageRoot(), 'dist', 'programs', 'traffic-manager.js'), '--port', String(port)];
  const record = { url, ...(await startDetached({ name, command: process.execPath, args, log })) };
  await writeFile(recordFile(dataDir, name), JSON.stringify(record));
  await waitReady({ name, ready: () => isHealthy(url), readyTimeoutMs: READY_MS }, record);
  return record;
}

/** Stops the traffic managers of a data directory that are still running. */
export async function stopTrafficProcesses(dataDir: string): Promise<void> {
  for (const name of NAMES) await stopTrafficProcess(dataDir, name);
}

async function stopTrafficProcess(dataDir: string, name: TrafficManagerName): Promise<void> {
  const text = await readFile(recordFile(dataDir, name), 'utf8').catch(() => undefined);
  if (text === undefined) return;
  const { pid, identity } = JSON.parse(text) as TrafficProcessRecord;
  // PIDs are reused, so verify that this is the process that was started.
  if (await hasIdentity(pid, identity)) process.kill(pid, 'SIGTERM');
  await rm(recordFile(dataDir, name), { force: true });
}

const isHealthy = (url: string): Promise<boolean> =>
  fetch(`${url}/healthz`, { signal: AbortSignal.timeout(1000) }).then(
    (response) => response.ok,
    () => false,
  );
