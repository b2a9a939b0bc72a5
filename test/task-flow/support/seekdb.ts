/**
 * A real seekdb server: OceanBase's engine on one node, with its logins, users, grants and parameters.
 *
 * The server has no flag for its listen address, and root has no password. It therefore runs in embedded mode, where it
 * listens only on a Unix socket, and a loopback port forwards to that socket.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createConnection } from 'mysql2/promise';
import {
  startDetached,
  stopProcess,
  waitReady,
  type ProcessSpec,
} from '../../../local/processes/processes.js';
import type { ProcessRecord } from '../../../local/data/state.js';
import { ensureSeekdb } from './seekdb-install.js';

const HOST = '127.0.0.1';
/** The defaults grow with the machine's memory and disk. */
const PARAMETERS = ['memory_budget=1G', 'log_disk_size=2G'];

export interface Seekdb {
  host: string;
  port: number;
  /** Stops the server and deletes its data. */
  stop(): Promise<void>;
}

/** Starts an empty server, and waits until `root` can log in with an empty password. */
export async function startSeekdb(): Promise<Seekdb> {
  const command = await ensureSeekdb();
  const folder = await mkdtemp(join(tmpdir(), 'drover-seekdb-'));
  await mkdir(join(folder, 'run'));
  const socketPath = join(folder, 'run', 'sql.sock');
  const spec: ProcessSpec = {
    name: 'oceanbase',
    command,
    args: [
      '--embedded',
      '--nodaemon',
      '--base-dir',
      folder,
      ...PARAMETERS.flatMap((one) => ['--parameter', one]),
    ],
    env: { TELEMETRY_ENABLED: 'false' },
    log: join(folder, 'output.log'),
    ready: () => servesQueries(socketPath),
    readyTimeoutMs: 120_000,
  };
  // An embedded server exits when no client holds this lock. `cat` exits with this process, so no server is left behind.
  const lock = spawn('flock', ['--shared', join(folder, 'run', 'seekdb.clients'), 'cat']);
  const relay = createServer((client) => pipeline(client, connect(socketPath), client, () => undefined));
  let server: ProcessRecord | undefined;
  const stop = async (): Promise<void> => {
    relay.close();
    await stopProcess(server, 0);
    lock.stdin.end();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await once(lock, 'spawn');
    server = await startDetached(spec);
    await waitReady(spec, server);
    await once(relay.listen(0, HOST), 'listening');
  } catch (error) {
    await stop();
    throw error;
  }
  return { host: HOST, port: (relay.address() as AddressInfo).port, stop };
}

async function servesQueries(socketPath: string): Promise<boolean> {
  const connection = await createConnection({ socketPath, user: 'root' });
  await connection.query('SELECT user FROM mysql.user').finally(() => connection.destroy());
  return true;
}
