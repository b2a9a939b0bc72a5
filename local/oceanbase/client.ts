import type { Fault, FaultOptions } from './faults.js';
import type { Violation } from './model.js';
import type { LogEntry } from './records.js';
import type { ClusterReport } from './report.js';

/** Inspects the simulator and injects faults. A `scope` is a namespace, or the `<namespace>/<name>` of an OBCluster. */
export interface SimulatorClient {
  log(scope?: string): Promise<LogEntry[]>;
  clusters(scope?: string): Promise<ClusterReport[]>;
  violations(scope?: string): Promise<Violation[]>;
  faults(): Promise<Fault[]>;
  addFault(fault: FaultOptions): Promise<Fault>;
  /**
   * Clears one fault, or all of them.
   * @returns the remaining faults
   */
  clear(id?: number): Promise<Fault[]>;
}

/** Creates a client for the simulator on a local port. */
export function createSimulatorClient(port: number): SimulatorClient {
  async function request<T>(method: string, path: string, body?: object): Promise<T> {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      headers: { connection: 'close' },
      body: body && JSON.stringify(body),
    });
    const result = await response.json();
    if (!response.ok) throw new Error((result as { message: string }).message);
    return result as T;
  }
  const scopeQuery = (scope: string | undefined): string =>
    scope === undefined ? '' : `?cluster=${encodeURIComponent(scope)}`;
  return {
    log: (scope) => request('GET', `/log${scopeQuery(scope)}`),
    clusters: (scope) => request('GET', `/clusters${scopeQuery(scope)}`),
    violations: (scope) => request('GET', `/violations${scopeQuery(scope)}`),
    faults: () => request('GET', '/faults'),
    addFault: (fault) => request('POST', '/faults', fault),
    clear: (id) => request('DELETE', id === undefined ? '/faults' : `/faults?id=${id}`),
  };
}
