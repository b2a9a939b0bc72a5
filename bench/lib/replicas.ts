/** Starts additional bridges and workers in a local environment. */
import { join } from 'node:path';
import { childSpec } from '../../local/processes/children.js';
import { readEndpoints } from '../../local/endpoints.js';
import type { ChildCommand } from '../../local/options.js';
import type { DataPaths } from '../../local/data/paths.js';
import { choosePorts } from '../../local/network/ports.js';
import { startDetached, stopProcess, waitReady } from '../../local/processes/processes.js';
import { readState } from '../../local/data/state.js';
import type { ProcessRecord } from '../../local/data/state.js';

/** How long a process may take to stop, in milliseconds. */
const STOP_MS = 15_000;
const ROLES = ['bridge', 'worker'] as const;
type Role = (typeof ROLES)[number];

export interface Replicas {
  /** Starts `count` more bridges and workers. Resolves to a function that stops them. */
  add(count: number): Promise<() => Promise<void>>;
  /** The PIDs of the running replicas by name, such as `worker-2`. */
  pids(): Record<string, number>;
}

/** @param commands the commands that start the bridge and the worker; without them, no replicas can be added */
export function createReplicas(
  paths: DataPaths,
  commands: Partial<Record<Role, ChildCommand | undefined>>,
): Replicas {
  const running = new Map<string, ProcessRecord>();

  async function start(role: Role, name: string): Promise<void> {
    const [state, endpoints] = [await readState(paths.state), await readEndpoints(paths.endpoints)];
    const command = commands[role];
    if (state === undefined || endpoints === undefined || command === undefined)
      throw new Error(`there is no ${role} to add a replica of`);
    const own = await choosePorts({
      names: [`${role}Metrics`, `${role}Health`],
      remembered: {},
      keep: () => false,
    });
    const spec = childSpec(role, command, {
      kubeconfig: join(paths.pki, `${role}.kubeconfig`),
      temporal: endpoints.temporal,
      namespace: endpoints.temporalNamespace,
      embedded: true,
      webhook: false,
      paths,
      ports: { ...(state.ports as Parameters<typeof childSpec>[2]['ports']), ...own },
    });
    const named = { ...spec, log: join(paths.logs, `${name}.log`) };
    const record = await startDetached(named);
    running.set(name, record);
    await waitReady(named, record);
  }

  async function stop(name: string): Promise<void> {
    const record = running.get(name);
    if (record !== undefined) await stopProcess(record, STOP_MS);
    running.delete(name);
  }

  return {
    async add(count) {
      const names: string[] = [];
      const end = async (): Promise<void> => {
        await Promise.all(names.map(stop));
      };
      try {
        for (let left = count; left > 0; left -= 1) {
          const number = running.size / ROLES.length + 2;
          names.push(...ROLES.map((role) => `${role}-${number}`));
          await Promise.all(ROLES.map((role) => start(role, `${role}-${number}`)));
        }
      } catch (error) {
        await end();
        throw error;
      }
      return end;
    },
    pids: () => Object.fromEntries([...running].map(([name, { pid }]) => [name, pid])),
  };
}
