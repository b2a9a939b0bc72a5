/** The knobs of the simulator. */
import { z } from 'zod';
import { STATEMENT_NAMES } from './database.js';

/** What each mode does to the calls that it matches. */
export const FAULT_MODES = {
  dead: 'no answer and no effect',
  slow: 'the call takes `ms` longer',
  error: 'HTTP 500, no effect',
  refuse: 'the database refuses',
  lost: 'the effect happens, the answer is lost',
  late: 'no answer; the effect happens when the fault is cleared',
  'hold-before': 'the call waits before its effect until the fault is cleared',
  'hold-after': 'the call waits after its effect until the fault is cleared',
  lag: 'the standby lags, so it cannot be promoted by a switchover',
  stuck: 'the tenant is in the middle of a switch',
  'never-ready': 'new Pods of servers do not start',
} as const;

export type FaultMode = keyof typeof FAULT_MODES;

export const faultSchema = z.strictObject({
  mode: z.enum(Object.keys(FAULT_MODES) as FaultMode[]),
  /** A namespace, the name of an OBCluster, or `<namespace>/<name>`. Absent: all. */
  cluster: z.string().optional(),
  /** One statement, or `writes` for all that change something. Absent: all. */
  statement: z.enum(['writes', ...STATEMENT_NAMES]).optional(),
  /** The `name` in the arguments: a tenant, pool or parameter. */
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
  /** Clears one fault, or all. */
  clear(id?: number): void;
  /** Counts a hit on the first fault of these modes that matches. */
  hit(
    modes: readonly FaultMode[],
    at: { cluster: string; statements?: string[]; name?: unknown },
  ): (Fault & { cleared: Promise<void> }) | undefined;
}

/** Whether the id of a cluster is within a namespace, or is that of a name. */
export const isWithin = (cluster: string, place: string | undefined): boolean =>
  place === undefined || `${cluster}/`.startsWith(`${place}/`) || cluster.split('/')[1] === place;

/** Faults live in memory: a restart clears them. */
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
        if (!modes.includes(fault.mode) || fault.hits === fault.times || !isWithin(cluster, fault.cluster))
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
