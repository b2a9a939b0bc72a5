/** Finds PostgreSQL, Patroni and PowerDNS, which Drover does not install. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, realpath } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { findOnPath } from '../../local/binaries/lookup.js';
import { serverSpawnOptions } from './processes.js';

/** The locations of the programs and files that the servers need. */
export interface DatabasePrograms {
  postgresBin: string;
  patroni: string;
  powerdns: string;
  powerdnsSchema: string;
  sqlite: string;
}

const REQUIREMENTS: Record<keyof DatabasePrograms, { title: string; debian: string[] }> = {
  postgresBin: { title: 'the PostgreSQL server', debian: ['postgresql'] },
  patroni: { title: 'Patroni', debian: ['patroni', 'python3-etcd'] },
  powerdns: { title: 'PowerDNS', debian: ['pdns-server'] },
  powerdnsSchema: { title: "PowerDNS's SQLite backend", debian: ['pdns-backend-sqlite3'] },
  sqlite: { title: 'sqlite3', debian: ['sqlite3'] },
};

/** What Patroni runs. A directory on the PATH may have links to only some of them. */
const POSTGRES_PROGRAMS = ['postgres', 'initdb', 'pg_ctl', 'pg_basebackup', 'pg_controldata', 'pg_isready'];
const SCHEMA_FOLDERS = [
  'pdns-backend-sqlite3/schema',
  'doc/pdns-backend-sqlite3',
  'doc/pdns',
  'doc/powerdns',
];

/** Where to search: the PATH, and then Debian's directories under `usr`. */
export interface SearchPlaces {
  path: string;
  usr: string;
}

const thisMachine = (): SearchPlaces => ({ path: process.env.PATH ?? '', usr: '/usr' });

type Lookup = Record<keyof DatabasePrograms, string | undefined>;

async function lookUp({ path, usr }: SearchPlaces): Promise<Lookup> {
  const env = { PATH: [path, join(usr, 'sbin')].join(delimiter) };
  const powerdns = await findOnPath('pdns_server', env);
  return {
    postgresBin: await findPostgresBin({ path, usr }),
    patroni: await findOnPath('patroni', env),
    powerdns,
    powerdnsSchema: powerdns === undefined ? undefined : await findSchema(powerdns),
    sqlite: await findOnPath('sqlite3', env),
  };
}

async function findPostgresBin({ path, usr }: SearchPlaces): Promise<string | undefined> {
  const root = join(usr, 'lib', 'postgresql');
  const versions = (await readdir(root).catch(() => [])).sort((a, b) => Number(b) - Number(a));
  const folders = [...path.split(delimiter), ...versions.map((version) => join(root, version, 'bin'))];
  return folders.find((folder) => POSTGRES_PROGRAMS.every((name) => existsSync(join(folder, name))));
}

async function findSchema(powerdns: string): Promise<string | undefined> {
  const share = join(dirname(await realpath(powerdns)), '..', 'share');
  return SCHEMA_FOLDERS.map((folder) => join(share, folder, 'schema.sqlite3.sql')).find(existsSync);
}

const listMissing = (found: Lookup): { title: string; debian: string[] }[] =>
  Object.entries(REQUIREMENTS)
    .filter(([name]) => found[name as keyof Lookup] === undefined)
    .map(([, requirement]) => requirement);

/** Lists the Debian packages that this machine lacks. */
export async function listMissingPackages(): Promise<string[]> {
  return listMissing(await lookUp(thisMachine())).flatMap(({ debian }) => debian);
}

/** @throws Error that explains how to install everything that is missing */
export async function findDatabasePrograms(places = thisMachine()): Promise<DatabasePrograms> {
  const found = await lookUp(places);
  const missing = listMissing(found);
  if (missing.length > 0)
    throw new Error(
      [
        `cannot find ${missing.map(({ title }) => title).join(', ')}. On Debian or Ubuntu, run:`,
        `  sudo apt-get install --no-install-recommends ${missing.flatMap(({ debian }) => debian).join(' ')}`,
        'The demo does not use the system services of these packages. On other systems, put the programs on the PATH.',
        ...(found.patroni === undefined
          ? ["Patroni is also on PyPI: pip install 'patroni[etcd3,psycopg3]'"]
          : []),
      ].join('\n'),
    );
  const programs = found as DatabasePrograms;
  await assertRuns(programs.patroni);
  await assertRuns(join(programs.postgresBin, 'postgres'));
  return programs;
}

/** The servers of root run as another user, who cannot read an installation in root's home directory. */
async function assertRuns(program: string): Promise<void> {
  try {
    await promisify(execFile)(program, ['--version'], serverSpawnOptions('/'));
  } catch (error) {
    const { stderr, message } = error as Error & { stderr?: string };
    const cause = stderr?.trim().split('\n').at(-1) || message;
    const user = process.getuid?.() === 0 ? ' as the user nobody' : '';
    throw new Error(
      `${program} does not run${user} (${cause}); install a working copy that every user can read`,
      {
        cause: error,
      },
    );
  }
}
