/** Starts and stops two PostgreSQL servers under Patroni, their etcd, and PowerDNS. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findPrograms } from '../../local/binaries/binaries.js';
import type { DataPaths } from '../../local/data/paths.js';
import { stopProcess, waitReady } from '../../local/processes/processes.js';
import { writeJson, type ProcessRecord } from '../../local/data/state.js';
import { chooseLayout, FIRST, MEMBERS, SECOND, tryListening, type Layout, type Member } from './layout.js';
import { buildEtcdSpec, preparePatroni } from './patroni.js';
import { preparePowerdns } from './powerdns.js';
import { createServerDir, serverSpawnOptions, spawnServer, type ServerSpec } from './processes.js';
import { findDatabasePrograms } from './programs.js';

/** What a later process needs to stop the servers. */
export interface DatabaseServers extends Layout {
  postgresBin: string;
  /** By name, in the order in which they were started. */
  processes: Record<string, ProcessRecord>;
}

const STOP_MS = 20_000;

export const serversFile = ({ root }: DataPaths): string => join(root, 'postgres-demo.json');

/** Each process is recorded before it is ready, so `stopDatabaseServers` also cleans up after a failed start. */
export async function startDatabaseServers(
  paths: DataPaths,
  { out, signal }: { out: (line: string) => void; signal?: AbortSignal },
): Promise<DatabaseServers> {
  const programs = await findDatabasePrograms();
  const { etcd } = await findPrograms({
    names: ['etcd'],
    progress: ({ subject, message }) => out(`  ${subject}: ${message}`),
  });
  const layout = await chooseLayout(await createServerDir());
  const servers: DatabaseServers = { ...layout, postgresBin: programs.postgresBin, processes: {} };
  await writeJson(serversFile(paths), servers);
  const start = async (description: string, spec: ServerSpec): Promise<void> => {
    out(`  starting ${description}`);
    const record = await spawnServer(spec, layout.folder, paths.logs);
    servers.processes[spec.name] = record;
    await writeJson(serversFile(paths), servers);
    await waitReady({ ...spec, readyTimeoutMs: 120_000 }, record, signal);
  };
  const at = ({ name, address }: Member): string => `${name} on ${address}:${layout.ports.postgres}`;
  await start(`PowerDNS on 127.0.0.1:${layout.ports.dns}`, await preparePowerdns(layout, programs));
  await start('etcd for Patroni', buildEtcdSpec(layout, etcd.path));
  await start(`the primary ${at(FIRST)}`, await preparePatroni(layout, programs, FIRST));
  await start(`the synchronous standby ${at(SECOND)}`, await preparePatroni(layout, programs, SECOND));
  return servers;
}

/** Stops the servers of a data directory, if it has any, and deletes their data. */
export async function stopDatabaseServers(paths: DataPaths, out: (line: string) => void): Promise<void> {
  if (!existsSync(serversFile(paths))) return;
  out('  stopping PostgreSQL, Patroni and PowerDNS');
  const servers = JSON.parse(await readFile(serversFile(paths), 'utf8')) as DatabaseServers;
  for (const record of Object.values(servers.processes).reverse()) await stopProcess(record, STOP_MS);
  for (const member of MEMBERS) await stopOrphanedPostgres(servers, member);
  await rm(servers.folder, { recursive: true, force: true, maxRetries: 5 });
  await rm(serversFile(paths));
}

/** PostgreSQL has its own process group, so it survives if its Patroni is killed. */
async function stopOrphanedPostgres(
  { folder, ports, postgresBin }: DatabaseServers,
  member: Member,
): Promise<void> {
  const data = join(folder, member.name);
  if (!existsSync(join(data, 'postmaster.pid'))) return;
  // After a reboot the file remains, and its PID may belong to another process.
  if ((await tryListening(member.address, ports.postgres)) !== 'EADDRINUSE') return;
  const args = ['stop', '--mode=immediate', `--pgdata=${data}`];
  await promisify(execFile)(join(postgresBin, 'pg_ctl'), args, serverSpawnOptions(folder));
}
