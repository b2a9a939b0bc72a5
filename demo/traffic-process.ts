/** Runs the traffic manager as a detached process, so that it outlives a demo started with `--keep`. */
import { spawn } from 'node:child_process';
import { mkdir, open, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { packageRoot } from '../runtime/package-root.js';
import { choosePorts } from '../local/ports.js';
import { processIdentity } from '../runtime/process-identity.js';

export interface TrafficProcess {
  url: string;
  pid: number;
  log: string;
}

interface TrafficProcessRecord extends TrafficProcess {
  identity: string | undefined;
}

const READY_MS = 10_000;
const recordFile = (dataDir: string): string => join(dataDir, 'traffic-manager.json');

/**
 * Starts the traffic manager on a free port.
 * @throws Error if it does not respond within 10 s
 */
export async function startTrafficProcess(dataDir: string): Promise<TrafficProcess> {
  const logs = join(dataDir, 'logs');
  await mkdir(logs, { recursive: true });
  const log = join(logs, 'traffic-manager.log');
  const { port } = await choosePorts({ names: ['port'], remembered: {}, keep: () => false });
  const url = `http://127.0.0.1:${port}`;
  const output = await open(log, 'a');
  const program = join(packageRoot(), 'dist', 'programs', 'traffic-manager.js');
  const child = spawn(process.execPath, [program, '--port', String(port)], {
    detached: true,
    stdio: ['ignore', output.fd, output.fd],
  });
  await new Promise<void>((resolve, reject) => {
    child.once('spawn', resolve);
    child.once('error', reject);
  });
  child.unref();
  await output.close();
  const pid = child.pid ?? 0;
  const record: TrafficProcessRecord = { url, pid, log, identity: await processIdentity(pid) };
  await writeFile(recordFile(dataDir), JSON.stringify(record));
  const deadline = Date.now() + READY_MS;
  while (!(await isHealthy(url))) {
    if (Date.now() > deadline)
      throw new Error(`the traffic manager is not responding at ${url}; see its log, ${log}`);
    await sleep(50);
  }
  return record;
}

/** Stops the traffic manager of a data directory, if it is still running. */
export async function stopTrafficProcess(dataDir: string): Promise<void> {
  const text = await readFile(recordFile(dataDir), 'utf8').catch(() => undefined);
  if (text === undefined) return;
  const { pid, identity } = JSON.parse(text) as TrafficProcessRecord;
  // PIDs are reused, so verify that this is the process that was started.
  if (identity !== undefined && (await processIdentity(pid)) === identity) process.kill(pid, 'SIGTERM');
  await rm(recordFile(dataDir), { force: true });
}

const isHealthy = (url: string): Promise<boolean> =>
  fetch(`${url}/healthz`, { signal: AbortSignal.timeout(1000) }).then(
    (response) => response.ok,
    () => false,
  );
