/** A dedicated PostgreSQL server for a test, on a free loopback port, with a temporary data directory. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { access, chown, mkdtemp, readdir, rm } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import pg from 'pg';
import { reservePort } from '../../../scripts/test-port.js';

export interface TestPostgres {
  /** Creates an empty database. @returns its URL */
  database: () => Promise<string>;
  /** Kills the server to simulate a crash. */
  kill: () => Promise<void>;
  start: () => Promise<void>;
  close: () => Promise<void>;
}

/** Common installation directories, searched after the PATH. */
const INSTALL_DIRS = [
  '/usr/lib/postgresql',
  '/usr/pgsql-15',
  '/usr/local/pgsql',
  '/opt/homebrew/opt',
  '/usr/local/opt',
];
const START_MS = 30_000;
/** PostgreSQL refuses to run as root, so root runs it as the `nobody` user. */
const NOBODY = 65_534;

const pathExists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

/** Returns the directory of the PostgreSQL binaries, or undefined if it is not installed. */
export async function findPostgresBinDir(): Promise<string | undefined> {
  const folders = (process.env.PATH ?? '').split(delimiter);
  for (const root of INSTALL_DIRS) {
    folders.push(join(root, 'bin'));
    const versions = await readdir(root).catch(() => []);
    folders.push(
      ...versions
        .sort()
        .reverse()
        .map((version) => join(root, version, 'bin')),
    );
  }
  for (const folder of folders) {
    if ((await pathExists(join(folder, 'initdb'))) && (await pathExists(join(folder, 'postgres'))))
      return folder;
  }
  return undefined;
}

export async function startPostgres(): Promise<TestPostgres> {
  const bin = await findPostgresBinDir();
  if (bin === undefined)
    throw new Error(
      'no initdb and postgres on the PATH or where they are usually installed: install PostgreSQL 15 to run these tests',
    );
  const isRoot = process.getuid?.() === 0;
  const credentials = isRoot ? { uid: NOBODY, gid: NOBODY } : {};
  // Not in the test run's directory, which other users cannot access.
  const root = await mkdtemp(join('/tmp', 'drover-postgres-'));
  if (isRoot) await chown(root, NOBODY, NOBODY);
  const data = join(root, 'data');
  const options = ['-D', data, '-U', 'drover', '-A', 'trust', '-E', 'UTF8', '--no-locale', '--no-sync'];
  await promisify(execFile)(join(bin, 'initdb'), options, { ...credentials, cwd: root });
  const port = await reservePort();
  let child: ChildProcess | undefined;

  const addressOf = (database: string): string => `postgres://drover@127.0.0.1:${port}/${database}`;
  async function runQuery(text: string): Promise<void> {
    const client = new pg.Client({ connectionString: addressOf('postgres') });
    client.on('error', () => undefined);
    await client.connect();
    try {
      await client.query(text);
    } finally {
      await client.end();
    }
  }

  const server: TestPostgres = {
    async database() {
      const name = `d${randomBytes(6).toString('hex')}`;
      await runQuery(`CREATE DATABASE ${name}`);
      return addressOf(name);
    },
    async start() {
      const flags = ['-D', data, '-h', '127.0.0.1', '-p', String(port), '-k', '', '-c', 'fsync=off'];
      const deadline = Date.now() + START_MS;
      for (;;) {
        // After a kill, the server refuses to start until its old backend processes have exited.
        if (child?.exitCode !== null)
          child = spawn(join(bin, 'postgres'), flags, { ...credentials, cwd: root, stdio: 'ignore' });
        const error = await runQuery('SELECT 1').then(
          () => undefined,
          (failure: Error) => failure,
        );
        if (error === undefined) return;
        if (Date.now() > deadline) throw error;
        await sleep(50);
      }
    },
    async kill() {
      if (child === undefined) return;
      const ended = new Promise<void>((resolve) => child!.once('exit', () => resolve()));
      child.kill('SIGKILL');
      await ended;
      child = undefined;
    },
    async close() {
      if (child !== undefined) {
        const ended = new Promise<void>((resolve) => child!.once('exit', () => resolve()));
        // Immediate shutdown, even if clients are connected.
        child.kill('SIGQUIT');
        await ended;
      }
      await rm(root, { recursive: true, force: true });
    },
  };
  await server.start();
  return server;
}
