import type { LogEntry } from './database.js';
import type { Fault, FaultOptions } from './faults.js';
import type { Pool, Tenant } from './model.js';

/** A cluster as the simulator reports it. */
export interface ShownCluster {
  id: string;
  zones: Record<string, string>;
  servers: Record<string, string>;
  parameters: Record<string, string>;
  pools: Record<string, Pool>;
  tenants: Record<string, Omit<Tenant, 'passwords'>>;
}

/** Inspects the simulator and injects faults. A `scope` is a namespace, or the `<namespace>/<name>` of an OBCluster. */
export interface SimulatorClient {
  log(place?: string): Promise<Omit<LogEntry, 'password'>[]>;
  clusters(place?: string): Promise<ShownCluster[]>;
  violations(place?: string): Promise<{ cluster: string; what: string }[]>;
  faults(): Promise<Fault[]>;
  addFault(fault: FaultOptions): Promise<Fault>;
  /**
   * Clears one fault, or all of them.
   * @returns the remaining faults
   */
  clear(id?: number): Promise<Fault[]>;
}

/** Creates a client for the simulator on a local port. */
export function simulatorAt(port: number): SimulatorClient {
  async function ask<T>(method: string, path: string, body?: object): Promise<T> {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      headers: { connection: 'close' },
      body: body && JSON.stringify(body),
    });
    const answer = await response.json();
    if (!response.ok) throw new Error((answer as { message: string }).message);
    return answer as T;
  }
  const at = (place: string | undefined): string =>
    place === undefined ? '' : `?cluster=${encodeURIComponent(place)}`;
  return {
    log: (place) => ask('GET', `/log${at(place)}`),
    clusters: (place) => ask('GET', `/clusters${at(place)}`),
    violations: (place) => ask('GET', `/violations${at(place)}`),
    faults: () => ask('GET', '/faults'),
    addFault: (fault) => ask('POST', '/faults', fault),
    clear: (id) => ask('DELETE', id === undefined ? '/faults' : `/faults?id=${id}`),
  };
}
