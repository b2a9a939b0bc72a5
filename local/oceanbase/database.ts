/** Runs statements and keeps a journal. The journal provides the log and restores the state after a restart. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { bootstrap, CLUSTER_STATEMENTS } from './cluster-statements.js';
import { rejectUnless, findOrReject, StatementRejectedError } from './model.js';
import type { SqlCall, SimulatorState } from './model.js';
import { TENANT_STATEMENTS } from './tenant-statements.js';

/** A write statement. */
export interface LogEntry extends SqlCall {
  at: string;
  /** The error code. Absent if the statement took effect. */
  refused?: string;
}

export type StatementResult = { rows: unknown } | { error: { code: string; message: string } };

export interface SimulatedDatabase {
  run(call: SqlCall): StatementResult;
  /** Includes passwords; the HTTP server strips them. */
  log: readonly LogEntry[];
  violations: readonly { cluster: string; what: string }[];
  clusters: SimulatorState['clusters'];
}

const STATEMENTS = new Map(Object.entries({ ...CLUSTER_STATEMENTS, ...TENANT_STATEMENTS }));
/** All statements that the database supports. */
export const STATEMENT_NAMES = ['bootstrap', ...STATEMENTS.keys()];
const ALLOWED_FOR_ANY_TENANT = ['list users', 'create user', 'set password'];

/** Whether a statement is read-only. */
export const isReadStatement = (statement: string): boolean => statement.startsWith('list ');

function execute(world: SimulatorState, call: SqlCall): unknown {
  if (call.statement === 'bootstrap') return bootstrap(world, call);
  const cluster = world.clusters.get(call.cluster);
  rejectUnless(cluster !== undefined, 'NotBootstrapped', 'the cluster is not bootstrapped');
  const session = findOrReject(cluster.tenants, 'tenant', call.tenant);
  const mayRun =
    session.passwords.get(call.user) === call.password &&
    (call.tenant === 'sys' || ALLOWED_FOR_ANY_TENANT.includes(call.statement));
  rejectUnless(mayRun, 'AccessDenied', `access denied for ${call.user}@${call.tenant}`);
  return findOrReject(
    STATEMENTS,
    'statement',
    call.statement,
  )({ world, cluster, session }, call.args as never);
}

/** Restores all clusters from a journal. */
export function openSimulatedDatabase(
  journal: string,
  outside: Pick<SimulatorState, 'isAlive' | 'has'>,
): SimulatedDatabase {
  const violations: { cluster: string; what: string }[] = [];
  const world: SimulatorState = {
    ...outside,
    clusters: new Map(),
    violate: (cluster, what) => violations.push({ cluster, what }),
  };
  const lines = existsSync(journal) ? readFileSync(journal, 'utf8').split('\n').slice(0, -1) : [];
  const log = lines.map((line) => JSON.parse(line) as LogEntry);
  for (const entry of log)
    if (entry.refused === undefined) execute({ ...world, isAlive: () => true, has: () => false }, entry);

  function record(call: SqlCall, refused?: string): void {
    if (isReadStatement(call.statement)) return;
    const entry = { ...call, at: new Date().toISOString(), refused };
    appendFileSync(journal, `${JSON.stringify(entry)}\n`);
    log.push(entry);
  }

  return {
    log,
    violations,
    clusters: world.clusters,
    run(call) {
      try {
        const rows = execute(world, call) ?? [];
        record(call);
        return { rows };
      } catch (error) {
        if (!(error instanceof StatementRejectedError)) throw error;
        record(call, error.code);
        return { error: { code: error.code, message: error.message } };
      }
    },
  };
}
