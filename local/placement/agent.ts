import type { KubeClient } from '../../kube/client.js';
import type { HubLink } from './cache.js';
import type { SimAgentsConfig } from './config.js';
import type { SimMover } from './volsync/mover.js';
import type { SimS3Profile } from './s3.js';
import type { SimSettingsHolder } from './settings.js';
import type { SimStorage } from './volumes.js';

/** The dependencies shared by all simulated agents of a managed cluster. */
export interface SimAgentContext {
  config: SimAgentsConfig;
  cluster: string;
  /** Clients for the cluster's own API server and for the hub's. */
  own: KubeClient;
  hub: KubeClient;
  link: HubLink;
  settings: SimSettingsHolder;
  storage: SimStorage;
  mover: SimMover;
  operator: SimOperator;
  log: (line: string) => void;
}

/** A simulated agent, which runs until the signal aborts. */
export interface SimAgent {
  run(signal: AbortSignal): Promise<unknown>;
}

/** The installation of Ramen's operator, as the other agents see it. */
export interface SimOperator extends SimAgent {
  isRunning(): boolean;
  /** Returns undefined if the profile or its keys are not on this cluster. */
  findS3Profile(name: string): SimS3Profile | undefined;
  /** Returns the decoded value of a key of a Secret on this cluster. */
  readSecret(namespace: string | undefined, name: string, key: string): string | undefined;
}

/** Tracks simulated delays. */
export class DelayTracker {
  readonly #since = new Map<string, number>();

  /**
   * Returns the milliseconds left of a delay, or 0 once it has elapsed. The delay starts on the first call with `key`.
   */
  remainingMs(key: string, delay: number): number {
    const since = this.#since.get(key) ?? Date.now();
    this.#since.set(key, since);
    return Math.max(0, since + delay - Date.now());
  }

  forget(key: string): void {
    this.#since.delete(key);
  }
}
