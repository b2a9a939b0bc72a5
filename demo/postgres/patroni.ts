/** Configures Patroni and its etcd, and reads the state of the cluster. */
import { join } from 'node:path';
import { stringify } from 'yaml';
import { respondsOk } from '../../local/network/responds-ok.js';
import { FIRST, type Layout, type Member } from './layout.js';
import { writeServerFile, type ServerSpec } from './processes.js';
import type { DatabasePrograms } from './programs.js';

export const PATRONI_USER = 'drover';

export const patroniUrl = ({ ports }: Layout, { address }: Member): string =>
  `http://${address}:${ports.patroni}`;

/** Patroni has its own etcd, so that it gets no access to the data of Kubernetes. */
export function buildEtcdSpec({ folder, ports }: Layout, command: string): ServerSpec {
  const [client, peer] = [ports.etcd, ports.etcdPeer].map((port) => `http://127.0.0.1:${port}`);
  return {
    name: 'patroni-etcd',
    command,
    args: [
      `--data-dir=${join(folder, 'etcd')}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
    ],
    ready: () => respondsOk(`${client}/health`),
    asCurrentUser: true,
  };
}

/** Writes a member's configuration. The first member is ready as the primary, and the second as its standby. */
export async function preparePatroni(
  layout: Layout,
  programs: DatabasePrograms,
  member: Member,
): Promise<ServerSpec> {
  const file = join(layout.folder, `${member.name}.yaml`);
  await writeServerFile(file, stringify(buildConfig(layout, programs, member)));
  return {
    name: member.name,
    command: programs.patroni,
    args: [file],
    ready: () => respondsOk(`${patroniUrl(layout, member)}/${member === FIRST ? 'primary' : 'synchronous'}`),
  };
}

function buildConfig(
  { folder, ports, secrets }: Layout,
  programs: DatabasePrograms,
  { name, address }: Member,
): object {
  const [api, postgres] = [ports.patroni, ports.postgres].map((port) => `${address}:${port}`);
  return {
    scope: 'shop',
    name,
    etcd3: { host: `127.0.0.1:${ports.etcd}` },
    restapi: {
      listen: api,
      connect_address: api,
      authentication: { username: PATRONI_USER, password: secrets.patroni },
    },
    // As root's child or a member of the right group, Patroni could otherwise arm the machine's watchdog.
    watchdog: { mode: 'off' },
    bootstrap: {
      dcs: { ttl: 30, loop_wait: 1, retry_timeout: 10, synchronous_mode: true },
      initdb: [{ encoding: 'UTF8' }, 'no-sync'],
    },
    postgresql: {
      listen: postgres,
      connect_address: postgres,
      bin_dir: programs.postgresBin,
      data_dir: join(folder, name),
      pgpass: join(folder, `${name}.pgpass`),
      authentication: {
        superuser: { username: 'postgres', password: secrets.postgres },
        replication: { username: 'replicator', password: secrets.postgres },
      },
      pg_hba: ['all', 'replication'].map((database) => `host ${database} all 127.0.0.0/8 md5`),
      parameters: { unix_socket_directories: '', shared_buffers: '32MB' },
      basebackup: { checkpoint: 'fast' },
    },
  };
}

/** The roles of the members by name, and the timeline, which every promotion increments. */
export interface ClusterState {
  roles: Record<string, string>;
  timeline: number | undefined;
}

export async function readCluster(layout: Layout): Promise<ClusterState> {
  const url = `${patroniUrl(layout, FIRST)}/cluster`;
  const response = await fetch(url, { signal: AbortSignal.timeout(10_000) });
  if (!response.ok) throw new Error(`GET ${url} returned ${response.status}`);
  const { members } = (await response.json()) as {
    members: { name: string; role: string; timeline?: number }[];
  };
  return {
    roles: Object.fromEntries(members.map(({ name, role }) => [name, role])),
    timeline: members.find(({ role }) => role === 'leader')?.timeline,
  };
}
