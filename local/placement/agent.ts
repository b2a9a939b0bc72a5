import type { KubeClient } from '../../kube/client.js';
import type { Link } from './cache.js';
import type { AgentsConfig } from './config.js';
import type { KnobBoard } from './knobs.js';
import type { Storage } from './volumes.js';

/** The dependencies shared by all simulated agents of a managed cluster. */
export interface Surroundings {
  config: AgentsConfig;
  cluster: string;
  /** Clients for the cluster's own API server and for the hub's. */
  own: KubeClient;
  hub: KubeClient;
  link: Link;
  knobs: KnobBoard;
  storage: Storage;
  log: (line: string) => void;
}

/** A simulated agent, which runs until the signal aborts. */
export interface Agent {
  run(signal: AbortSignal): Promise<unknown>;
}

/** Tracks simulated delays. */
export class Delays {
  readonly #since = new Map<string, number>();

  /**
   * Returns the milliseconds left of a delay, or 0 once it has elapsed. The delay starts on the first call with `key`.
   */
  left(key: string, delay: number): number {
    const since = this.#since.get(key) ?? Date.now();
    this.#since.set(key, since);
    return Math.max(0, since + delay - Date.now());
  }

  forget(key: string): void {
    this.#since.delete(key);
  }
}
