/** Fault injection for the simulator. */
import { z } from 'zod';
import { STATEMENT_LABELS } from './sql/statement.js';

/** What each mode does to the calls that it matches. */
export const FAULT_MODES = {
  dead: 'no response and no effect',
  slow: 'the call takes `ms` longer',
  error: 'a retryable error, no effect',
  refuse: 'the database rejects the statement',
  lost: 'the call takes effect but the response is lost',
  late: 'no response; the call takes effect when the fault is cleared',
  'hold-before': 'the call blocks before taking effect, until the fault is cleared',
  'hold-after': 'the call blocks after taking effect, until the fault is cleared',
  lag: 'the standby lags, so it cannot be promoted by a switchover',
  stuck: 'the tenant is stuck in the middle of a switchover',
  'storage-down': 'backup destinations are unreachable',
  'job-stuck': 'asynchronous jobs do not finish until the fault is cleared',
  'never-ready': 'new server Pods do not start',
} as const;

export type FaultMode = keyof typeof FAULT_MODES;

export const faultSchema = z.strictObject({
  mode: z.enum(Object.keys(FAULT_MODES) as FaultMode[]),
  /** A namespace, the name of an OBCluster, or `<namespace>/<name>`. If absent, matches all clusters. */
  cluster: z.string().optional(),
  /** One statement, or `writes` for all write statements. If absent, matches all statements. */
  statement: z.enum<string[]>(['writes', ...STATEMENT_LABELS]).optional(),
  /** The `name` in the arguments: a tenant, pool, unit or parameter. */
  name: z.string().optional(),
  times: z.int().positive().optional(),
  ms: z.int().positive().optional(),
});

export type FaultOptions = z.infer<typeof faultSchema>;

export interface Fault extends FaultOptions {
  id: number;
  hits: number;
}

export interface Faults {
  list(): Fault[];
  add(options: FaultOptions): Fault;
  /** Clears one fault, or all of them. */
  clear(id?: number): void;
  /** Returns the first matching fault with one of these modes, and counts a hit on it. */
  hit(
    modes: readonly FaultMode[],
    at: { cluster: string; statements?: string[]; name?: unknown },
  ): (Fault & { cleared: Promise<void> }) | undefined;
}

/** Whether a cluster id matches a scope: a namespace, a name, or `<namespace>/<name>`. */
export const matchesScope = (cluster: string, scope: string | undefined): boolean =>
  scope === undefined || `${cluster}/`.startsWith(`${scope}/`) || cluster.split('/')[1] === scope;

/** Faults are kept in memory, so a restart clears them. */
export function createFaults(): Faults {
  const entries = new Map<number, { fault: Fault; cleared: Promise<void>; release: () => void }>();
  let lastId = 0;
  return {
    list: () => [...entries.values()].map(({ fault }) => fault),
    add(options) {
      lastId += 1;
      const fault = { ...options, id: lastId, hits: 0 };
      let release = (): void => undefined;
      const cleared = new Promise<void>((resolve) => (release = resolve));
      entries.set(fault.id, { fault, cleared, release });
      return fault;
    },
    clear(id) {
      for (const key of id === undefined ? entries.keys() : [id]) {
        entries.get(key)?.release();
        entries.delete(key);
      }
    },
    hit(modes, { cluster, statements = [], name }) {
      for (const { fault, cleared } of entries.values()) {
        if (
          !modes.includes(fault.mode) ||
          fault.hits === fault.times ||
          !matchesScope(cluster, fault.cluster)
        )
          continue;
        if (
          (fault.statement !== undefined && !statements.includes(fault.statement)) ||
          (fault.name ?? name) !== name
        )
          continue;
        fault.hits += 1;
        return { ...fault, cleared };
      }
      return undefined;
    },
  };
}
