import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/** The files and directories of one local environment. */
export interface DataPaths {
  root: string;
  kubeconfig: string;
  /** The SHA-256 of the kubeconfig as Drover wrote it. */
  kubeconfigDigest: string;
  endpoints: string;
  state: string;
  lock: string;
  logs: string;
  /** If this file exists, the API server writes the requests that it selects to `auditLog`. */
  auditPolicy: string;
  auditLog: string;
  /** If this file exists, it is the API server's AuthenticationConfiguration, for example with an OIDC issuer. */
  authentication: string;
  data: string;
  /** Exists once the directory has been started without `--ephemeral`, so that no demo deletes its keys. */
  durableMarker: string;
  etcd: string;
  /** The etcd data of an ephemeral `up`. It is separate from the durable data, so that deleting it is safe. */
  etcdEphemeral: string;
  /** The state of the OceanBase simulator. */
  oceanbaseJournal: string;
  pki: string;
  /** The keyring that the bridge and the worker use to seal payloads (mode 0600). */
  sealKeyring: string;
  /** The key of the console's sessions and sign-in links (mode 0600). */
  consoleKey: string;
  /** The data of `drover-server` and of the engine hosts. */
  server: ServerPaths;
  temporalDb: string;
  /** Holds a nested data directory for each additional cluster. */
  clusters: string;
}

/** The locations of the Terraform state store, its keys and its access tokens. */
export interface ServerPaths {
  root: string;
  /** The keyring. The store cannot be read without it. */
  keys: string;
  store: string;
  /** The store of an ephemeral `up`, which `down` deletes. */
  storeEphemeral: string;
  /** Token files (mode 0600). */
  tokens: { bridge: string; worker: string };
  /** The directory in which the worker runs engines. */
  work: string;
}

/** Returns the paths inside a data directory (see {@link DataPaths}). Creates nothing. */
export function dataPaths(dataDir: string): DataPaths {
  const root = resolve(dataDir);
  const data = join(root, 'data');
  const server = join(data, 'server');
  return {
    root,
    kubeconfig: join(root, 'kubeconfig'),
    kubeconfigDigest: join(root, '.kubeconfig.sha256'),
    endpoints: join(root, 'endpoints.json'),
    state: join(root, 'state.json'),
    lock: join(root, 'up.lock'),
    logs: join(root, 'logs'),
    auditPolicy: join(root, 'audit-policy.yaml'),
    auditLog: join(root, 'logs', 'audit.log'),
    authentication: join(root, 'authentication.yaml'),
    data,
    durableMarker: join(data, 'durable'),
    etcd: join(data, 'etcd'),
    etcdEphemeral: join(data, 'etcd-ephemeral'),
    oceanbaseJournal: join(data, 'oceanbase.jsonl'),
    pki: join(data, 'pki'),
    sealKeyring: join(data, 'seal-ring.json'),
    consoleKey: join(data, 'console-session.key'),
    server: {
      root: server,
      keys: join(server, 'keys'),
      store: join(server, 'store'),
      storeEphemeral: join(server, 'store-ephemeral'),
      tokens: { bridge: join(server, 'bridge.token'), worker: join(server, 'worker.token') },
      work: join(data, 'iac'),
    },
    temporalDb: join(data, 'temporal.db'),
    clusters: join(root, 'clusters'),
  };
}

/** Returns the directory for downloaded and built binaries: `$XDG_CACHE_HOME/drover`, or else `~/.cache/drover`. */
export function cacheDir(env: NodeJS.ProcessEnv = process.env): string {
  const base = env['XDG_CACHE_HOME'];
  return join(base !== undefined && base.startsWith('/') ? base : join(homedir(), '.cache'), 'drover');
}

/** The data directory of demos, relative to the current directory. */
export const DEMO_DATA_DIR = '.drover-demo';
