import type { KubeClient } from '../../kube/client.js';
import type { Link } from './cache.js';
import type { AgentsConfig } from './config.js';
import type { KnobBoard } from './knobs.js';
import type { Storage } from './volumes.js';

/** What every agent of a managed cluster works with. */
export interface Surroundings {
  config: AgentsConfig;
  cluster: string;
  /** The cluster's own API server, and the hub's. */
  own: KubeClient;
  hub: KubeClient;
  link: Link;
  knobs: KnobBoard;
  storage: Storage;
  log: (line: string) => void;
}

/** An agent: it works until the signal aborts. */
export interface Agent {
  run(signal: AbortSignal): Promise<unknown>;
}

/** Milliseconds still to wait since something began that takes a while; 0 when it is over. */
export class Delays {
  readonly #since = new Map<string, number>();

  /** @param key of what began: another key begins anew */
  left(key: string, delay: number): number {
    const since = this.#since.get(key) ?? Date.now();
    this.#since.set(key, since);
    return Math.max(0, since + delay - Date.now());
  }

  forget(key: string): void {
    this.#since.delete(key);
  }
}
