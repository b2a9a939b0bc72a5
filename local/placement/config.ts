import { readFile } from 'node:fs/promises';
import type { SimSettings } from './settings.js';
import type { SimS3Profile } from './s3.js';

/** Configuration of the process that runs a managed cluster's agents. */
export interface SimAgentsConfig {
  cluster: string;
  /** Paths of kubeconfig files that the test environment generated. */
  hub: string;
  own: string;
  /** Port of the settings API, and of the storage API that the peer calls. */
  port: number;
  /** URL of the peer's storage: `http://127.0.0.1:PORT`. */
  peer: string;
  /** Directory of the cluster's volumes. */
  volumes: string;
  /** Directory of the volumes that both clusters share (Metro). */
  shared: string;
  stores: Record<string, SimS3Profile>;
  knobs: Partial<SimSettings>;
  /** Interval between renewals of the cluster's Lease on the hub. */
  leaseMs: number;
}

/** Configuration of the simulator's hub process. */
export interface SimHubConfig {
  hub: string;
  port: number;
  /** A cluster is unavailable once its Lease is this old. */
  leaseMs: number;
}

/** Reads a configuration file that the test environment wrote. */
export const readSimConfig = async <T>(file: string): Promise<T> =>
  JSON.parse(await readFile(file, 'utf8')) as T;
