import { readFile } from 'node:fs/promises';
import type { Knobs } from './knobs.js';
import type { StoreProfile } from './s3.js';

/** What a managed cluster's process of agents is started with. */
export interface AgentsConfig {
  cluster: string;
  /** Kubeconfig files, of our own making. */
  hub: string;
  own: string;
  /** Port of its knobs, and of its storage for the peer. */
  port: number;
  /** The storage of the peer: `http://127.0.0.1:PORT`. */
  peer: string;
  /** Folder of its volumes. */
  volumes: string;
  /** Folder of what both clusters write at once (Metro). */
  shared: string;
  stores: Record<string, StoreProfile>;
  knobs: Partial<Knobs>;
  /** Between two renewals of its lease on the hub. */
  leaseMs: number;
}

/** What the part on the hub is started with. */
export interface HubConfig {
  hub: string;
  port: number;
  /** A lease this old means that its cluster is not available. */
  leaseMs: number;
}

/** Reads a configuration that a stand has written. */
export const readConfig = async <T>(file: string): Promise<T> =>
  JSON.parse(await readFile(file, 'utf8')) as T;
