import { readFile } from 'node:fs/promises';
import { errorMessage } from '../api/core/errors.js';
import { consoleUrl, serverUrl } from './network/server-url.js';
import type { LocalState } from './data/state.js';

/** The content of `endpoints.json`. Null means that this data directory does not run the component. */
export interface Endpoints {
  /** URL of the API server. */
  kubernetes: string;
  /** `HOST:PORT` of Temporal's frontend. */
  temporal: string;
  temporalNamespace: string;
  /** URL of Temporal's Web UI. */
  temporalUi: string | null;
  /** Path of the Temporal CLI. */
  temporalCli: string | null;
  /** URL of `drover-server`, which stores Terraform state. */
  server: string | null;
  /** URL of the web console. The file of an earlier release lacks it. */
  console?: string | null;
  /** URLs of the Prometheus metrics endpoints. */
  metrics: { bridge: string | null; worker: string | null; server: string | null };
  pids: {
    etcd: number | null;
    apiserver: number | null;
    controllerManager: number | null;
    scheduler: number | null;
    kwok: number | null;
    temporal: number | null;
    bridge: number | null;
    worker: number | null;
    server: number | null;
    /** The simulator of Clusternet's controllers. */
    clusternet: number | null;
    console?: number | null;
  };
}

/** The state, plus the addresses that it does not record. */
export interface EndpointSources {
  state: LocalState;
  kubernetes: string;
  temporal: string;
  temporalNamespace: string;
  temporalCli: string | null;
}

/** Builds the content of `endpoints.json`. */
export function buildEndpoints(sources: EndpointSources): Endpoints {
  const { processes, ports } = sources.state;
  const metrics = (name: 'bridge' | 'worker' | 'server'): string | null =>
    processes[name] === undefined ? null : `http://127.0.0.1:${ports[`${name}Metrics`]}/metrics`;
  const pid = (name: keyof Endpoints['pids']): number | null => processes[name]?.pid ?? null;
  return {
    kubernetes: sources.kubernetes,
    temporal: sources.temporal,
    temporalNamespace: sources.temporalNamespace,
    temporalUi: processes.temporal === undefined ? null : `http://127.0.0.1:${ports.temporalUi}`,
    temporalCli: sources.temporalCli,
    server: processes.server === undefined ? null : serverUrl({ server: ports.server ?? 0 }),
    console: processes.console === undefined ? null : consoleUrl({ console: ports.console ?? 0 }),
    metrics: { bridge: metrics('bridge'), worker: metrics('worker'), server: metrics('server') },
    pids: {
      etcd: pid('etcd'),
      apiserver: pid('apiserver'),
      controllerManager: pid('controllerManager'),
      scheduler: pid('scheduler'),
      kwok: pid('kwok'),
      temporal: pid('temporal'),
      bridge: pid('bridge'),
      worker: pid('worker'),
      server: pid('server'),
      clusternet: pid('clusternet'),
      console: pid('console'),
    },
  };
}

/** Reads `endpoints.json`. Returns undefined if the environment has not been started. */
export async function readEndpoints(path: string): Promise<Endpoints | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as Endpoints;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new Error(`${path} cannot be read: ${errorMessage(error)}`, { cause: error });
  }
}
