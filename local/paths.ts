import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/** Where everything of one embedded default lives on disk. */
export interface DataPaths {
  root: string;
  kubeconfig: string;
  endpoints: string;
  state: string;
  lock: string;
  logs: string;
  data: string;
  etcd: string;
  /** etcd's data of an ephemeral `up`, apart from the durable data so that throwing it away cannot hurt that. */
  etcdEphemeral: string;
  /** What the simulator of OceanBase holds. */
  oceanbaseJournal: string;
  pki: string;
  /** The keys with which bridge and worker seal what they vouch for (mode 0600). */
  sealRing: string;
  /** What `drover-server` and hosts of engines keep. */
  server: ServerPaths;
  temporalDb: string;
}

/** Where states, their keys and the tokens to reach them are. */
export interface ServerPaths {
  root: string;
  /** The ring: without it nothing in the store can be read. */
  keys: string;
  store: string;
  /** The store of an ephemeral `up`; `down` throws it away. */
  storeEphemeral: string;
  /** Files of tokens (mode 0600). */
  tokens: { bridge: string; worker: string };
  /** Work folder of the worker as a host of engines. */
  work: string;
}

/** The files and folders inside a data dir (see {@link DataPaths}); creates nothing. */
export function dataPaths(dataDir: string): DataPaths {
  const root = resolve(dataDir);
  const data = join(root, 'data');
  const server = join(data, 'server');
  return {
    root,
    kubeconfig: join(root, 'kubeconfig'),
    endpoints: join(root, 'endpoints.json'),
    state: join(root, 'state.json'),
    lock: join(root, 'up.lock'),
    logs: join(root, 'logs'),
    data,
    etcd: join(data, 'etcd'),
    etcdEphemeral: join(data, 'etcd-ephemeral'),
    oceanbaseJournal: join(data, 'oceanbase.jsonl'),
    pki: join(data, 'pki'),
    sealRing: join(data, 'seal-ring.json'),
    server: {
      root: server,
      keys: join(server, 'keys'),
      store: join(server, 'store'),
      storeEphemeral: join(server, 'store-ephemeral'),
      tokens: { bridge: join(server, 'bridge.token'), worker: join(server, 'worker.token') },
      work: join(data, 'iac'),
    },
    temporalDb: join(data, 'temporal.db'),
  };
}

/** The folder that holds downloaded and built programs: `$XDG_CACHE_HOME/drover`, else `~/.cache/drover`. */
export function cacheDir(env: NodeJS.ProcessEnv = process.env): string {
  const base = env['XDG_CACHE_HOME'];
  return join(base !== undefined && base.startsWith('/') ? base : join(homedir(), '.cache'), 'drover');
}
