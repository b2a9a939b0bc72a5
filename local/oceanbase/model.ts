/**
 * The data model of the simulated OceanBase. The simulator is an independent oracle: it shares no code with the
 * operator.
 */

export interface Pool {
  name: string;
  zone: string;
  unitNum: number;
  unit: { maxCpu: number; memory: number };
}

export interface Tenant {
  name: string;
  id: number;
  comment: string;
  role: 'PRIMARY' | 'STANDBY';
  pools: string[];
  /** For example, `FULL{1}@zone1,FULL{1}@zone2`. */
  locality: string;
  primaryZone: string;
  whiteList: string;
  charset: string;
  source?: { cluster: string; tenant: string };
  passwords: Map<string, string>;
}

export interface SimulatedCluster {
  id: string;
  zones: Map<string, 'ACTIVE' | 'INACTIVE'>;
  /** The zone of each server, by address. */
  servers: Map<string, string>;
  parameters: Map<string, string>;
  pools: Map<string, Pool>;
  tenants: Map<string, Tenant>;
  lastTenantId: number;
}

/** The body of `POST /sql`. */
export interface SqlCall {
  /** `<namespace>/<name>/<uid>` of the OBCluster. */
  cluster: string;
  tenant: string;
  user: string;
  password: string;
  statement: string;
  args: Record<string, unknown>;
  key?: string;
}

/** The state that statements depend on besides their own cluster. */
export interface SimulatorState {
  clusters: Map<string, SimulatedCluster>;
  /** Whether a Pod responds at an address. */
  isAlive: (address: string) => boolean;
  has: (fault: 'lag' | 'stuck', cluster: string, tenant: string) => boolean;
  /** Records an invariant violation, which no operator may ever cause. */
  violate: (cluster: string, what: string) => void;
}

/** The database rejected a statement. */
export class StatementRejectedError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** @throws StatementRejectedError unless the condition holds */
export function rejectUnless(holds: boolean, code: string, message: string): asserts holds {
  if (!holds) throw new StatementRejectedError(code, message);
}

/** @throws StatementRejectedError if there is no entry with that name */
export function findOrReject<T>(entries: Map<string, T>, what: string, name: string): T {
  const found = entries.get(name);
  rejectUnless(found !== undefined, 'NotFound', `${what} ${name} does not exist`);
  return found;
}

/** The zones that a locality names. */
export const zonesOf = (locality: string): string[] =>
  locality.split(',').map((part) => part.split('@')[1] ?? '');

/** A statement checks all its preconditions before it changes anything. */
export type Statement = (
  at: { world: SimulatorState; cluster: SimulatedCluster; session: Tenant },
  args: never,
) => unknown;
